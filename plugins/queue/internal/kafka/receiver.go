package kafka

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// receiver reads a topic's partitions, groups their records into messages, and commits offsets.
type receiver struct {
	broker  *broker
	c       *kgo.Client
	monitor *monitor
	stalls  stalls
	topicID [16]byte
	// partitionCount is the topic's last known size. readsAll is true if the receiver must restart
	// when that changes.
	partitionCount int
	readsAll       bool
	// commitOffsets commits the next offsets of partitions.
	commitOffsets committer
	topic         string
	timeout       time.Duration
	batch         *Batch // nil if batching is off
	limit         int

	over context.Context // canceled when the receiver is lost
	end  context.CancelCauseFunc
	// reading is canceled when no more messages are wanted.
	reading     context.Context
	stopReading context.CancelFunc
	wg          sync.WaitGroup

	// These channels have capacity 1. They signal, respectively, room for another message, a
	// message for Next, and offsets to commit.
	roomCh, readyCh, dueCh chan struct{}

	mu    sync.Mutex
	parts map[int32]*partitionState
	// ready holds the messages waiting for Next.
	ready []*message
	// held and heldBytes count the messages that are formed and not yet released.
	held, heldBytes int
	// extra and deferred are added to limit; see widening.go.
	extra, deferred int
}

// maxHeldBytes limits the total size of held batches, and ends widening. The last message may exceed it.
const maxHeldBytes = 64 << 20

var (
	errReassigned = errors.New("the partition was reassigned to another consumer in the group, which may receive the message again")
	errClosed     = errors.New("closed")
)

// Receive implements mq.Broker.
func (b *broker) Receive(ctx context.Context, limit int, _ bool) (mq.Receiver, error) {
	r := &receiver{
		broker: b, topic: b.cfg.Topic, timeout: b.cfg.Servers.Timeout, batch: b.cfg.Batch, limit: limit, parts: map[int32]*partitionState{},
		roomCh: make(chan struct{}, 1), readyCh: make(chan struct{}, 1), dueCh: make(chan struct{}, 1),
	}
	r.monitor, r.stalls.report, r.stalls.grace = b.newMonitor(), b.cfg.ReportError, r.timeout
	if r.batch != nil {
		r.limit = min(limit, batchLimit)
	}
	r.over, r.end = context.WithCancelCause(context.WithoutCancel(ctx))
	r.reading, r.stopReading = context.WithCancel(r.over)
	from := kgo.NoResetOffset().AtStart() // fail instead of skipping records that were deleted unread
	if b.cfg.AllowLoss {
		from = kgo.NewOffset().AtStart()
	}
	open := b.join
	if b.cfg.Alone {
		open = b.readStandalone
	}
	// Skip the records of aborted transactions.
	options := []kgo.Opt{kgo.ConsumeResetOffset(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.KeepRetryableFetchErrors()}
	if r.batch.inLines() {
		options = append(options, kgo.FetchMaxWait(resumeDelay))
	}
	err := open(ctx, r, options...)
	if err != nil {
		r.end(err)
		return nil, err
	}
	context.AfterFunc(r.over, r.loseAll)
	r.wg.Go(r.watch)
	r.wg.Go(r.read)
	r.wg.Go(r.commit)
	return r, nil
}

// signal does a non-blocking send on a channel of capacity 1.
func signal(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// Next implements mq.Receiver.
func (r *receiver) Next(ctx context.Context) (*mq.Message, error) {
	for {
		if m := r.takeReady(); m != nil {
			return m.build(r.batch), nil
		}
		select {
		case <-r.readyCh:
		case <-r.over.Done():
			return nil, context.Cause(r.over)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// takeReady returns the next message whose partition is still owned, or nil.
func (r *receiver) takeReady() *message {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.ready) > 0 {
		m := r.ready[0]
		r.ready[0], r.ready = nil, r.ready[1:]
		if m.part.ctx.Err() == nil {
			m.offeredAt = time.Now()
			return m
		}
	}
	return nil
}

// Accept implements mq.Receiver. It waits until all earlier messages of the partition are settled, or
// the message is deferred.
func (r *receiver) Accept(ctx context.Context, m *mq.Message) error {
	raw := m.Raw.(*message)
	var result error
	doneCh := make(chan struct{})
	r.accept(raw, func(err error) {
		result = err
		close(doneCh)
	})
	for !r.tryDefer(raw) {
		select {
		case <-doneCh:
			return result
		case <-time.After(deferAfter / 4):
		case <-ctx.Done():
			return fmt.Errorf("the offset is not committed yet, because earlier messages in the partition are not settled or the broker has not accepted it: %w", ctx.Err())
		}
	}
	return &mq.DeferredError{Done: doneCh}
}

// accept calls done once the offset after the message is committed or can no longer be committed.
func (r *receiver) accept(m *message, done func(error)) {
	r.mu.Lock()
	p := m.part
	if err := r.lossOf(p); m.committed || err != nil {
		r.mu.Unlock()
		if m.committed {
			err = nil
		}
		done(err)
		return
	}
	m.settled, m.done = true, done
	p.advance()
	due := p.isDue()
	r.mu.Unlock()
	if due {
		signal(r.dueCh)
	}
}

// lossOf returns the reason why a partition's messages can no longer be settled, or nil.
func (r *receiver) lossOf(p *partitionState) error {
	switch {
	case r.over.Err() != nil:
		return context.Cause(r.over)
	case p.ctx.Err() != nil:
		return errReassigned
	}
	return nil
}

// Reject implements mq.Receiver: the message stays in its topic.
func (r *receiver) Reject(ctx context.Context, m *mq.Message) error { return r.Accept(ctx, m) }

// Return implements mq.Receiver. The offset is not committed, so the partition's next consumer
// reads the message again.
func (r *receiver) Return(m *mq.Message) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.releaseLocked(m.Raw.(*message))
}

// releaseLocked frees the message's slot. It is idempotent.
func (r *receiver) releaseLocked(m *message) {
	if m.released {
		return
	}
	m.released = true
	r.held--
	if m.deferred {
		r.deferred--
	}
	r.heldBytes -= m.size
	signal(r.roomCh)
}

// Stop implements mq.Receiver. Messages that Next has not returned are read again by the
// partition's next consumer.
func (r *receiver) Stop(context.Context) {
	r.stopReading()
	r.c.PauseFetchTopics(r.topic)
}

// Lost implements mq.Receiver.
func (r *receiver) Lost() <-chan struct{} { return r.over.Done() }

// Close implements mq.Receiver.
func (r *receiver) Close() {
	r.end(errClosed)
	r.stalls.close()
	r.wg.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = r.c.LeaveGroupContext(ctx)
	r.c.Close()
}
