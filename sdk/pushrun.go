package sdk

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// deliveriesGracePeriod is how long to wait for the deliveries of a failed Run. They usually end
// with the connection, but some may wait hours for their destination and must not block new
// items.
const deliveriesGracePeriod = 10 * time.Second

// receive calls Run once, then waits briefly for its deliveries unless a pause stopped it.
func (l *pushed) receive(retry *backoff) error {
	if err := l.s.lease.check(); err != nil {
		return err
	}
	if err := l.throttle.check(); err != nil {
		return err
	}
	ctx, paused, stop := l.pausing.untilPause(l.s.accepting)
	defer stop()
	if paused {
		return errPaused
	}
	r := &pushRun{l: l, retry: retry, accepting: ctx}
	// Delay the idle report, because a Run that fails immediately was never connected.
	var reporter sync.WaitGroup
	reporting, stopReporting := context.WithCancel(ctx)
	reporter.Go(func() {
		if sleep(reporting, backoffFirst) == nil && !r.settleFailed.Load() {
			l.report(adapterpb.EndpointState_IDLE, nil)
		}
	})
	reporter.Go(func() { l.reportBacklog(reporting) })
	err := l.recoverPanic("run", func() error { return l.src.Run(context.WithValue(ctx, runKey{}, r), r.deliver) })
	l.throttle.note(err)
	paused = errors.Is(context.Cause(ctx), errPaused)
	stopReporting()
	reporter.Wait()
	r.finish()
	if paused {
		return errPaused
	}
	r.awaitDeliveries(ctx)
	return err
}

// awaitDeliveries waits up to deliveriesGracePeriod for the deliveries to finish. It returns
// early when a pause or drain begins.
func (r *pushRun) awaitDeliveries(ctx context.Context) {
	ended, cancel := context.WithCancel(ctx)
	r.l.deliveries.Go(func() {
		defer cancel()
		r.wg.Wait()
	})
	_ = sleep(ended, deliveriesGracePeriod)
}

// pushRun is a single call to Run.
type pushRun struct {
	l *pushed
	// accepting is canceled when a pause or drain begins.
	accepting context.Context
	wg        sync.WaitGroup
	// settleFailed means that a settle has failed. The location is then not reported as healthy
	// merely because Run has not returned.
	settleFailed atomic.Bool

	mu       sync.Mutex
	finished bool
	retry    *backoff // nil when Run has returned
}

// finish refuses further deliveries.
func (r *pushRun) finish() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.finished = true
	r.retry = nil
}

// begin registers a delivery.
func (r *pushRun) begin() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.finished {
		return errors.New("deliver called after Run returned")
	}
	r.wg.Add(1)
	r.l.deliveries.Add(1)
	return nil
}

func (r *pushRun) end() {
	r.wg.Done()
	r.l.deliveries.Done()
}

// noteSuccess resets the backoff and reports the location as healthy.
func (r *pushRun) noteSuccess() {
	r.mu.Lock()
	if r.retry != nil {
		r.retry.reset()
	}
	r.mu.Unlock()
	r.l.report(adapterpb.EndpointState_IDLE, nil)
}

// noteSettleFailure reports that the source did not accept a verdict. The next delivery that
// succeeds clears the error. Nothing is reported after Run has returned, because Run's own error
// is more informative.
func (r *pushRun) noteSettleFailure(err error) {
	r.mu.Lock()
	finished := r.finished
	r.mu.Unlock()
	stopping := finished || r.accepting.Err() != nil
	if stopping || IsGone(err) || IsBusy(err) {
		return
	}
	r.settleFailed.Store(true)
	r.l.report(adapterpb.EndpointState_BACKING_OFF, fmt.Errorf("settle: %w", err))
}

// deliver is the Deliver function passed to the adapter's Run.
func (r *pushRun) deliver(ctx context.Context, d Delivery) (Verdict, error) {
	if err := r.begin(); err != nil {
		return 0, err
	}
	defer r.end()
	if err := d.check(); err != nil {
		return 0, err
	}
	r.l.awaitingSlot.Add(1)
	release, err := r.slot(ctx, d.request)
	r.l.awaitingSlot.Add(-1)
	if err != nil {
		return 0, err
	}
	defer release()
	return r.deliverInSlot(ctx, d)
}

// check rejects an incomplete delivery.
func (d Delivery) check() error {
	hasFunctions := d.Open != nil && d.Settle != nil
	if d.Item.Key == "" || !hasFunctions {
		return Permanent(errors.New("adapter bug: a Delivery needs Item.Key, Open and Settle"))
	}
	return nil
}

// deliverInSlot delivers an item for which the caller holds a slot.
func (r *pushRun) deliverInSlot(ctx context.Context, d Delivery) (Verdict, error) {
	if err := r.l.s.lease.check(); err != nil {
		return 0, err
	}
	settle := d.Settle
	d.Settle = func(settling context.Context, v Verdict) error {
		err := settle(settling, v)
		if err != nil && ctx.Err() == nil { // otherwise the broker has reclaimed the item
			r.noteSettleFailure(err)
		}
		return err
	}
	v, err := r.l.deliverOne(ctx, r.accepting, d)
	if err == nil {
		r.noteSuccess()
	}
	return v, err
}

// slot waits until the location may offer another item. It fails if ctx is done or a pause or
// drain begins. req is nil unless the item is a listener's request, which also stops waiting when
// it times out or its sender disconnects.
func (r *pushRun) slot(ctx context.Context, req *request) (release func(), err error) {
	if r.l.window.tryAcquire() {
		canceled := ctx.Err() != nil || r.accepting.Err() != nil
		expired := req != nil && time.Until(req.deadline) <= 0
		if !canceled && !expired {
			return r.l.window.release, nil
		}
		r.l.window.release()
	}
	if req != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, min(maxSlotWait, time.Until(req.deadline)))
		defer cancel()
	}
	ctx, cancel := withCancelFrom(ctx, r.accepting)
	defer cancel()
	if req != nil && req.sender != nil {
		defer context.AfterFunc(req.sender, cancel)()
	}
	return r.l.window.acquire(ctx)
}

// withCancelFrom returns a child of ctx that is also canceled when end is, with the same cause.
func withCancelFrom(ctx, end context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(end, func() { cancel(context.Cause(end)) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
