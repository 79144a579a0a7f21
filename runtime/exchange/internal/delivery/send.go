package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/settling"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// branch takes a message to one port, or to the ports that replace it.
type branch struct {
	port    string
	m       *Message
	stream  *stream // nil if the content is complete
	inDoubt bool
	// behind means that the branch has stopped at a port that an earlier version may still need.
	behind bool
	// afterWait, if not nil, is for the branch's sends; see portSend.
	afterWait func(context.Context, *portSend) error
	// leftovers are at the ports that gave up. Until it is delivered, the message may return to them.
	leftovers []*leftover
}

// sendToPorts sends the message to all its pending ports concurrently, and waits for them. It returns nil
// if the message is then delivered or suspended.
func (d *Delivery) sendToPorts(ctx context.Context, m *Message) error {
	d.recorder.at(AtIntended)
	fate := d.fate.current()
	pending := fate.GetPending()
	var tasks []func()
	var unread error
	if d.stream != nil {
		tasks = append(tasks, func() { unread = d.finishReading(ctx) })
	} else {
		d.recorder.reportArrival(&d.fate, d.m)
	}
	d.recorder.recordRedirect(fate)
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
	d.recorder.countReceived(&d.fate, d.m)
	if d.fate.current().GetState() == pb.Fate_DELIVERED {
		d.recorder.countCompleted()
		for _, b := range branches {
			for _, l := range b.leftovers {
				d.cfg.Ports.Leftovers.add(l)
			}
		}
		return nil
	}
	d.fate.markInDoubt()
	behind := slices.ContainsFunc(branches, func(b branch) bool { return b.behind })
	err := sendError(errs, behind)
	if s, ok := errors.AsType[*suspension](err); ok {
		return d.suspendUnsent(ctx, s.why())
	}
	return cmp.Or(d.recordPartial(ctx), err)
}

// recordPartial commits the fate of an at-least-once message that reached only some of its
// ports. Otherwise those ports would get it again after a drain. A waiting message also needs its fate,
// or it would return under another ID, and its history would have no outcome.
func (d *Delivery) recordPartial(ctx context.Context) error {
	waiting := errors.Is(d.halt.err(), errParked) || errors.Is(d.halt.err(), items.ErrDraining)
	needed := len(d.fate.current().GetDelivered()) > 0 || waiting
	missing := needed && d.fate.skipsLedger()
	if !missing || ctx.Err() != nil {
		return nil
	}
	if err := d.fate.commit(ctx, d.missingChanges()...); err != nil {
		return fmt.Errorf("record partial delivery: %w", err)
	}
	d.recorder.countReceived(&d.fate, d.m)
	return nil
}

// sendError returns the reason why a message has not reached all its ports. An interrupted send comes
// first. The message is suspended only once every port has had its turn.
func sendError(errs []error, behind bool) error {
	for _, err := range errs {
		if _, gaveUp := errors.AsType[*suspension](err); err != nil && !gaveUp {
			return err
		}
	}
	if behind {
		return errBehind
	}
	return cmp.Or(errors.Join(errs...), errEnded)
}

// fanOut is the state shared by the sends of one message to its ports. Safe for concurrent use.
type fanOut struct {
	cfg       *Config
	recorder  *recorder
	fate      *itemFate
	halt      *halt
	ports     *Ports
	activity  *activity
	runner    *stepRunner
	caller    *portCaller
	responses *responses
	turn      *turn

	// source is the item's own content, if the location's steps have changed it.
	source *Message
	// originals are the fates of the earlier items that the message may repeat; see origin_pushed.go.
	originals []*pb.Fate
	// backlog is items.Job.Backlog.
	backlog bool
	// freePorts is nil unless the message is sent before its turn; see items.Candidate.
	freePorts []string
	// settling decides which responses are detached.
	settling settling.Response
	// first means that no earlier delivery has sent any part of the message.
	first bool
	// stayedInOrder means that the message was interrupted in an ordered flow and never left it. Whatever went
	// before it belongs before it, even with a newer ID.
	stayedInOrder bool
	// redirects serializes redirect, because two ports may have the same backup port.
	redirects sync.Mutex

	mu sync.Mutex
	// contents tracks the sends through ports that store claim content; see send_claim.go.
	contents map[string]*contentSend
	released []string // receipts
	// chained has the ports of the chains that this delivery has finished.
	chained []string
}

// begin starts a pass over the message's ports.
func (f *fanOut) begin(source *Message, first bool) {
	f.source = source
	f.first = first
	maps.DeleteFunc(f.contents, func(_ string, s *contentSend) bool { return s.err != nil })
}

// deferred returns the ports that the message cannot reach without another commit: ports that
// stage or have steps, and ports that it has to wait for. The intent records them as unsent. For
// all other ports, the intent is the last commit before the send.
func (f *fanOut) deferred(ctx context.Context, ports []string) (unsent []string) {
	if f.fate.skipsLedger() {
		return nil
	}
	if f.fate.isInDoubt() && f.fate.current() == nil {
		return nil
	}
	for _, port := range ports {
		if can := f.capabilitiesIfReady(ctx, port); !can.Running || can.Stages {
			unsent = append(unsent, port)
		}
	}
	return unsent
}

// capabilitiesIfReady returns no capabilities if a message would first wait for the port or its steps.
func (f *fanOut) capabilitiesIfReady(ctx context.Context, name string) ports.Capabilities {
	port := f.ports.ifOpen(name)
	takesOriginal := port != nil && port.Policy().Steps == nil && len(port.Policy().Counters) == 0
	if !takesOriginal || f.activity.isPortFull(name) {
		return ports.Capabilities{}
	}
	return f.ports.Caller.Capabilities(ctx, name)
}

// deliver sends the message through a branch's port and commits its arrival. If the port gives up, the
// message goes to the backup port or the failed_to port. It also returns nil if the branch is behind.
func (f *fanOut) deliver(ctx context.Context, b *branch) error {
	if f.isBehindAt(b.port) {
		b.behind = true
		return nil
	}
	if err := f.awaitSending(ctx, b.port); err != nil {
		return err
	}
	var lost *lostAnswer
	for {
		s := f.newSend(b.port, withFailure(b.m, f.fate.current().FailureAt(b.port)), b.stream, b.inDoubt)
		if len(b.leftovers) == 0 { // starting over would lose them
			s.afterWait = b.afterWait
		}
		if lost != nil {
			s.repeatLookup(lost)
		}
		err := f.run(ctx, s)
		s.room.Free()
		if err := f.turn.await(ctx); err != nil { // a step may have ended the send early
			return err
		}
		if err == nil && s.refusal != nil {
			return f.commitRefusal(ctx, s)
		}
		if err == nil {
			err = f.commitDelivered(ctx, s)
			if errors.As(err, &lost) {
				continue
			}
			return err
		}
		if again, err := f.reroute(ctx, b, s, err); !again {
			return err
		}
	}
}

// run returns nil when the message has arrived, and a *suspension if the port has given up.
func (f *fanOut) run(ctx context.Context, s *portSend) error {
	if answered, err := f.hasAnswered(ctx, s); answered || err != nil {
		s.state = continuingChain
		return err
	}
	inDoubt := s.doubt.open
	if inDoubt && f.responses.hasResponse(s.port) {
		s.state = answeredEarlier
		s.recordAnswered()
		if f.responses.becomesItem(s.port) { // the failed owner's history may be lost
			f.responses.recordResponse(s.port)
			f.recorder.rows.noteResult(s.port, f.responses.responseID(s.port))
		}
		return nil
	}
	err := s.process(ctx, f.runner, cmp.Or(f.source, s.m))
	if err != nil || s.state != sendingMessage {
		return err
	}
	switch policy := f.ports.Policy(s.port); {
	case s.hasOutdatedSteps(&policy):
		return errStepsChanged
	case policy.HoldsContent:
		return f.sendContent(ctx, s)
	case policy.ClaimCheck != nil:
		return f.sendWithClaimCheck(ctx, s, policy.ClaimCheck, inDoubt)
	}
	return s.sendWithRetries(ctx)
}

// reroute handles a send that has ended with an error. It reports whether the branch continues with
// another send: under the port's new name or steps, or at the port that replaces it.
func (f *fanOut) reroute(ctx context.Context, b *branch, s *portSend, err error) (again bool, _ error) {
	if s.last.Response != nil && f.responses.repliesFrom(b.port) {
		f.responses.reply.Store(s.last.Response) // a refusal
	}
	var next *pb.Redirect
	given, gaveUp := errors.AsType[*suspension](err)
	if gaveUp {
		if name := f.ports.RenamedTo(f.fate.current(), f.recorder.to.Location, b.port); name != "" {
			err := f.followRename(ctx, s, name)
			b.port = name
			b.inDoubt = f.fate.isInDoubt()
			return err == nil, err
		}
		next = f.fallback(b.port, given)
	}
	if next == nil && !errors.Is(err, errStepsChanged) {
		if s.refusal != nil {
			f.activity.refused.Store(true)
		}
		return false, err
	}
	if b.stream != nil {
		b.m, err = b.stream.wait(ctx)
		if err != nil {
			return false, err
		}
		b.stream = nil
	}
	if next == nil {
		b.inDoubt = s.doubt.open
		return true, nil
	}
	b.leftovers = append(b.leftovers, s.leftovers(ctx)...)
	sends, err := f.redirect(ctx, s, next, given)
	if err != nil {
		return false, err
	}
	if next.GetFailure() != nil {
		f.responses.tryStoreReply(ctx, b.port, s.last.Response)
	}
	b.port = next.GetTo()
	b.inDoubt = false // only that port's own recorded progress can imply doubt
	if sends && f.isBehindAt(b.port) {
		b.behind = true
		return false, nil
	}
	return sends, nil
}

// fallback returns the redirect for a message on which a port has given up, or nil if it must be
// suspended. A message that failed a step never goes to the backup port, which may lack that step.
func (f *fanOut) fallback(port string, given *suspension) *pb.Redirect {
	switch policy := f.ports.Policy(port); {
	case given.final, items.IsChainOpenAt(f.fate.current(), port):
	case policy.Backup != "" && given.step == nil:
		return &pb.Redirect{From: port, To: policy.Backup}
	case policy.FailedTo != "":
		failure := &pb.MessageFailure{Reason: shortened(given.reason)}
		if given.step != nil {
			failure = failureOf(given.step)
		}
		failure.From = port
		failure.Port = policy.FailedTo
		return &pb.Redirect{From: port, To: policy.FailedTo, Failure: failure}
	}
	return nil
}

func (f *fanOut) commitDelivered(ctx context.Context, s *portSend) error {
	if err := s.reportRepeatedCall(ctx); err != nil {
		return err
	}
	chained := false // the stored response will answer the sender
	switch {
	case s.lostAnswer != nil:
		return f.continueWithNewAnswer(ctx, s)
	case s.state == dropped:
		f.responses.dropped.Store(s.port, nil)
	case s.state == answeredEarlier:
		chained = f.responses.passesSenderOn(s.port)
	case s.state == continuingChain:
		return f.continueChain(ctx, s)
	case f.responses.wantsResponse(s.port):
		chained = f.responses.passesSenderOn(s.port)
		response, err := f.responses.handleResponse(ctx, s)
		if response != nil && !f.isDetached(s) {
			return f.beginChain(ctx, s, response)
		}
		if response != nil {
			err = f.responses.detach(ctx, s.port, response)
		}
		if err != nil {
			return err
		}
	}
	if err := f.commitFinished(ctx, s.port, f.responses.outcomeOf(s, chained)); err != nil {
		return err
	}
	s.countSent()
	return f.release(ctx, s.port)
}

// commitFinished records that a port needs no further attempt. reply may be nil.
func (f *fanOut) commitFinished(ctx context.Context, port string, reply *pb.Reply) error {
	change := f.caller.answered.correct(f.ports.DeliveredTo(port))
	change.GetDelivered().Reply = reply
	if err := f.fate.commit(ctx, change); err != nil {
		return fmt.Errorf("commit delivery: %w", err)
	}
	return nil
}

// redirect commits that another port replaces the port of a send. sends is false if that port
// already has the message, or is already getting it as one of the message's own ports.
func (f *fanOut) redirect(ctx context.Context, from *portSend, r *pb.Redirect, given *suspension) (sends bool, err error) {
	f.redirects.Lock()
	defer f.redirects.Unlock()
	before := f.fate.current()
	to := r.GetTo()
	role := "backup"
	decision := tracking.Decision{Replaces: from.port, Ports: map[string]string{from.port: apitypes.OutcomeReplaced}}
	sends = !slices.Contains(before.GetPending(), to) && !slices.Contains(before.GetDelivered(), to)
	if r.GetFailure() != nil {
		role = "failed_to"
		decision.Ports[from.port] = apitypes.OutcomeDiscarded
		decision.FailedTo = []string{to}
		if !sends && before.FailureAt(to) == nil {
			return false, given // the port gets the message without the error, so the failure would go unnoticed
		}
		f.recorder.countFailed()
	}
	f.recorder.log().Warn("sending message to the "+role+" port", "port", from.port, role, to, "reason", given.reason)
	if from.mayHaveArrived() {
		decision.Ports[from.port] = apitypes.OutcomeUnknown
	}
	f.recorder.recordDecision(Event{Kind: "routed", Port: to, Text: role + " of " + from.port}, decision)
	if from.mayHaveArrived() {
		r.MaybeSent = before.GetRequest() != nil
		if err := from.reportDuplicate(ctx, "an earlier attempt may have arrived; sending the message to "+role+" port "+to); err != nil {
			return false, err
		}
	}
	changes := []*pb.FateChange{{Change: &pb.FateChange_Redirect{Redirect: r}}}
	untried := sends && before.ProgressAt(to) == nil
	if untried {
		changes = append(changes, f.fate.progress(to, pb.Progress_UNSENT, ""))
	}
	f.fate.queueOutcome(from.port, decision.Ports[from.port], to)
	if err := f.fate.commit(ctx, changes...); err != nil {
		return false, fmt.Errorf("redirect: %w", err)
	}
	return sends, nil
}

func redirection(from, to string) *pb.FateChange {
	return &pb.FateChange{Change: &pb.FateChange_Redirect{Redirect: &pb.Redirect{From: from, To: to}}}
}

// followRename moves a send's progress to its port's new name.
func (f *fanOut) followRename(ctx context.Context, s *portSend, name string) error {
	if s.mayHaveArrived() {
		f.fate.markInDoubt()
	}
	rename := &pb.Redirect{From: s.port, To: name, Renamed: true}
	if err := f.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Redirect{Redirect: rename}}); err != nil {
		return fmt.Errorf("follow the renamed port: %w", err)
	}
	if !slices.Contains(f.fate.current().GetPending(), name) {
		return errEnded
	}
	f.recorder.recordDecision(Event{Kind: "routed", Port: name, Text: "new name of " + s.port}, tracking.Decision{Replaces: s.port, Renamed: true})
	return nil
}
