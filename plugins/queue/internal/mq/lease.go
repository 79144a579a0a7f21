package mq

import (
	"context"

	"github.com/fairlead-io/fairlead/sdk"
)

// LeaseReceiver is a Receiver whose broker leases each message for a time, independently of the
// connection, and has no delivery limit. Its deliveries therefore continue after Next has failed,
// and a message waits for its retry at the broker instead of in memory.
type LeaseReceiver interface {
	Receiver
	// StartAccept is the asynchronous form of Accept. It calls done exactly once, from any
	// goroutine and within a bounded time. It returns false if it would block.
	StartAccept(m *Message, done func(error)) (started bool)
	// Requeue asks the broker to redeliver a message after the location's retry delay, and waits
	// for the confirmation.
	Requeue(ctx context.Context, m *Message) error
	// Release stops renewing a message's lease. It does not block. Every message is passed to
	// either Release or Return, once.
	Release(m *Message)
}

// start is the asynchronous form of run, for a leased message. Once started, the delivery ends by
// calling session.finish.
func (d *delivery) start(ctx context.Context) (started bool) {
	if d.ses.leases == nil || d.ses.s.env.Ordered {
		return false
	}
	body := sdk.InlinePart(d.m.partName(), validUTF8(d.m.ContentType), d.m.Body)
	offer := sdk.Delivery{Item: d.item, Open: d.m.open, Settle: d.settle, Body: &body, Acknowledge: d.acknowledge}
	return sdk.StartDelivery(ctx, offer, func(_ sdk.Verdict, err error) {
		if d.needsRequeue(err) { // which blocks
			d.ses.deliveries.Go(func() { d.endLease(ctx, err) })
		} else {
			d.endLease(ctx, err)
		}
		d.ses.finish(d.m)
	})
}

// acknowledge is the asynchronous form of settle for a delivered message.
func (d *delivery) acknowledge(done func(error)) (started bool) {
	d.settling.Store(true)
	return d.ses.leases.StartAccept(d.m, done)
}

// needsRequeue reports whether a delivery that returned err ended without a verdict.
func (d *delivery) needsRequeue(err error) bool { return err != nil && !d.settling.Load() }

// endLease gives up a leased message after its delivery returned err. ctx is the context of Run.
func (d *delivery) endLease(ctx context.Context, err error) {
	in := d.ses.leases
	switch {
	case !d.needsRequeue(err):
	case ctx.Err() != nil: // this node is stopping, so let another one take over soon
		in.Return(d.m)
		return
	default:
		ctx, cancel := context.WithTimeout(d.up, d.ses.s.cfg.Timeout)
		defer cancel()
		if err := in.Requeue(ctx, d.m); err != nil { // the broker redelivers when the lease expires
			d.ses.s.env.Log.Debug("cannot requeue message", "key", d.item.Key, "error", err)
		}
	}
	in.Release(d.m)
}
