package natsjs

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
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
// It acts only for a consumer's sole reader, where a wrong guess is harmless. The broker ignores a NAK
// for an acknowledged message, and the deduper drops a second copy. Unlike a consumer reset, a NAK
// never brings back a settled message.
type reclaimer struct {
	// wakeCh signals that messages may have been lost, and sharedCh that another client has received one.
	wakeCh, sharedCh chan struct{}

	mu sync.Mutex
	// seen has the sequence numbers that have reached this process. It is nil between searches.
	seen map[uint64]bool
	// next is the number of the consumer's next delivery, or 0 if a failure could explain a gap.
	next uint64
	// sharedAt is when a gap last revealed another client.
	sharedAt time.Time
}

// begin prepares for the first message. mayInherit means that open messages may be a former owner's.
func (r *reclaimer) begin(info *jetstream.ConsumerInfo, mayInherit bool) {
	r.wakeCh = make(chan struct{}, 1)
	r.sharedCh = make(chan struct{}, 1)
	r.next = info.Delivered.Consumer + 1
	// During an election, a replica may answer without the open messages.
	electing := info.Cluster != nil && info.Cluster.Leader == ""
	unused := !electing && info.NumAckPending+info.NumWaiting == 0
	if mayInherit && !unused {
		r.wake()
	}
}

// wake starts a new search for orphans.
func (r *reclaimer) wake() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.next = 0
	if r.seen == nil {
		r.seen = map[uint64]bool{}
	}
	notify(r.wakeCh)
}

// reclaim has orphans redelivered, and keeps the consumer's metadata current, until ctx is done.
func (r *receiver) reclaim(ctx context.Context) {
	r.broker.register(ctx, r.ses, false)
	for {
		select {
		case <-r.ses.reclaimer.wakeCh:
			r.searchOrphans(ctx)
		case <-r.ses.reclaimer.sharedCh:
			r.broker.register(ctx, r.ses, r.ses.env.Epoch > 0)
		case <-ctx.Done():
			return
		}
	}
}

// searchOrphans makes reclaimChecks checks. It ends early if a new search is due.
func (r *receiver) searchOrphans(ctx context.Context) {
	state := &r.ses.reclaimer
	state.mu.Lock()
	state.seen = r.ses.dedup.heldSequences()
	state.mu.Unlock()
	// Messages sent since the previous check may still be in transit.
	var sent uint64
	for range reclaimChecks {
		sent = r.reclaimUpTo(ctx, sent)
		if pause(ctx, reclaimEvery); ctx.Err() != nil || len(state.wakeCh) > 0 {
			return
		}
	}
	state.mu.Lock()
	state.seen = nil
	state.mu.Unlock()
}

// reclaimUpTo has the orphans up to last redelivered. It returns the latest message that the broker
// has sent. The puller reports any problem with the consumer.
func (r *receiver) reclaimUpTo(ctx context.Context, last uint64) (sent uint64) {
	ses := r.ses
	info, err := ses.consumerInfo(ctx)
	if err != nil {
		return last
	}
	// On an external broker, a pull request may be the first sign of another program.
	othersPull := !ses.cfg.Embedded && info.NumWaiting > r.puller.pendingRequests()
	if othersPull || !r.broker.isSoleReader(info.Config) {
		return 0
	}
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
func (r *reclaimer) received(d *delivery) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen != nil {
		r.seen[d.seq] = true
		return
	}
	gap := r.next != 0 && d.number > r.next
	r.next = d.number + 1
	if !gap || time.Since(r.sharedAt) < sharedRefresh {
		return
	}
	if reconnected := d.ses.c.generation() != d.ses.generation.Load(); !reconnected {
		r.sharedAt = time.Now()
		notify(r.sharedCh)
	}
}
