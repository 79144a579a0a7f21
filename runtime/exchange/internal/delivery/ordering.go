package delivery

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// In an ordered flow, a delivery may start before its turn. It then reads, processes, commits its
// intent and stages, each after the previous delivery has, so that IDs and file times stay in order.
// Everything that a consumer or an operator would notice waits for the turn: publishing, sending,
// suspending and counting a failure. If the intake parks the delivery instead, it removes what it has
// staged.

// signal is an event that happens once.
type signal struct {
	once sync.Once
	done chan struct{}
}

func newSignal() *signal { return &signal{done: make(chan struct{})} }
func (s *signal) fire()  { s.once.Do(func() { close(s.done) }) }

// milestones signal progress to the next delivery. Without a signal, that delivery waits for its turn.
type milestones struct {
	processed, routed *signal
	// writes has the flow's latest message for each port. It is set before routed fires.
	writes map[string]*stagedWrite
}

type stagedWrite struct {
	message          string
	begun, committed *signal
}

// turn is a delivery's place in an ordered flow. A nil turn never waits.
type turn struct {
	halt          *halt
	granted       *signal
	own, previous *milestones
	// before has the writes that precede this message's.
	before map[string]*stagedWrite
}

// Follow places the delivery in an ordered flow, behind previous. If that is nil, it has its turn already.
// It must be called before Run.
func (d *Delivery) Follow(previous *Delivery) {
	t := &turn{halt: d.halt, granted: newSignal(), own: &milestones{processed: newSignal(), routed: newSignal()}}
	d.sends.turn = t
	if previous == nil {
		t.granted.fire()
		return
	}
	t.previous = previous.sends.turn.own
	d.recorder.postponing = true
}

// Proceed gives the delivery its turn.
func (d *Delivery) Proceed() { d.sends.turn.granted.fire() }

func (t *turn) isAhead() bool { return t != nil && !isClosed(t.granted.done) }

// await waits for the turn.
func (t *turn) await(ctx context.Context) error {
	if !t.isAhead() {
		return nil
	}
	return t.after(ctx, t.granted)
}

// after waits for a milestone of an earlier delivery, or for the turn.
func (t *turn) after(ctx context.Context, s *signal) error {
	select {
	case <-s.done:
	case <-t.granted.done:
	case <-t.halt.closed:
	case <-ctx.Done():
		return ctx.Err()
	}
	if t.isAhead() {
		return t.halt.err()
	}
	return nil
}

// awaitLane waits for the delivery's turn.
func (f *fanOut) awaitLane(ctx context.Context) error {
	err := f.turn.await(ctx)
	if err == nil {
		f.recorder.catchUp()
	}
	return err
}

// awaitReading waits until the item may be read.
func (f *fanOut) awaitReading(ctx context.Context, earlier *predecessors) error {
	if t := f.turn; t.isAhead() && len(earlier.fates()) == 0 {
		return t.after(ctx, t.previous.processed)
	}
	return f.awaitLane(ctx)
}

// awaitRouting waits until the message may be routed. An early intent pays only if a port stages.
func (f *fanOut) awaitRouting(ctx context.Context, choice *portChoice, m *Message, complete bool) error {
	t := f.turn
	if t != nil && complete {
		t.own.processed.fire()
	}
	if t.isAhead() {
		if err := t.after(ctx, t.previous.routed); err != nil {
			return err
		}
		names, _ := choice.portsOf(m) // routing reports the error
		for _, port := range f.deferred(ctx, names) {
			if f.ports.Caller.Capabilities(ctx, port).Stages {
				f.recorder.catchUp()
				return nil
			}
		}
	}
	return f.awaitLane(ctx)
}

// routed lets the next delivery commit its intent.
func (t *turn) routed(message string, names []string) {
	if t == nil || isClosed(t.own.routed.done) {
		return
	}
	if t.isAhead() {
		t.before = t.previous.writes
	}
	t.own.writes = make(map[string]*stagedWrite, len(t.before)+len(names))
	maps.Copy(t.own.writes, t.before)
	for _, port := range names {
		t.own.writes[port] = &stagedWrite{message: message, begun: newSignal(), committed: newSignal()}
	}
	t.own.routed.fire()
}

// awaitSending waits until the port's steps may run and the message may be staged.
func (f *fanOut) awaitSending(ctx context.Context, name string) error {
	t := f.turn
	if !t.isAhead() {
		return nil
	}
	if w := t.before[name]; w != nil {
		if err := t.after(ctx, w.begun); err != nil {
			return err
		}
	}
	if port := f.ports.ifOpen(name); port != nil && f.ports.Caller.Capabilities(ctx, name).StagesAhead {
		policy := port.Policy()
		usesClaims := policy.ClaimCheck != nil || policy.HoldsContent
		if !policy.HasRate && !usesClaims {
			return nil
		}
	}
	return t.await(ctx)
}

// sequence returns this send's write and the one that it must follow. Either may be nil.
func (s *portSend) sequence() (own, previous *stagedWrite) {
	if s.turn == nil || s.tried {
		return nil, nil
	}
	own = s.turn.own.writes[s.port]
	if own != nil && own.message != s.recorder.id {
		own = nil
	}
	w := s.turn.before[s.port]
	follows := w != nil && s.turn.isAhead()
	if follows && !isClosed(w.committed.done) {
		previous = w
	}
	return own, previous
}

// stageAhead stages a message whose turn has not come, and waits for it. It bypasses the breaker, because
// a trial must not wait for another message.
func (s *portSend) stageAhead(ctx context.Context) error {
	if !s.turn.isAhead() {
		return nil
	}
	if err := s.stage(ctx); err != nil {
		s.tried = true
		s.halt.waited.Store(true)
		if ports.KindOf(err) == adapterpb.Error_PERMANENT {
			s.failedAhead = err
		}
	}
	halted := s.turn.await(ctx)
	receipt := s.receipt
	mustDiscard := halted != nil && receipt != ""
	if !mustDiscard || ctx.Err() != nil {
		return halted
	}
	if err := s.record(ctx, pb.Progress_UNSENT, ""); err != nil {
		return err
	}
	s.caller.removeSoon(ctx, s.caller.abortRequest(s.port, receipt))
	return halted
}

// NewestID is the highest ID among a location's messages that are delivered or suspended. A nil NewestID
// records nothing. Safe for concurrent use.
type NewestID struct {
	mu sync.Mutex
	id string
}

func (n *NewestID) note(id string) {
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.id = max(n.id, id)
}

func (n *NewestID) isAfter(id string) bool {
	if n == nil {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.id > id
}

// renewOvertakenID replaces the ID of a parked follower if a newer message, such as a corrected file, has
// gone before it. Consumers sort by ID, and a file port does not overwrite a message with an older one.
func (d *Delivery) renewOvertakenID(ctx context.Context) error {
	if !items.IsEarly(d.fate.current()) || !d.cfg.Newest.isAfter(d.recorder.id) {
		return nil
	}
	var postponed []*leftover // until the ID is out of use
	for _, port := range d.fate.current().GetPending() {
		l := d.caller.leftover(emptyAttempt(port, d.reader.message(nil)))
		if d.cfg.Ports.ifOpen(port) == nil || l.remove(ctx) != nil {
			postponed = append(postponed, l)
		}
	}
	was := d.fate.current()
	if err := d.sends.forgetEarlyIntent(ctx, outcome.Ending(was, apitypes.OutcomeReplaced)); err != nil {
		return err
	}
	for _, l := range postponed {
		d.cfg.Ports.Leftovers.add(l)
	}
	id := d.recorder.to.NewID()
	d.fate.recordAbandoned("settled", "not sent: a newer item went first, so this item is now message "+id, was, apitypes.OutcomeReplaced)
	d.copy.setID(id)
	return nil
}

// orderKey returns the order key for the item's fate.
func (d *Delivery) orderKey() string {
	return items.OrderKey(d.job.Lane, d.job.Record)
}

// errBehind ends a delivery that has to wait for an earlier version of its record.
var errBehind = fmt.Errorf("waiting for an earlier version: %w", errEnded)

// isBehindAt reports whether an earlier version may still need a port.
func (f *fanOut) isBehindAt(port string) bool {
	return f.freePorts != nil && !slices.Contains(f.freePorts, port)
}

// saveForTurn stores a file that waits for an earlier version, so that the next version cannot overwrite
// it. The intent comes first: if the content is lost after all, the message is suspended.
func (d *Delivery) saveForTurn(ctx context.Context) error {
	if len(d.predecessors.fates()) > 0 { // an intent would hide what they have sent
		return errEnded
	}
	if d.fate.current() != nil || d.job.IsOffer() {
		return nil
	}
	if err := d.fate.commit(ctx, d.missingChanges()...); err != nil {
		return d.intentFailed(err)
	}
	d.recorder.reportArrival(&d.fate, d.m)
	if err := d.copy.keep(ctx); err != nil {
		d.recorder.log().Warn("cannot store a version that waits for an earlier one; it stays at its source", "error", err)
	}
	return nil
}
