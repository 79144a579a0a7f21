package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/control/counter"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// sendState is what a portSend is doing, or why it needs no attempt.
type sendState uint8

const (
	preparing      sendState = iota // the port's counters and steps have no result yet
	sendingMessage                  // m is that result
	sendingClaim                    // m is a claim for that result, which was too large
	storingContent                  // m is the content for another port's claim
	withdrawing                     // the send only takes back what was staged ahead; see Withdraw

	dropped         // by one of the port's steps
	answeredEarlier // an earlier delivery has stored the port's response as a reply or an item
	continuingChain // the port's result needs no further call
)

// portSend sends one message through one port. It belongs to one goroutine.
type portSend struct {
	recorder      *recorder
	fate          *itemFate
	halt          *halt
	ports         *Ports
	activity      *activity
	caller        *portCaller
	responses     *responses
	turn          *turn
	stayedInOrder bool

	port  string
	state sendState

	// m is what the port gets. The port's counters and steps have made it from original, in room.
	m, original *Message
	stream      *stream // nil if m is complete
	counters    []counter.Counter
	steps       ports.Pipeline
	room        *spool.Reservation
	output      sentOutput
	archived    *Message // the m that archiveOutput has seen

	// tracked means that the ledger records this send's progress, receipt and marker.
	tracked  bool
	progress pb.Progress_State
	// receipt identifies the staged message. It is empty if nothing is staged.
	receipt   string
	stagedAt  uint64 // the destination that issued the receipt
	marker    string
	markerUse markerUse
	stray     strayUpload
	// failedAhead is a permanent error from staging before the message's turn.
	failedAhead error

	attempts *ports.Attempts
	ticket   *items.Ticket // nil until the send needs its port's queue
	// afterWait, if not nil, returns an error if a wait for the port has made the send obsolete.
	afterWait func(context.Context, *portSend) error
	// tried means that an earlier attempt may have left something at the destination.
	tried bool
	doubt doubt
	// refusals may be ahead of recordedRefusals until the next progress is recorded; see sendDirectly.
	refusals, recordedRefusals uint32
	// lostAnswer is set if the send repeats a lookup; see respond_lookup.go.
	lostAnswer *lostAnswer

	// last is the answer that confirmed the arrival.
	last ports.Reply
	// foundEarlier means that last is about an earlier attempt. repeated means that the message was written
	// although the destination may have had it.
	foundEarlier, repeated bool
	// deployment has configured the latest write. It is 0 if that is not known.
	deployment uint64
	hashed     struct {
		response *adapterpb.Response
		body     *adapterpb.Part
	}
	// refusal is the destination's final negative answer, or nil.
	refusal error
}

// newSend resumes from the progress recorded in the item's fate. inDoubt applies if none is
// recorded.
func (f *fanOut) newSend(port string, m *Message, stream *stream, inDoubt bool) *portSend {
	fate := f.fate.current()
	p := fate.ProgressAt(port)
	s := &portSend{
		recorder: f.recorder, fate: f.fate, halt: f.halt, ports: f.ports, activity: f.activity, caller: f.caller, responses: f.responses,
		port: port, m: m, original: m, stream: stream, progress: p.GetState(), receipt: p.GetReceipt(), stagedAt: p.GetDestination(), tried: inDoubt,
		turn: f.turn, stayedInOrder: f.stayedInOrder, marker: p.GetMarker(),
	}
	if s.marker != "" && s.progress == pb.Progress_STAGED {
		s.markerUse = stagedWithMarker
	}
	s.refusals = p.GetRefusals()
	s.recordedRefusals = s.refusals
	s.tracked = slices.Contains(fate.GetPending(), port)
	if p != nil {
		inDoubt = s.progress != pb.Progress_UNSENT
	}
	s.doubt = doubt{open: inDoubt, inherited: inDoubt, permitted: s.progress == pb.Progress_RESUMED, repeat: f.repeatsOriginal(port)}
	s.doubt.lostID = inDoubt && s.receipt == "" && f.fate.hasLostID()
	if inDoubt {
		s.doubt.harm, s.doubt.rolledBack = f.restoreRisk(port)
	}
	if port := f.ports.Get(port); port != nil {
		s.deployment = deploymentOf(port.Policy(), fate)
	}
	s.tried = s.tried || inDoubt
	if s.tried && s.progress == pb.Progress_UNSENT {
		s.stray = inheritedStray
	}
	s.output.recorded = cmp.Or(p.GetOutput(), fate.GetOutput())
	s.output.lost = inDoubt && s.receipt == "" && p.GetOutput() == nil && f.fate.gap() != pb.FateDetails_NONE
	return s
}

// try performs one attempt. It publishes anything already staged, resolves the outcome of
// earlier attempts, and then stages and publishes, or sends in one step if the port cannot
// stage.
func (s *portSend) try(ctx context.Context) error {
	s.recorder.at(AtSending)
	s.last.Response = nil // it belongs to a failed attempt
	if err := s.failedAhead; err != nil {
		s.failedAhead = nil
		return err
	}
	if err := s.reportRepeat(ctx); err != nil {
		return err
	}
	if arrived, err := s.leaveFormerDestination(ctx); arrived || err != nil {
		return err
	}
	if s.receipt != "" {
		if err := s.publish(ctx); !errors.Is(err, errStagedLost) {
			return err
		}
	}
	if arrived, err := s.resolveDoubt(ctx); arrived || err != nil {
		return err
	}
	if s.tracked && !s.fate.skipsLedger() {
		can := s.ports.Caller.Capabilities(ctx, s.port)
		if !can.Running {
			return ports.NotRunning("send port %s is not running", s.port)
		}
		if can.Stages {
			if err := s.stage(ctx); err != nil {
				return err
			}
			if s.halt.reclaimed.Load() {
				return errReclaimed
			}
			return s.publish(ctx)
		}
	}
	return s.sendDirectly(ctx)
}

// sendDirectly sends in one step. Until the answer is committed, the message is in doubt.
func (s *portSend) sendDirectly(ctx context.Context) (err error) {
	if err := s.recordAttempt(ctx, pb.Progress_NONE, ""); err != nil {
		return err
	}
	s.last, err = s.write(ctx, ports.OpSend, nil)
	switch {
	case err == nil:
		s.recorder.at(AtSent)
	case mayHaveTakenEffect(err):
		s.doubt.raise()
	case ports.ToWire(err).GetRefused() && s.tracked && !s.doubt.open:
		// The adapter may derive a new identity from the count, so doubt freezes it.
		s.refusals++
	}
	return err
}

// write passes the message to the port. It returns errTooLarge if the message is too large and
// the port has a claim check.
func (s *portSend) write(ctx context.Context, op ports.Op, staging *adapterpb.Staging) (ports.Reply, error) {
	policy := s.ports.Policy(s.port)
	check := policy.ClaimCheck
	if s.state == sendingClaim {
		check = nil
	}
	if check != nil && s.needsClaim(check) {
		return ports.Reply{}, errTooLarge
	}
	s.deployment = policy.Deployment
	s.repeated = s.doubt.redelivered || s.doubt.repeat
	r := s.request(op, staging)
	reply, err := s.caller.call(ctx, r)
	if r.WantsResponse {
		s.responses.hold(s.port, r.ResponseRoom, reply.Response)
	}
	if refusal, tooLarge := errors.AsType[*ports.SizeError](err); tooLarge && check != nil {
		s.recorder.log().Info("message is too large for the port; using the claim check", "port", s.port, "through", check.Port, "error", err)
		if port := s.ports.Get(s.port); port != nil {
			port.Largest.Store(max(refusal.Largest, 0))
		}
		return ports.Reply{}, errTooLarge
	}
	return reply, err
}

func (s *portSend) request(op ports.Op, staging *adapterpb.Staging) ports.Request {
	r := ports.Request{Op: op, Port: s.port, Message: s.outgoing(), Withdraw: s.halt.closed, WantsResponse: s.responses.wantsResponse(s.port)}
	r.Through = s.ports.Get(s.port)
	if staging != nil {
		r.Message = ports.ShallowCopy(r.Message)
		r.Message.Staging = staging
	}
	if s.stream != nil {
		r.Growth = s.stream.growth
	}
	if r.WantsResponse {
		r.SenderWaits = s.responses.senderWaits(s.port)
		r.ResponseRoom = s.responses.spool.Scratch()
		r.Message = ports.ShallowCopy(r.Message)
		r.Message.Lookup = s.ports.Policy(s.port).ResponseSteps != nil
	}
	return r
}

// outgoing returns the message, flagged with what the port needs to know about earlier attempts.
func (s *portSend) outgoing() *Message {
	if !s.tried && !s.doubt.repeat && s.refusals == 0 {
		return s.m
	}
	m := proto.CloneOf(s.m) // other ports share the original
	m.Attempted = s.tried
	m.Refusals = s.refusals
	m.Redelivered = s.doubt.redelivered || s.doubt.repeat
	if m.Redelivered {
		m.Context["fairlead.redelivered"] = "true"
	}
	return m
}

// record commits the progress, unless the ledger has it already or does not track this send.
func (s *portSend) record(ctx context.Context, state pb.Progress_State, receipt string) error {
	return s.recordOutput(ctx, state, receipt, s.output.recorded)
}

// recordAttempt is record for an attempt that lets the current content arrive.
func (s *portSend) recordAttempt(ctx context.Context, state pb.Progress_State, receipt string) error {
	if owner := s.output.trackedBy; owner != nil {
		if err := owner.recordOutput(ctx, owner.progress, owner.receipt, s.output.current); err != nil {
			return err
		}
	}
	return s.recordOutput(ctx, state, receipt, s.output.current)
}

func (s *portSend) recordOutput(ctx context.Context, state pb.Progress_State, receipt string, output *pb.Output) error {
	marker := s.marker
	stagedAlone := receipt != "" && s.markerUse != stagedWithMarker
	if marker != "" && stagedAlone { // it must not count as evidence for this receipt
		s.caller.leaveMarker(ctx, s.port, marker, s.receipt)
		marker = ""
	}
	sameStaging := receipt == s.receipt && marker == s.marker
	sameState := state == s.progress && s.refusals == s.recordedRefusals
	unchanged := sameState && sameStaging && sameOutput(output, s.output.recorded)
	if s.tracked && !unchanged {
		change := s.fate.progress(s.port, state, receipt)
		change.GetProgress().Output = output
		change.GetProgress().Marker = marker
		change.GetProgress().Refusals = s.refusals
		change.GetProgress().Early = s.state == withdrawing || s.turn.isAhead()
		if receipt != "" {
			change.GetProgress().Destination = s.stagedAt
		}
		if err := s.fate.commit(ctx, change); err != nil {
			return fmt.Errorf("record progress: %w", err)
		}
	}
	s.progress = state
	s.recordedRefusals = s.refusals
	s.receipt = receipt
	s.marker = marker
	s.output.recorded = output
	return nil
}

// foundBy notes the reply that shows that an earlier attempt has arrived.
func (s *portSend) foundBy(reply ports.Reply) {
	s.last = reply
	s.foundEarlier = true
}

// reportArrival records the proof of a send that has ended well, and reports an inferred delivery or an
// overwritten file.
func (s *portSend) reportArrival(ctx context.Context) error {
	if s.refusal == nil {
		s.archiveResponse(ctx)
		s.recordArrival()
	}
	if s.last.Inferred {
		text := "delivery inferred from the marker: the message was published, and a consumer has already taken it"
		if err := s.fate.report(ctx, "delivery-inferred", s.port, text); err != nil {
			return err
		}
	}
	if s.last.Replaced != "" {
		return s.fate.report(ctx, "file-replaced", s.port, "a message was overwritten before a consumer took it: "+s.last.Replaced)
	}
	return nil
}
