package exchange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// update passes an event to a location's intake, if the location runs here.
func (e *Exchange) update(location string, event func(*intake.Machine)) {
	if r := e.receivers.get(location); r != nil {
		r.intake.do(event)
	}
}

// Refresh applies operator commands: resuming or discarding suspended items, and stopping or
// starting ports. Call it after the replica has changed. It does not block for long.
func (e *Exchange) Refresh() {
	e.sendPorts.Wake()
	for _, r := range e.receivers.all() {
		if r.recaller.applyCommands() {
			r.tasks.start(r.recaller.request)
		}
	}
}

// Poll makes the location's handler list its source now. It returns false if no handler is running.
func (e *Exchange) Poll(ctx context.Context, location string) bool {
	r := e.receivers.get(location)
	if r == nil || !ask(r.intake, (*intake.Machine).PollRequested) {
		return false
	}
	r.handler.Poll(ctx)
	return true
}

// Hold stops a location from picking up items and shows the reason in its status. An empty
// reason releases the hold.
func (e *Exchange) Hold(location, reason string) {
	e.update(location, func(m *intake.Machine) { m.Holds.Hold(reason) })
}

// SetStopped stops or starts a location at an operator's request.
func (e *Exchange) SetStopped(location string, stopped bool) {
	e.update(location, func(m *intake.Machine) { m.Holds.SetStopped(stopped) })
}

// SetLookingSince changes a location's [Location.LookingSince].
func (e *Exchange) SetLookingSince(location string, since time.Time) {
	e.update(location, func(m *intake.Machine) { m.Source.SetLookingSince(since) })
}

// SetRestored stops a location from picking up items after a restore from backup, and shows the
// reason in its status. An empty reason releases the hold.
func (e *Exchange) SetRestored(location, reason string) {
	e.update(location, func(m *intake.Machine) { m.Holds.SetRestored(reason) })
}

// SetDoubtUntil changes a location's [Location.DoubtUntil]. Call it before the hold ends.
func (e *Exchange) SetDoubtUntil(location string, until time.Time) {
	e.update(location, func(m *intake.Machine) { m.Gap.SetStopped(until) })
}

// Adopt keeps the items currently at a location's source from being sent. It marks those that the source
// keeps as delivered, and suspends those that a delivery would remove. It calls done once that
// is committed. The location must be held by SetRestored. Only the first call has an effect.
func (e *Exchange) Adopt(location string, done func(context.Context)) {
	e.release(location, func(ctx context.Context, r *releaser) {
		if r.adopt(ctx) {
			done(ctx)
		}
	})
}

// Skip is like Adopt, but the items are never removed from their source. It waits for a listing
// that ends before until, which a later call may extend. done gets a description of the items
// that were not skipped.
func (e *Exchange) Skip(location string, until time.Time, done func(ctx context.Context, notSkipped string)) {
	e.update(location, func(m *intake.Machine) { m.Holds.SkipUntil(until) })
	e.release(location, func(ctx context.Context, r *releaser) {
		if notSkipped, ok := r.skip(ctx); ok {
			done(ctx, notSkipped)
		}
	})
}

func (e *Exchange) release(location string, run func(context.Context, *releaser)) {
	if r := e.receivers.get(location); r != nil && !r.releaser.adopting.Swap(true) {
		r.tasks.start(func(ctx context.Context) { run(ctx, r.releaser) })
	}
}

// PortStarted immediately retries the messages that wait for a port. Unlike RetryPort, it keeps their
// retry counts.
func (e *Exchange) PortStarted(name string) {
	if p := e.sendPorts.Get(name); p != nil {
		p.Breaker.RetryNow(time.Now())
	}
}

// Retry immediately retries a message that is waiting for a retry or for a port that is down.
func (e *Exchange) Retry(location, key string) error {
	err := fmt.Errorf("location %s is not running on this node", location)
	e.update(location, func(m *intake.Machine) { err = m.RetryNow(key) })
	return err
}

// Suspend suspends a message that is waiting for a port or for a retry, so that an operator can
// redirect or discard it. A send in progress finishes first. Suspend fails if that send delivers
// the message, or if this exchange does not know the message.
func (e *Exchange) Suspend(ctx context.Context, location, key, reason string) error {
	r := e.receivers.get(location)
	if r == nil {
		return fmt.Errorf("location %s is not running on this node", location)
	}
	err := r.suspend(ctx, key, reason)
	if errors.Is(err, intake.ErrBusy) { // a parked item may just have been picked up again
		err = r.suspend(ctx, key, reason)
	}
	return err
}

func (r *receiver) suspend(ctx context.Context, key, reason string) error {
	item := cmp.Or(r.intake.lock().Item(key), &adapterpb.Item{Key: key})
	d, running := r.running[key]
	r.intake.unlock()
	if running {
		d.Suspend(reason)
		select {
		case <-d.done:
		case <-ctx.Done():
			return fmt.Errorf("the message is still being sent and will be suspended if that fails: %w", ctx.Err())
		}
	}
	fate, err := r.intake.lock().Reservations.BeginSuspend(key)
	r.intake.unlock()
	if fate == nil {
		return err
	}
	defer r.intake.do(func(m *intake.Machine) { m.Reservations.EndReservation(key) })
	return delivery.SuspendIdle(ctx, r.delivery, item, fate, reason)
}
