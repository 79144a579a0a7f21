package natsjs

import (
	"context"
	"fmt"
	"maps"
	"os"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/plugins/queue/mq"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// reclaimEvery is the interval between checks for orphaned messages.
	reclaimEvery = 250 * time.Millisecond
	// reclaimChecks outlast the pull requests of a frozen owner, which keep taking messages.
	reclaimChecks = int((pullExpiry + time.Second) / reclaimEvery)
	// reclaimSpan is the number of most recent messages that are checked, since the broker does not
	// list the unacknowledged ones. Older orphans wait for ack_wait.
	reclaimSpan = 2 * mq.MaxHeld
)

// reclaimer finds orphans: messages that the broker sent to a former owner, or that were lost with a
// leader or a connection. A NAK makes the broker redeliver an orphan without waiting for ack_wait.
//
// A wrong guess is harmless. The broker ignores a NAK for an acknowledged message, and the deduper
// drops a second copy. Unlike a consumer reset, a NAK never brings back a settled message.
type reclaimer struct {
	// wakeCh signals that messages may have been lost.
	wakeCh chan struct{}

	mu sync.Mutex
	// seen has the sequence numbers that have reached this process. It is nil between runs of checks.
	seen map[uint64]bool
}

// isSoleReader reports whether no other client may hold the consumer's messages. That cannot be
// known on an external broker.
func (ses *session) isSoleReader() bool {
	reader := queuestore.SoleReader{Location: ses.env.Endpoint, Queue: ses.cfg.Stream, Reader: ses.cfg.Consumer}
	return ses.cfg.Embedded && ses.env.Epoch > 0 && reader.Listed(os.Getenv(protocol.QueueServerEnv))
}

// reclaim has orphans redelivered, at the start and after each failed pull, until ctx is done.
func (ses *session) reclaim(ctx context.Context) {
	r := &ses.reclaimer
	for ctx.Err() == nil {
		r.mu.Lock()
		r.seen = ses.dedup.heldSequences()
		r.mu.Unlock()
		// Messages sent since the previous check may still be in transit.
		var sent uint64
		for i := 0; i < reclaimChecks && ctx.Err() == nil; i++ {
			sent = ses.reclaimUpTo(ctx, sent)
			pause(ctx, reclaimEvery)
		}
		r.mu.Lock()
		r.seen = nil
		r.mu.Unlock()
		select {
		case <-r.wakeCh:
		case <-ctx.Done():
		}
	}
}

// reclaimUpTo has the orphans up to last redelivered. It returns the latest message that the broker
// has sent. The puller reports any problem with the consumer.
func (ses *session) reclaimUpTo(ctx context.Context, last uint64) (sent uint64) {
	if !ses.isSoleReader() {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, ses.cfg.Timeout)
	defer cancel()
	consumer, err := ses.c.consumer(ctx, ses.cfg)
	if err != nil || !consumer.CachedInfo().Created.Equal(ses.created) {
		return last
	}
	info := consumer.CachedInfo()
	for _, seq := range ses.reclaimer.candidates(info, last) {
		// The tokens are the delivery count, both sequence numbers, a time and the backlog (NATS ADR-15).
		subject := fmt.Sprintf("$JS.ACK.%s.%s.1.%d.%d.0.0", info.Stream, info.Name, seq, info.Delivered.Consumer)
		_ = ses.c.nc.Publish(subject, []byte(ackNak)) // the next check repeats it
	}
	return info.Delivered.Stream
}

// candidates returns the messages up to last that may be orphans, in stream order.
func (r *reclaimer) candidates(info *jetstream.ConsumerInfo, last uint64) (all []uint64) {
	floor := max(info.AckFloor.Stream, last-min(last, reclaimSpan))
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.seen, func(seq uint64, _ bool) bool { return seq <= floor })
	for seq := floor + 1; seq <= last && info.NumAckPending > 0; seq++ {
		if !r.seen[seq] {
			all = append(all, seq)
		}
	}
	return all
}

// received records that a message has reached this process.
func (r *reclaimer) received(seq uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen != nil {
		r.seen[seq] = true
	}
}
