package exchange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

var (
	errDraining = errors.New("the host is draining")
	errGone     = errors.New("the item is not at the source any more")
	// errEnded ends a delivery whose item was not settled, without another attempt.
	errEnded = errors.New("ended")
)

// delivery takes one item from its source to its ports. transfer has the steps in order; each is
// committed before the next begins, so that the next owner continues at the same step.
type delivery struct {
	subject
	fate   itemFate
	source sourceLink
	reader reader
	copy   keptCopy
	sends  fanOut
	halt   halt
	done   chan struct{} // closed once the delivery is no longer in flight

	// m is the message once its content has been read, or while stream brings it.
	m      *Message
	stream *stream
	// routed means that this delivery has determined the ports, by today's deployment.
	routed bool
	// routes is the location's routing function at that time.
	routes *routeFunc
	// fresh means that the item had no fate, and that its arrival has not been reported yet.
	fresh bool
}

func newDelivery(r *receiver, next candidate, fate *pb.Fate, inDoubt bool) *delivery {
	d := &delivery{subject: subject{candidate: next, r: r, id: fate.GetMessageId()}, fresh: fate == nil, done: make(chan struct{})}
	s := &d.subject
	d.halt.closed = make(chan struct{})
	d.fate = itemFate{subject: s, committed: fate, inDoubt: inDoubt, recorded: fate != nil}
	d.source = newSourceLink(r.handler.link)
	d.reader = reader{subject: s, source: &d.source}
	d.copy = keptCopy{subject: s, fate: &d.fate}
	d.sends = fanOut{subject: s, fate: &d.fate, halt: &d.halt}
	return d
}

// currentFate returns the item's committed fate, or nil if there is none.
func (d *delivery) currentFate() *pb.Fate { return d.fate.current() }

// run does what the item needs. After an error the delivery ends, and the item continues with the
// next listing, offer or owner. Only in an ordered lane does run itself try again, because no
// other item may overtake this one.
func (d *delivery) run(ctx context.Context, a action) {
	defer func() {
		d.copy.saveIfOnly(ctx)
		d.reader.room.free()
	}()
	for tries := 0; ; tries++ {
		err := d.perform(ctx, a)
		if err == nil && d.fate.isDelivered() {
			d.r.kept.drop(d.item.GetKey())
		}
		if err == nil || ctx.Err() != nil || errors.Is(err, errDraining) || errors.Is(err, errEnded) {
			return
		}
		d.r.status.note(d.name(), err)
		d.fate.noteUndelivered(err.Error())
		d.log().Warn("item not delivered", "error", err)
		if !d.retriesInLane(err) {
			break
		}
		if d.halt.sleep(ctx, outageDelay(tries), nil) != nil {
			return
		}
		if a = actionFor(d.currentFate(), d.item.GetKept(), d.pushed); a == nothing {
			return
		}
	}
	if d.pushed {
		// Without an answer, the broker would hold the message back.
		_ = d.verdict(ctx, adapterpb.Verdict_VERDICT_RETRY)
	}
}

// retriesInLane reports whether the next item of the lane must wait until this item has been
// tried again.
func (d *delivery) retriesInLane(err error) bool {
	state := d.currentFate().GetState()
	return d.r.loc.Ordered && state != pb.Fate_DELIVERED && state != pb.Fate_DISCARDED &&
		!errors.Is(err, errGone) && !errors.Is(err, ErrInterrupted)
}

func (d *delivery) perform(ctx context.Context, a action) error {
	switch a {
	case deliverNew, deliverRest:
		return d.transfer(ctx)
	case settleItem:
		return d.settle(ctx)
	case refuseItem:
		return d.verdict(ctx, adapterpb.Verdict_VERDICT_SUSPENDED)
	case confirmItem:
		return d.verdict(ctx, adapterpb.Verdict_VERDICT_DELIVERED)
	}
	return nil
}

// transfer is the delivery sequence of every message: read, process, route and commit the intent,
// send to every port that lacks it, and settle. For a large item the read step may return early;
// the rest of the content then arrives while the ports write it.
func (d *delivery) transfer(ctx context.Context) error {
	d.at(StepOffered)
	if err := d.takeOver(ctx); err != nil {
		return err
	}
	if d.currentFate().GetUnclear() {
		return d.suspendFor(ctx, unclearSource)
	}
	if d.m == nil {
		d.tellTakenAgain()
		if err := d.read(ctx); err != nil {
			return err
		}
	}
	if key, alike := d.deliveredBefore(); alike {
		return d.suspendFor(ctx, "the item was delivered before, under the key "+key+": perhaps a mailbox was restored, or files were touched; resume sends the message again, discard does not")
	}
	m, err := d.r.loc.Process.apply(ctx, d.m)
	if err != nil {
		return d.suspendFor(ctx, "processing failed: "+err.Error())
	}
	if len(d.currentFate().GetPending()) == 0 {
		if err := d.route(ctx, m); err != nil {
			return errors.Join(err, d.finishReading(ctx))
		}
	}
	d.at(StepIntended)
	if err := d.sendToPorts(ctx, m); err != nil {
		if s := (*suspension)(nil); errors.As(err, &s) {
			return d.suspendUnsent(ctx, s.reason)
		}
		return err
	}
	d.at(StepDelivered)
	return d.settle(ctx)
}

// deliveredBefore returns the key under which a new item's content was delivered, if any.
func (d *delivery) deliveredBefore() (key string, alike bool) {
	if d.currentFate() != nil || d.stream != nil {
		return "", false
	}
	return d.r.listing.deliveredAs(d.item, contentHash(d.m))
}

// route determines the message's ports and commits them with the message ID, before anything is
// sent.
func (d *delivery) route(ctx context.Context, m *Message) error {
	d.routes = d.r.route.Load()
	ports, err := d.r.portsOf(m)
	d.at(StepRouted)
	switch {
	case err != nil:
		return d.suspendFor(ctx, "the message cannot be routed: "+err.Error())
	case len(ports) == 0:
		return d.suspendFor(ctx, "no route matches it")
	}
	have, err := d.carryOver(ctx, ports)
	if err != nil {
		return err
	}
	if d.stream == nil { // otherwise later, so that the history begins with "received"
		d.tellRouted(ports)
	}
	d.routed = true
	changes := []*pb.FateChange{d.intent(ports, d.sends.deferred(ctx, ports))}
	for _, port := range have {
		changes = append(changes, d.r.e.deliveredTo(port))
	}
	err = d.fate.commit(ctx, changes...)
	if err == nil {
		return nil
	}
	if was := d.fate.adoptEarlierIntent(err); was != nil {
		d.copy.setID(was.GetMessageId())
		d.m = nil // read the item again, for the message ID in the ledger
	}
	return fmt.Errorf("intend: %w", err)
}

func (d *delivery) intent(ports, unsent []string) *pb.FateChange {
	i := &pb.Intend{MessageId: d.id, Ports: ports, Unsent: unsent, OrderKey: d.lane, KeptOn: d.copy.keptOn()}
	if d.item.GetKept() {
		i.Likeness, i.Content = likeness(d.item), contentHash(d.m)
	}
	return &pb.FateChange{Change: &pb.FateChange_Intend{Intend: i}}
}

// rerouted reports whether the routes may have changed while the message waited. A message that
// was merely in flight during a deployment counts as delivered before it.
func (d *delivery) rerouted() bool { return d.sends.waited.Load() && d.routes != d.r.route.Load() }

// portsOf returns the ports for a message according to today's deployment.
func (r *receiver) portsOf(m *Message) ([]string, error) {
	if r.loc.Route != nil {
		return r.loc.Route(m.GetContext())
	}
	return r.loc.Ports, nil
}

// sendToPorts sends the message to all ports that lack it, concurrently, while the rest of a large
// item is read. It returns nil when all ports have the message.
func (d *delivery) sendToPorts(ctx context.Context, m *Message) error {
	ports, stream := slices.Clone(d.currentFate().GetPending()), d.stream
	errs := make([]error, len(ports))
	if stream == nil {
		d.reportArrival()
	}
	d.sends.begin(d.routed && !d.fate.isInDoubt())
	var wg sync.WaitGroup
	for i, port := range ports {
		if send := func() { errs[i] = d.sends.deliver(ctx, port, m, stream) }; len(ports) == 1 && stream == nil {
			send()
		} else {
			wg.Go(send)
		}
	}
	unread := d.finishReading(ctx)
	wg.Wait()
	switch {
	case unread != nil:
		return d.abandon(ctx, unread, errs)
	case d.currentFate().GetState() == pb.Fate_DELIVERED:
		return nil
	}
	d.fate.markInDoubt()
	err := cmp.Or(sendError(errs), errEnded)
	if s := (*suspension)(nil); errors.As(err, &s) {
		return err // the suspension commits the fate
	}
	return cmp.Or(d.recordPartial(ctx), err)
}

// recordPartial commits the fate of an at-least-once message that only some of its ports have.
// Otherwise those would get it again after a drain.
func (d *delivery) recordPartial(ctx context.Context) error {
	if !d.fate.skipsLedger() || len(d.currentFate().GetDelivered()) == 0 || ctx.Err() != nil {
		return nil
	}
	if err := d.fate.commit(ctx, d.missingChanges()...); err != nil {
		return fmt.Errorf("record the ports that have the message: %w", err)
	}
	return nil
}

// sendError returns an error that ends the delivery for now, if there is one. Otherwise all failed
// ports have given up, and the result is their suspensions.
func sendError(errs []error) error {
	for _, err := range errs {
		if s := (*suspension)(nil); err != nil && !errors.As(err, &s) {
			return err
		}
	}
	return errors.Join(errs...)
}
