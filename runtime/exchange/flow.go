package exchange

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Most messages are small, go to one port, and nothing is wrong with them. Their deliveries need no
// goroutine: the location's flow takes the next step of each delivery when the step before has ended,
// of many deliveries in one turn. These are the steps of transfer. Whatever is unusual leaves the
// flow, and continues in a goroutine with run.

// flow has the steps that have ended, of the deliveries without a goroutine.
type flow struct {
	mu    sync.Mutex
	ended []stepEnd
	wake  chan struct{} // capacity 1
}

// step is the next step of a delivery, after one that ended with err.
type step func(d *delivery, ctx context.Context, err error)

// stepEnd is the end of a step.
type stepEnd struct {
	d       *delivery
	next    step
	err     error
	changes []*pb.FateChange // that the step has committed, if any
}

// waitsFor is what a delivery in a flow waits for.
type waitsFor = int32

const (
	nobody waitsFor = iota
	theLedger
	thePort
	theContent // from the source
	theSource  // to settle the item
)

// awaited is the part of a delivery that only deliveries in a flow use.
type awaited struct {
	waits atomic.Int32 // a waitsFor
	// since is when the wait began. Only the flow uses it.
	since time.Time
	// failed is the error of the first attempt to send, if the delivery left the flow with it.
	failed error
	// asked means that the source was asked for the content, and that its answer was not taken yet.
	asked bool
}

func newFlow() *flow { return &flow{wake: make(chan struct{}, 1)} }

func (f *flow) add(end stepEnd) {
	f.mu.Lock()
	f.ended = append(f.ended, end)
	f.mu.Unlock()
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// take returns the ends of steps in their order. spare is the memory of an earlier result.
func (f *flow) take(spare []stepEnd) []stepEnd {
	f.mu.Lock()
	defer f.mu.Unlock()
	ended := f.ended
	f.ended = spare[:0]
	return ended
}

// runFlow takes the steps of the deliveries without a goroutine, until ctx ends.
func (r *receiver) runFlow(ctx context.Context) {
	var ended []stepEnd
	for {
		select {
		case <-r.flow.wake:
		case <-ctx.Done():
			r.abandonFlow()
			return
		}
		clear(ended)
		ended = r.flow.take(ended)
		for _, end := range ended {
			if ctx.Err() != nil {
				break // nothing may be sent any more
			}
			if end.changes != nil {
				end.err = end.d.noteCommit(end.changes, end.err)
			}
			end.next(end.d, ctx, end.err)
		}
	}
}

// abandonFlow ends the deliveries without a goroutine when the exchange ends. As with every other
// delivery, the next owner continues from the ledger. But content that the source gives only once may
// still arrive, or be in memory alone.
func (r *receiver) abandonFlow() {
	for _, d := range r.inFlow() {
		if d.asked {
			d.leaveFlow(deliverNew, nil)
			continue
		}
		d.saveOnlyCopy(r.e.ctx)
		r.e.committer.countActive(-1)
		r.finished(d)
	}
}

// fitsFlow reports whether a new delivery needs no goroutine, as far as that is known now.
func (d *delivery) fitsFlow() bool {
	if d.fate != nil || d.inDoubt || d.item.GetKept() || d.r.loc.Keep {
		return false
	}
	if d.pushed {
		return len(d.content.GetParts()) > 0 && !d.content.GetGone() && !d.r.isClaim(d.content)
	}
	size := d.item.GetSize()
	return size >= 0 && size <= unspooledMax && !d.r.loc.KeepShared && d.r.loc.Claims == ""
}

// leaveFlow continues the delivery in a goroutine. err is why a step has failed; nil: the delivery
// has to do something that the flow does not.
func (d *delivery) leaveFlow(a action, err error) {
	d.r.mu.Lock()
	d.inFlow = false
	if !d.asked {
		d.replies = newReplies()
	}
	d.r.mu.Unlock()
	d.r.launch(d, a, err)
}

// await begins to wait for the end of a step.
func (d *delivery) await(whom waitsFor) {
	d.since = time.Now()
	d.waits.Store(whom)
}

// end ends a step, unless the delivery waits for somebody else. It may be called from any goroutine,
// and does not block.
func (d *delivery) end(whom waitsFor, end stepEnd) {
	if d.waits.CompareAndSwap(whom, nobody) {
		end.d = d
		d.r.flow.add(end)
	}
}

// commitThen is like commit, but continues with next instead of waiting.
func (d *delivery) commitThen(ctx context.Context, change *pb.FateChange, next step) {
	change.Location, change.Key = d.r.loc.record(), d.item.GetKey()
	changes := []*pb.FateChange{change}
	if d.skipsLedger() {
		next(d, ctx, d.applyCommitted(changes))
		return
	}
	d.await(theLedger)
	d.r.e.committer.start(ctx, commitRequest{changes, func(err error) { d.end(theLedger, stepEnd{next: next, err: err, changes: changes}) }})
}

// begin asks for the content, unless it came with the offer.
func (d *delivery) begin(ctx context.Context, _ error) {
	d.at(StepOffered)
	d.id = d.r.e.cfg.NewID()
	if d.pushed {
		d.carryOn(ctx)
		return
	}
	d.asked = true
	d.await(theContent)
	if err := d.link.Send(ctx, d.takeRequest("")); err != nil {
		d.end(theContent, stepEnd{next: (*delivery).take, err: fmt.Errorf("source's handler: %w: %w", ErrInterrupted, err)})
	}
}

// take takes the content from the source's answer. A goroutine takes any other answer, and waits for
// one that has not come although the source's handler has ended.
func (d *delivery) take(ctx context.Context, err error) {
	var reply *adapterpb.FromAdapter
	select {
	case reply = <-d.replies:
	default:
	}
	content := reply.GetContent()
	if len(content.GetParts()) == 0 || content.GetGone() {
		if reply != nil {
			d.replyAgain(reply)
		}
		d.asked = err == nil
		d.leaveFlow(deliverNew, err)
		return
	}
	d.asked, d.content = false, content
	d.keeping.Lock()
	d.whole = content
	d.keeping.Unlock()
	d.carryOn(ctx)
}

func (d *delivery) replyAgain(m *adapterpb.FromAdapter) {
	select {
	case d.replies <- m:
	default: // there are more answers than questions
	}
}

// carryOn determines the port and commits the intent.
func (d *delivery) carryOn(ctx context.Context) {
	d.m, d.content = d.message(d.content), nil
	d.noteReceived()
	d.at(StepTaken)
	ports, err := d.r.portsOf(d.m)
	policy, deployed := d.r.e.cfg.Ports[firstOf(ports)]
	if err != nil || len(ports) != 1 || !deployed || policy.ClaimCheck != nil || policy.HoldsContent {
		d.leaveFlow(deliverNew, nil)
		return
	}
	d.at(StepRouted)
	d.tellRouted(ports)
	d.routed = true
	d.commitThen(ctx, d.intent(ports), (*delivery).send)
}

func firstOf(ports []string) string {
	if len(ports) == 0 {
		return ""
	}
	return ports[0]
}

// send sends the message once the intent is committed.
func (d *delivery) send(ctx context.Context, err error) {
	if err != nil {
		d.leaveFlow(deliverNew, d.handleIntentError(err))
		return
	}
	d.reportArrival()
	d.at(StepIntended)
	port := firstOf(d.currentFate().GetPending())
	if !d.r.e.ports[port].breaker.passesNow(time.Now()) {
		d.leaveFlow(deliverRest, nil)
		return
	}
	d.at(StepSending)
	d.await(thePort)
	answered := func(err error) { d.end(thePort, stepEnd{next: (*delivery).sent, err: err}) }
	if !d.r.e.cfg.Deliverer.StartSend(port, d.m, answered) {
		d.waits.Store(nobody)
		d.leaveFlow(deliverRest, nil)
	}
}

// sent commits that the message has arrived.
func (d *delivery) sent(ctx context.Context, err error) {
	port := firstOf(d.currentFate().GetPending())
	state := d.r.e.ports[port]
	state.breaker.report(err, time.Now())
	if err != nil {
		d.failed = err
		d.leaveFlow(deliverRest, nil)
		return
	}
	d.at(StepSent)
	state.succeeded()
	d.addEvent(Event{Kind: "sent", Port: port, Attempt: 1})
	d.commitThen(ctx, d.r.e.deliveredTo(port), (*delivery).acknowledge)
}

// acknowledge makes the source remove the item.
func (d *delivery) acknowledge(ctx context.Context, err error) {
	if err != nil {
		d.markInDoubt()
		d.leaveFlow(deliverRest, fmt.Errorf("delivered: %w", err))
		return
	}
	d.at(StepDelivered)
	d.at(StepSettling)
	d.await(theSource)
	if err := d.link.Send(ctx, d.settleRequest(adapterpb.Verdict_VERDICT_DELIVERED)); err != nil {
		d.end(theSource, stepEnd{next: (*delivery).acknowledged, err: fmt.Errorf("source's handler: %w: %w", ErrInterrupted, err)})
	}
}

// acknowledged ends the delivery.
func (d *delivery) acknowledged(ctx context.Context, err error) {
	if err != nil {
		d.leaveFlow(settleItem, err)
		return
	}
	d.noteSettled(ctx)
	if !d.pushed {
		d.r.dropKept(d.item.GetKey())
	}
	d.r.e.committer.countActive(-1)
	d.r.finished(d)
}

// endWaits ends the waits for a source's handler that has ended.
func (r *receiver) endWaits(ctx context.Context, link Link) {
	select {
	case <-link.Done():
	case <-ctx.Done():
		return
	}
	for _, d := range r.inFlow() {
		if d.link == link {
			d.end(theContent, stepEnd{next: (*delivery).take})
			d.end(theSource, stepEnd{next: (*delivery).acknowledged, err: fmt.Errorf("source's handler ended: %w", ErrInterrupted)})
		}
	}
}

// endOverdue ends waits for adapters that have lasted too long. For the ledger a delivery waits as
// long as it takes.
func (r *receiver) endOverdue() {
	for _, d := range r.inFlow() {
		r.flow.add(stepEnd{d: d, next: (*delivery).checkWait})
	}
}

func (d *delivery) checkWait(context.Context, error) {
	if time.Since(d.since) < answerLimit {
		return
	}
	err := fmt.Errorf("no answer for %v: %w", answerLimit, ErrInterrupted)
	d.end(theContent, stepEnd{next: (*delivery).take, err: err})
	d.end(thePort, stepEnd{next: (*delivery).sent, err: err})
	d.end(theSource, stepEnd{next: (*delivery).acknowledged, err: err})
}

// inFlow returns the deliveries without a goroutine.
func (r *receiver) inFlow() (all []*delivery) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, d := range r.underWay {
		if d.inFlow {
			all = append(all, d)
		}
	}
	return all
}
