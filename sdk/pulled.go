package sdk

import (
	"context"
	"errors"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
)

// Queue is a source that hands out one message at a time, such as a broker's consumer. Declare it
// with [Pulled]. It may also be a [RecallingQueue] or an [Examiner].
type Queue interface {
	// Next blocks until it has a message or ctx is done. The SDK calls it whenever the location
	// has room for another message, and never concurrently with itself. It has no timeout. ctx is
	// canceled when a pause or drain begins, so the delivery's functions must use their own
	// contexts. After an error, the SDK reports it, backs off and calls Next again.
	//
	// The SDK calls each delivery's Settle once, concurrently with Next and other deliveries. The
	// verdict is [Retry] for a message that it could not pass on, as when a pause begins. If Settle
	// fails, or the process stops first, the broker must redeliver the message.
	//
	// A message can wait hours for its destination, so keep the broker from reclaiming it. A
	// redelivery is not duplicated, but counts as in flight while it waits for the first copy.
	//
	// A redelivery must have the same key, so "once:" keys are refused. They need a [PushedSource].
	//
	// If [Env].Ordered is set, Next is called only after the previous Settle has returned. It must
	// then return a redelivered message before any later one.
	Next(ctx context.Context) (Delivery, error)

	// Close releases the queue's resources. It is called once, after all other calls have returned.
	Close() error
}

// RecallingQueue is a Queue that can find its suspended messages again, so that operators can
// resume them.
type RecallingQueue interface {
	Queue
	// Recall has the contract of [Recaller].Recall, and may be called concurrently with Next.
	Recall(ctx context.Context, key string) (Delivery, error)
}

// Pulled returns the receiving side for a [Queue]. open opens the queue for one endpoint. The SDK
// runs the deliveries concurrently or in order, and lets them finish during a pause or drain.
func Pulled[P any](open func(ctx context.Context, p P, env Env) (Queue, error), opts ...Option) Receiver {
	var declared options
	for _, set := range opts {
		set(&declared)
	}
	return Pushed(func(ctx context.Context, p P, env Env) (PushedSource, error) {
		q, err := open(ctx, p, env)
		if err != nil || q == nil {
			return nil, err
		}
		return &pulled{Queue: q, widens: declared.unlimitedRedelivery}, nil
	}, opts...)
}

// UnlimitedRedelivery declares that the broker of a [Queue] never drops or dead-letters a message
// because of how often it was delivered. While messages wait for a port or a retry, the SDK then
// receives up to 1,000 beyond max_in_flight, so that other routes continue. Without this option, the
// location stops receiving when max_in_flight messages are waiting.
func UnlimitedRedelivery() Option { return func(o *options) { o.unlimitedRedelivery = true } }

// pulled makes a Queue a PushedSource.
type pulled struct {
	Queue
	widens bool
	// newest maps each key in flight to a channel that its latest delivery closes when it ends.
	newest sync.Map
}

// implementation returns the adapter's own value behind a source, which has the optional methods.
func implementation(src PushedSource) any {
	if p, ok := src.(*pulled); ok {
		return p.Queue
	}
	return src
}

// Run implements PushedSource. Unlike Deliver, it takes a slot before it has a message, so that
// messages wait at the broker. The location's window then also provides order and widening.
func (p *pulled) Run(ctx context.Context, _ Deliver) error {
	r, _ := ctx.Value(runKey{}).(*pushRun)
	for ctx.Err() == nil {
		release, err := r.slot(ctx, nil)
		if err != nil {
			return err
		}
		d, err := p.next(ctx, r.l)
		if err == nil {
			err = r.begin()
		}
		if err != nil {
			release()
			return err
		}
		offeredCh := make(chan struct{})
		d.Offered = sync.OnceFunc(func() { close(offeredCh) })
		go func() {
			defer r.end()
			defer release()
			defer d.Offered()
			p.deliver(context.WithoutCancel(ctx), r, d)
		}()
		if d.Item.Record == "" {
			continue
		}
		select {
		case <-offeredCh: // the next message may be a newer version
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// next calls Next and checks the result. It returns an invalid message to the broker.
func (p *pulled) next(ctx context.Context, l *pushed) (d Delivery, err error) {
	if err := l.s.lease.check(); err != nil {
		return d, err
	}
	if err := l.throttle.check(); err != nil {
		return d, err
	}
	err = l.recoverPanic("next", func() (err error) {
		d, err = p.Next(ctx)
		return err
	})
	if err != nil {
		return d, err
	}
	err = d.check()
	if oncekey.Is(d.Item.Key) {
		err = errOnceKey
	}
	if err != nil && d.Settle != nil {
		l.requeue(context.WithoutCancel(ctx), d)
	}
	return d, err
}

// errOnceKey refuses a key that changes on redelivery. A Queue cannot report that its broker has
// reclaimed a message, so both copies would be delivered.
var errOnceKey = Permanent(errors.New(`adapter bug: a Queue cannot use "once:" keys; use the message's ID, or implement PushedSource`))

// deliver passes a message to the runtime, and returns it to the broker if it gets no verdict.
func (p *pulled) deliver(ctx context.Context, r *pushRun, d Delivery) {
	unlock := p.lockKey(d.Item.Key, d.Offered) // the first copy has its place in the order
	defer unlock()

	settled := trackSettle(&d)
	if _, err := r.deliverInSlot(ctx, d); err != nil {
		_ = sleep(r.accepting, backoffFirst) // the broker may redeliver immediately
	}
	if !settled() {
		r.l.requeue(ctx, d)
	}
}

// requeue calls Settle once with Retry, unless the session ends first.
func (l *pushed) requeue(ctx context.Context, d Delivery) {
	settled := trackSettle(&d)
	for !settled() && l.s.ctx.Err() == nil {
		if _, err := l.callSettle(ctx, d, Retry); err != nil {
			l.log.Warn("cannot return a message to its queue", "key", wireKey(d.Item.Key), "error", errorText(err))
			// The call may have been refused before it reached Settle.
			_ = sleep(l.s.ctx, backoffFirst)
		}
	}
	// The process outlives a closed location, so a shared connection would keep the message reserved.
	if !settled() && errors.Is(context.Cause(l.s.ctx), errClosed) {
		_ = l.call(ctx, "settle", closeGracePeriod, func(ctx context.Context) error { return d.Settle(ctx, Retry) })
	}
}

// trackSettle wraps d.Settle, and returns a function that reports whether it has been called.
func trackSettle(d *Delivery) func() bool {
	called := false
	settle := d.Settle
	d.Settle = func(ctx context.Context, v Verdict) error {
		called = true
		return settle(ctx, v)
	}
	return func() bool { return called }
}

// lockKey waits for earlier deliveries of a key. A broker can redeliver a message before Settle
// has returned, and the runtime accepts only one offer per key. It calls beforeWait if it has to wait.
func (p *pulled) lockKey(key string, beforeWait func()) (unlock func()) {
	doneCh := make(chan struct{})
	previous, _ := p.newest.Swap(key, doneCh)
	if previousCh, ok := previous.(chan struct{}); ok {
		beforeWait()
		<-previousCh // closed when the session ends, at the latest
	}
	return func() {
		p.newest.CompareAndDelete(key, doneCh)
		close(doneCh)
	}
}
