package natsjs

import (
	"context"
	"sync"

	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// receiver consumes from one durable consumer. It outlasts reconnects.
type receiver struct {
	broker *Broker
	ses    *session
	puller *puller

	stopPulling context.CancelFunc
	// pulledCh is closed when the puller has failed or was stopped. pullErr is valid after that.
	pulledCh chan struct{}
	pullErr  error
	// readyCh signals that ready may have messages.
	readyCh chan struct{}
	tasks   sync.WaitGroup

	mu    sync.Mutex
	ready []*delivery // not yet returned by Next; the puller limits their number
}

var _ mq.LeaseReceiver = (*receiver)(nil)

// Receive implements mq.Broker. The consumer of an ordered location allows one message in flight.
func (b *Broker) Receive(ctx context.Context, limit int, _ bool) (mq.Receiver, error) {
	c, err := b.link.connect(ctx)
	if err != nil {
		return nil, err
	}
	ses, err := b.open(ctx, c, limit)
	if err != nil {
		return nil, c.explain(err)
	}
	r := &receiver{broker: b, ses: ses, pulledCh: make(chan struct{}), readyCh: make(chan struct{}, 1)}
	r.puller = newPuller(ses, r.take)
	var pulling context.Context
	pulling, r.stopPulling = context.WithCancel(context.WithoutCancel(ctx))
	r.tasks.Go(ses.beat)
	if c.elections != nil {
		c.elections.puller.Store(r.puller)
	}
	r.tasks.Go(func() { r.reclaim(pulling) })
	r.tasks.Go(func() {
		defer close(r.pulledCh)
		r.pullErr = r.puller.run(pulling)
	})
	return r, nil
}

// Widen implements mq.Widener.
func (r *receiver) Widen(extra int) {
	r.puller.extra.Store(int64(extra))
	notify(r.puller.wakeCh)
}

// IsFull implements mq.Widener.
func (r *receiver) IsFull() bool { return r.puller.isFull() }

// Backlog implements sdk.BacklogCounter.
func (r *receiver) Backlog(ctx context.Context) (sdk.Backlog, error) {
	consumer, err := r.ses.c.consumer(ctx, r.ses.cfg)
	if err != nil {
		return sdk.Backlog{}, err
	}
	info := consumer.CachedInfo()
	held := int64(info.NumAckPending)
	return sdk.Backlog{Count: int64(info.NumPending) + held, Consumed: int64(info.Delivered.Consumer) - held}, nil
}

// take queues a message for Next, unless it is a delete marker or the redelivery of a known
// message. It does not block.
func (r *receiver) take(msg *nats.Msg) {
	d := r.ses.deliveryOf(msg)
	if d == nil {
		r.puller.release(msg)
		return
	}
	is, answer := arrivalAcked, ackOK
	if !d.isMarker() {
		is, answer = r.ses.dedup.arrived(d)
	}
	r.ses.reclaimer.received(d)
	switch is {
	case arrivalNew:
		r.ses.beats.add(d)
		r.mu.Lock()
		r.ready = append(r.ready, d)
		r.mu.Unlock()
		notify(r.readyCh)
	case arrivalAcked: // usually the redelivery crossed the acknowledgment, and this one is redundant
		r.answerLater(d, func(ctx context.Context) error { return d.respond(ctx, answer) })
	case arrivalHeld:
		r.puller.release(msg)
	}
}

// answerLater responds to the broker in the background and then releases the message. If the
// response is lost, the broker redelivers the message after ack_wait.
func (r *receiver) answerLater(d *delivery, respond func(context.Context) error) {
	r.tasks.Go(func() {
		defer r.release(d)
		ctx, cancel := context.WithTimeout(context.Background(), r.ses.cfg.Timeout)
		defer cancel()
		if err := respond(ctx); err != nil {
			r.ses.env.Log.Debug("cannot return message to the broker", "key", d.key(), "error", err)
		}
	})
}

// Next implements mq.Receiver.
func (r *receiver) Next(ctx context.Context) (*mq.Message, error) {
	for {
		if d := r.pop(); d != nil {
			m := d.message()
			m.Raw = d
			m.Arrived = d.stored
			m.Rewound = r.ses.rewound
			m.StableID = r.ses.cfg.Embedded
			m.Restored = d.seq <= r.ses.lastRestored
			return m, nil
		}
		select {
		case <-r.readyCh:
		case <-r.pulledCh:
			return nil, r.pullErr
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (r *receiver) pop() *delivery {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.ready) == 0 {
		return nil
	}
	d := r.ready[0]
	r.ready[0], r.ready = nil, r.ready[1:]
	return d
}

// Accept implements mq.Receiver.
func (r *receiver) Accept(ctx context.Context, m *mq.Message) error {
	return m.Raw.(*delivery).finish(ctx, ackOK)
}

// StartAccept implements mq.LeaseReceiver.
func (r *receiver) StartAccept(m *mq.Message, done func(error)) (started bool) {
	return m.Raw.(*delivery).acknowledge(done)
}

// Reject implements mq.Receiver. The message stays in its stream and is not redelivered.
func (r *receiver) Reject(ctx context.Context, m *mq.Message) error {
	return m.Raw.(*delivery).finish(ctx, ackTerm)
}

// Requeue implements mq.LeaseReceiver.
func (r *receiver) Requeue(ctx context.Context, m *mq.Message) error {
	return m.Raw.(*delivery).requeue(ctx, r.ses.cfg.RetryDelay)
}

// Return implements mq.Receiver.
func (r *receiver) Return(m *mq.Message) { r.handOver(m.Raw.(*delivery)) }

// handOver requeues a message so that another node gets it soon.
func (r *receiver) handOver(d *delivery) {
	r.answerLater(d, func(ctx context.Context) error { return d.requeue(ctx, min(r.ses.cfg.RetryDelay, drainDelay)) })
}

// Release implements mq.LeaseReceiver.
func (r *receiver) Release(m *mq.Message) { r.release(m.Raw.(*delivery)) }

func (r *receiver) release(d *delivery) {
	d.stopBeat()
	r.ses.dedup.release(d)
	if d.unanswered.Load() {
		r.ses.reclaimer.wake()
	}
	r.puller.release(d.msg)
}

// Stop implements mq.Receiver. It waits up to closeTimeout for messages in transit.
func (r *receiver) Stop(context.Context) {
	r.stopPulling()
	<-r.pulledCh
	r.puller.stop()
	for d := r.pop(); d != nil; d = r.pop() {
		r.handOver(d)
	}
}

// Lost implements mq.Receiver. A lost connection does not end the leases.
func (r *receiver) Lost() <-chan struct{} { return nil }

// Close implements mq.Receiver. Stop must have been called.
func (r *receiver) Close() {
	r.puller.deliveries.Wait()
	r.ses.expire()
	r.tasks.Wait()
}
