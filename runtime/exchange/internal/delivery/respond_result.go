package delivery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/contract/settling"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A result is the message that a port's response becomes. It takes the whole sequence before that port
// counts as delivered, and its fate is inside the port's progress. So the item stays at its source, and
// keeps its place in order, until its chain ends.
//
// Every response is stored before its result is sent. A call's port is ANSWERED from then on, and a later
// delivery continues from the stored response. A lookup only reads, so its port is ANSWERED only while some
// port has, or may have, the result. Otherwise a later delivery asks again; see respond_reroute.go.
// respond_lookup.go covers a lookup whose stored response is unavailable.

const (
	// storeWait is how long a new owner waits for the queue servers before a response counts as missing.
	storeWait          = 30 * time.Second
	storeCheckInterval = 50 * time.Millisecond
)

// hasChain reports whether a message for the ports can have a result.
func (f *fanOut) hasChain(ports []string) bool {
	detachesEvenLookups := f.detaches(true)
	return !detachesEvenLookups && slices.ContainsFunc(f.ports.Reachable(ports), f.responses.becomesItem)
}

// wasLookup reports whether the send that has just arrived may be repeated.
func (s *portSend) wasLookup() bool {
	policy := s.ports.Policy(s.port)
	return settling.IsLookup(s.last.Response.GetReadOnly(), policy.ResponseSteps != nil, policy.SuspendInDoubt)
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
	if s.lostAnswer != nil {
		return false, nil
	}
	p := f.fate.current().ProgressAt(s.port)
	if !needsCall(p) {
		return true, nil
	}
	// A restore, or release 0.6.0, can leave a partly sent result at a port that is not ANSWERED.
	if p.GetState() != pb.Progress_RESUMED && items.IsPartlySent(p.GetResult().GetFate()) {
		return true, nil
	}
	mayBeUncommitted := s.doubt.open && p.GetResult() == nil && f.hasChain([]string{s.port})
	if !mayBeUncommitted {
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
	if err := o.keep(ctx); err != nil {
		return err
	}
	f.responses.recordResponse(s.port)
	if first {
		s.countSent()
	}
	d := f.resultDelivery(o)
	d.repeated = !first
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
		s.recordAnswered()
		f.recorder.rows.noteResult(s.port, response.Message)
		if err := o.commit(ctx); err != nil {
			return err
		}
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
	if o.onlyReplies() && !store.Has(response.Item.GetKey()) { // every port has the message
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
	d.recorder.descendFrom(f.recorder, o.response.Message)
	d.fate.parent = f.fate
	d.fate.slot = o
	d.sends.settling = f.settling
	d.sends.settling.Later = true
	d.origin = o
	o.recorder = &d.recorder
	o.own = &d.fate
	o.call = d.call
	return d
}

// endChain returns the outcome of a result's delivery as that of the port that has responded.
func (f *fanOut) endChain(ctx context.Context, d *Delivery, o *result, err error) error {
	d.steps.room.Free()
	d.responses.free()
	d.fate.flushRows(ctx)
	if o.finished || !o.isKept() {
		o.discard(ctx)
	}
	if o.finished {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.chained = slices.Concat(f.chained, []string{o.send.port}, d.fate.current().GetDelivered(), d.sends.chained)
		return err
	}
	reason := cmp.Or(o.reason, o.fate.GetReason())
	if reason == "" {
		return cmp.Or(err, errEnded)
	}
	switch {
	case items.HasOpenChain(o.fate): // the reason already says this about a later port
	case o.isKept():
		reason += fmt.Sprintf("; send port %q has the message already, so resuming uses its stored response, "+
			"and resubmitting the message or resuming it with --to %[1]s repeats that call", o.send.port)
	default:
		reason += fmt.Sprintf("; resuming the message repeats the lookup at send port %q", o.send.port)
	}
	f.recorder.addAttempts(d.recorder.failedAttempts()...)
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
