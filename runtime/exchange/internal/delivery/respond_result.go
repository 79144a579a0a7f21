package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A result is the message that a port's response becomes. It takes the whole sequence before that port
// counts as delivered, and its fate is inside the port's progress. So the item stays at its source, and
// keeps its place in order, until its chain ends.
//
// A lookup only reads, so a later delivery asks it again. The result keeps its ID and its fate, so no port
// gets it twice. Any other call is made once, and its response is stored.

const (
	// storeWait is how long a new owner waits for the queue servers before a response counts as missing.
	storeWait          = 30 * time.Second
	storeCheckInterval = 50 * time.Millisecond
)

// hasChain reports whether a message for the ports can have a result.
func (f *fanOut) hasChain(ports []string) bool {
	return !f.detaches && slices.ContainsFunc(f.ports.Reachable(ports), f.responses.becomesItem)
}

// wasLookup reports whether the send that has just arrived may be repeated. in_doubt: suspend declares that
// a port's calls have effects, and so does the lack of response steps: a GET may send a text message.
func (s *portSend) wasLookup() bool {
	policy := s.ports.Policy(s.port)
	return s.last.Response.GetReadOnly() && policy.ResponseSteps != nil && !policy.SuspendInDoubt
}

// needsResponse reports whether a result with this fate can continue only with its content.
func needsResponse(fate *pb.Fate) bool {
	if fate == nil {
		return true
	}
	if fate.GetState() != pb.Fate_INTENDED {
		return false
	}
	needsMessage := func(port string) bool { return needsCall(fate.ProgressAt(port)) }
	return len(fate.GetPending()) == 0 || slices.ContainsFunc(fate.GetPending(), needsMessage)
}

func needsCall(p *pb.Progress) bool {
	return p.GetState() != pb.Progress_ANSWERED && needsResponse(p.GetResult().GetFate())
}

// hasAnswered reports whether a port's result can continue from what an earlier delivery has left.
func (f *fanOut) hasAnswered(ctx context.Context, s *portSend) (bool, error) {
	if f.fate.store.Version() < ledger.VersionOfResults {
		return false, nil
	}
	p := f.fate.current().ProgressAt(s.port)
	if !needsCall(p) {
		return true, nil
	}
	fate := p.GetResult().GetFate()
	mayBeUncommitted := s.doubt.open && p.GetResult() == nil && f.hasChain([]string{s.port})
	partsFixed := p.GetState() != pb.Progress_RESUMED && fate.GetParts().IsSplit() && items.IsPartlySent(fate)
	if !mayBeUncommitted && !partsFixed {
		return false, nil
	}
	store, err := f.awaitStore(ctx, s.port)
	return store.Has(f.responses.responseKey(s.port)), err
}

// awaitStore returns the store for responses once it can tell whether it has a port's, or after storeWait.
func (f *fanOut) awaitStore(ctx context.Context, port string) (items.Store, error) {
	store := f.responses.store.Responses()
	key := f.responses.responseKey(port)
	deadline := time.Now().Add(storeWait)
	for !store.Has(key) && store.Unavailable() != "" && time.Now().Before(deadline) {
		if err := f.halt.sleep(ctx, storeCheckInterval); err != nil {
			return store, err
		}
	}
	return store, nil
}

// beginChain delivers the response that a send has just received.
func (f *fanOut) beginChain(ctx context.Context, s *portSend, response *kept.Copy) error {
	first := f.responses.resultAt(s.port) == nil
	o := f.newResult(s, response)
	o.state = pb.Progress_UNSENT
	if !s.wasLookup() {
		o.state = pb.Progress_ANSWERED
		// A response that can never fit continues from the spool. If that is interrupted, it counts as missing.
		if err := f.responses.storeResponse(ctx, *response, o.store); err != nil && !errors.Is(err, kept.ErrTooLarge) {
			return err
		}
	}
	if o.state == pb.Progress_ANSWERED || !first { // a first lookup is committed with its result's intent
		if err := o.commit(ctx); err != nil {
			return err
		}
	}
	f.responses.recordResponse(s.port)
	if first {
		s.countSent()
	}
	d := f.resultDelivery(o)
	if o.state == pb.Progress_UNSENT {
		d.steps.lookup = o
	}
	return f.endChain(ctx, d, o, d.transfer(ctx))
}

// continueChain delivers the result of a port that has responded to an earlier delivery.
func (f *fanOut) continueChain(ctx context.Context, s *portSend) error {
	response, err := f.responses.asMessage(ctx, s, nil)
	if err != nil {
		return err
	}
	o := f.newResult(s, response)
	if f.responses.resultAt(s.port) == nil { // only the stored response shows that the call was made
		o.state = pb.Progress_ANSWERED
		o.locate(f.responses.store.Responses())
		if err := o.commit(ctx); err != nil {
			return err
		}
		f.journal.addEvent(Event{Kind: "sent", Port: s.port, Text: "an earlier attempt arrived and was answered"})
		f.responses.recordResponse(s.port)
		s.countSent()
	}
	if !needsResponse(o.fate) {
		d := f.resultDelivery(o)
		return f.endChain(ctx, d, o, d.continueWithoutContent(ctx, response.Content))
	}
	store, err := f.awaitStore(ctx, s.port)
	if err != nil {
		return err
	}
	onlyReplies := f.responses.repliesFrom(s.port) && len(f.ports.Policy(s.port).ResponseTo) == 0 && len(o.fate.GetPending()) == 0
	if onlyReplies && !store.Has(response.Item.GetKey()) { // every port has the message
		if err := f.responses.lost(ctx, s.port, "it was stored only on another node", false); err != nil {
			return err
		}
		return f.commitFinished(ctx, s.port, chainedReply(chainAccepted))
	}
	if err := o.load(ctx, store); err != nil {
		return err
	}
	d := f.resultDelivery(o)
	return f.endChain(ctx, d, o, d.transfer(ctx))
}

// continueWithoutContent is transfer for a result whose own ports need nothing more. Asking its lookup
// again could fail, because a later call may have changed the record.
func (d *Delivery) continueWithoutContent(ctx context.Context, empty *adapterpb.Content) error {
	d.m = d.reader.message(empty)
	if d.fate.current().GetState() == pb.Fate_INTENDED {
		if err := d.sendToPorts(ctx, d.m); err != nil {
			return err
		}
	}
	return d.settle(ctx)
}

// resultDelivery returns the delivery of a result.
func (f *fanOut) resultDelivery(o *result) *Delivery {
	job := items.Job{
		Candidate: items.Candidate{Item: o.response.Item, Kind: items.Stored, Lane: f.responses.lane},
		Fate:      o.fate, InDoubt: len(o.fate.GetPending()) > 0, Backlog: f.backlog,
		Originals: items.OriginalsOfResult(f.originals, o.send.port),
	}
	d := newReading(f.cfg, job, nil, f.halt.ofResults, f.activity)
	d.journal.descendFrom(f.journal, o.response.Message)
	d.fate.parent = f.fate
	d.fate.slot = o
	d.origin = o
	o.journal = &d.journal
	o.call = d.call
	return d
}

// endChain returns the outcome of a result's delivery as that of the port that has responded.
func (f *fanOut) endChain(ctx context.Context, d *Delivery, o *result, err error) error {
	d.steps.room.Free()
	d.responses.free()
	if o.finished {
		o.discard(ctx)
		f.mu.Lock()
		defer f.mu.Unlock()
		f.chained = slices.Concat(f.chained, []string{o.send.port}, d.fate.current().GetDelivered(), d.sends.chained)
		return err
	}
	if f.responses.resultAt(o.send.port) == nil && ctx.Err() == nil { // or the lookup would stay in doubt
		if err := o.commit(ctx); err != nil {
			return err
		}
	}
	reason := cmp.Or(o.reason, o.fate.GetReason())
	if reason == "" {
		return cmp.Or(err, errEnded)
	}
	if o.state == pb.Progress_ANSWERED {
		reason += fmt.Sprintf("; send port %q has the message already, and resubmitting it or resuming it with --to %[1]s repeats that call", o.send.port)
	}
	f.journal.addAttempts(d.journal.failedAttempts()...)
	if d.responses.unavailable.Load() {
		f.responses.unavailable.Store(true)
	}
	if refusal := d.responses.reply.Load(); refusal != nil && refusal.GetSpooled() == nil {
		f.responses.reply.Store(refusal)
	}
	return &suspension{code: reasons.ChainFailed, port: o.send.port, reason: reason, final: true}
}

// isServedByChain reports whether sending the message to a port would repeat some of a finished chain, as
// after a deployment has added or removed a lookup at its start. All sends must have ended.
func (f *fanOut) isServedByChain(port string) bool {
	return slices.ContainsFunc(f.chained, func(served string) bool { return served == port || f.ports.ResponsesReach(port, served) })
}

// useNewAnswer follows the steps of a lookup's result, whose content may differ from that of earlier deliveries.
func (d *Delivery) useNewAnswer(ctx context.Context) error {
	if parts := d.steps.parts; parts != nil && parts.count > 0 {
		// Parts are skipped by position, so the next delivery should have this very answer.
		if err := d.steps.lookup.storeAnswer(ctx); err != nil {
			return err
		}
	}
	fate := d.fate.current()
	if fate == nil || items.IsPartlySent(fate) {
		return nil
	}
	redirected := d.fate.item().current().Details().GetBeforeRedirect() != nil
	if redirected || len(fate.GetPending()) == 0 {
		return nil
	}
	if d.steps.m != nil {
		routed, _ := d.choice.portsOf(d.steps.m) // routing reports the error
		if d.cfg.Ports.standFor(fate.GetPending(), routed, d.journal.to.Location) {
			return nil
		}
	}
	return d.sends.forgetEarlyIntent(ctx)
}

// standFor reports whether the pending ports are the routed ones, or have replaced them.
func (p *Ports) standFor(pending, routed []string, location string) bool {
	var current []string
	for _, port := range pending {
		current = append(current, cmp.Or(p.RenamedTo(nil, location, port), port))
	}
	isPending := func(port string) bool { return slices.Contains(current, port) }
	for _, port := range routed {
		if !slices.ContainsFunc(p.Reachable([]string{port}), isPending) {
			return false
		}
	}
	reachable := p.Reachable(routed)
	return !slices.ContainsFunc(current, func(port string) bool { return !slices.Contains(reachable, port) })
}
