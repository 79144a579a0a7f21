package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// branch takes a message to one port, or to the ports that replace it.
type branch struct {
	port    string
	m       *Message
	stream  *stream // nil if the content is complete
	inDoubt bool
	// afterWait, if not nil, is for the branch's sends; see portSend.
	afterWait func(context.Context, *portSend) error
	// leftovers are at the ports that gave up. Until it is delivered, the message may return to them.
	leftovers []*leftover
}

// sendToPorts sends the message to all its pending ports concurrently, and waits for them. It returns nil
// if the message is then delivered or suspended.
func (d *Delivery) sendToPorts(ctx context.Context, m *Message) error {
	d.journal.at(AtIntended)
	fate := d.fate.current()
	pending := fate.GetPending()
	var tasks []func()
	var unread error
	if d.stream != nil {
		tasks = append(tasks, func() { unread = d.finishReading(ctx) })
	} else {
		d.journal.reportArrival(&d.fate, d.m)
	}
	d.responses.relayRefusal(ctx)
	d.sends.begin(d.steps.source, d.choice.routed && !d.fate.isInDoubt())

	branches := make([]branch, len(pending))
	errs := make([]error, len(pending))
	for i, port := range pending {
		branches[i] = branch{port: port, m: m, stream: d.stream, inDoubt: d.fate.isInDoubt()}
		tasks = append(tasks, func() {
			errs[i] = d.sends.deliver(ctx, &branches[i])
			d.sends.leaveUnusedMarker(ctx, fate.ProgressAt(port))
		})
	}
	if d.reader.mutable && len(branches) == 1 { // other branches would be using the content
		branches[0].afterWait = d.checkForEdit
	}
	d.activity.runAll(tasks, d.cfg.Go)

	if unread != nil {
		return d.abandon(ctx, unread, errs)
	}
	d.journal.countReceived(&d.fate, d.m)
	if d.fate.current().GetState() == pb.Fate_DELIVERED {
		d.journal.countCompleted()
		for _, b := range branches {
			for _, l := range b.leftovers {
				d.cfg.Ports.Leftovers.add(l)
			}
		}
		return nil
	}
	d.fate.markInDoubt()
	err := cmp.Or(sendError(errs), errEnded)
	if s, ok := errors.AsType[*suspension](err); ok {
		return d.suspendUnsent(ctx, s.reason)
	}
	return cmp.Or(d.recordPartial(ctx), err)
}

// recordPartial commits the fate of an at-least-once message that reached only some of its
// ports. Otherwise those ports would get it again after a drain. A parked message also needs its fate.
func (d *Delivery) recordPartial(ctx context.Context) error {
	needed := len(d.fate.current().GetDelivered()) > 0 || errors.Is(d.halt.err(), errParked)
	missing := needed && d.fate.skipsLedger()
	if !missing || ctx.Err() != nil {
		return nil
	}
	if err := d.fate.commit(ctx, d.missingChanges()...); err != nil {
		return fmt.Errorf("record partial delivery: %w", err)
	}
	d.journal.countReceived(&d.fate, d.m)
	return nil
}

// sendError returns the first error that is not a suspension. If there is none, every failed
// port has given up, and it returns their suspensions joined.
func sendError(errs []error) error {
	for _, err := range errs {
		if _, gaveUp := errors.AsType[*suspension](err); err != nil && !gaveUp {
			return err
		}
	}
	return errors.Join(errs...)
}
