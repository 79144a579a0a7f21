package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/control/counter"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// portSend sends one message through one port, with retries. See try for the steps of an attempt.
type portSend struct {
	journal       *journal
	fate          *itemFate
	halt          *halt
	ports         *Ports
	activity      *activity
	caller        *portCaller
	responses     *responses
	turn          *turn
	stayedInOrder bool

	port   string
	m      *Message
	stream *stream // nil if m is complete
	// original is m as it was before the port's steps.
	original *Message

	// tracked means that the ledger records this send's progress, and state is the recorded value.
	tracked bool
	state   pb.Progress_State
	// receipt identifies the staged message. It is empty if nothing is staged.
	receipt  string
	stagedAt uint64 // the destination that issued the receipt
	doubt    doubt
	// marker is the batch marker that the ledger has for this send. marked means that the message was
	// staged with it, and left that it never will be.
	marker       string
	marked, left bool
	// unrecorded means that an interrupted attempt may have staged something without a receipt.
	unrecorded bool
	// stages means that this send has asked the port to stage the message.
	stages bool
	// withdrawing means that the send only takes back what was staged ahead; see Withdraw.
	withdrawing bool
	// failedAhead is a permanent error from staging before the message's turn.
	failedAhead error
	// tried means that an earlier attempt may have left something at the destination.
	tried    bool
	attempts *ports.Attempts
	// ticket is set while the port's queue knows the send. queued means that the send has waited there.
	ticket *items.Ticket
	queued bool
	// attempting is the port during an attempt, and slow the timer of reportIfSlow.
	attempting *ports.Port
	slow       *time.Timer
	// inRun means that the send leaves its call to its run. call is set until the send has its result.
	inRun bool
	call  *portCall
	// room has the output of the port's steps.
	room *spool.Reservation
	// claiming is set if the port has a claim check. holdsContent means that it stores other ports' content.
	claiming     *claiming
	holdsContent bool
	// claim means that m is a claim rather than the content itself.
	claim bool
	// last is the answer that confirmed the arrival.
	last ports.Reply
	// counters are the port's counters that have numbered m.
	counters []counter.Counter

	// steps are the port's steps that have produced m, if processed is set. dropped means that one
	// of them has dropped the message.
	steps              ports.Pipeline
	processed, dropped bool
	output             sentOutput
	// responded means that an earlier delivery has stored the port's response.
	responded bool
	// chained means that the stored response will answer the sender; see chains.go.
	chained bool
	// refusal is the destination's final negative answer, or nil.
	refusal error
}

func (s *portSend) sendWithRetries(ctx context.Context) error {
	if err := s.stageAhead(ctx); err != nil {
		return err
	}
	err := s.retry(ctx)
	if isWaiting(err) {
		return err
	}
	withdrawn := errors.Is(err, errReclaimed)
	if errors.Is(err, ports.ErrHalted) {
		err = cmp.Or(s.halt.err(), ctx.Err(), err)     // a canceled wait has no halt, and nil would mean arrival
		_, withdrawn = errors.AsType[*suspension](err) // by an operator
	}
	published := withdrawn && s.abort(ctx)
	if err == nil || published {
		return s.reportArrival(ctx)
	}
	if ctx.Err() != nil || errors.Is(err, errTooLarge) {
		return err
	}
	return cmp.Or(s.recordDoubt(ctx), err)
}

// try performs one attempt. It publishes anything already staged, resolves the outcome of
// earlier attempts, and then stages and publishes, or sends in one step if the port cannot
// stage.
func (s *portSend) try(ctx context.Context) error {
	if s.call != nil {
		return s.sendDirectly(ctx)
	}
	s.journal.at(AtSending)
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
			return ports.Unreachable("send port %s is not running", s.port)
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
		s.journal.at(AtSent)
	case errors.Is(err, errInRun):
	case mayHaveTakenEffect(err):
		s.doubt.raise()
	}
	return err
}

// write passes the message to the port. It returns errTooLarge if the message is too large and
// the port has a claim check.
func (s *portSend) write(ctx context.Context, op ports.Op, staging *adapterpb.Staging) (ports.Reply, error) {
	check := s.ports.Policy(s.port).ClaimCheck
	if s.claim {
		check = nil
	}
	if s.call == nil {
		if check != nil && s.needsClaim(check) {
			return ports.Reply{}, errTooLarge
		}
		s.call = s.caller.begin(s.request(op, staging))
		if s.inRun && op == ports.OpSend {
			return ports.Reply{}, errInRun
		}
		s.ports.callAlone(ctx, s.call)
	}
	r := &s.call.request
	reply, err := s.caller.end(s.call)
	s.call = nil
	if r.WantsResponse {
		s.responses.hold(s.port, r.ResponseRoom, reply.Response)
	}
	if refusal, tooLarge := errors.AsType[*ports.SizeError](err); tooLarge && check != nil {
		s.journal.log().Info("message is too large for the port; using the claim check", "port", s.port, "through", check.Port, "error", err)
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
	if !s.tried && !s.doubt.repeat {
		return s.m
	}
	m := proto.CloneOf(s.m) // other ports share the original
	m.Attempted = s.tried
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
		if err := owner.recordOutput(ctx, owner.state, owner.receipt, s.output.current); err != nil {
			return err
		}
	}
	return s.recordOutput(ctx, state, receipt, s.output.current)
}

func (s *portSend) recordOutput(ctx context.Context, state pb.Progress_State, receipt string, output *pb.Output) error {
	marker := s.marker
	stagedAlone := receipt != "" && !s.marked
	if marker != "" && stagedAlone { // it must not count as evidence for this receipt
		s.caller.leaveMarker(ctx, s.port, marker, s.receipt)
		marker = ""
	}
	sameStaging := receipt == s.receipt && marker == s.marker
	unchanged := state == s.state && sameStaging && sameOutput(output, s.output.recorded)
	if s.tracked && !unchanged {
		change := s.fate.progress(s.port, state, receipt)
		change.GetProgress().Output = output
		change.GetProgress().Marker = marker
		change.GetProgress().Early = s.withdrawing || s.turn.isAhead()
		if receipt != "" {
			change.GetProgress().Destination = s.stagedAt
		}
		if err := s.fate.commit(ctx, change); err != nil {
			return fmt.Errorf("record progress: %w", err)
		}
	}
	s.state = state
	s.receipt = receipt
	s.marker = marker
	s.output.recorded = output
	return nil
}

// reportArrival reports an inferred delivery or an overwritten file.
func (s *portSend) reportArrival(ctx context.Context) error {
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

// giveUp ends the attempts at this port. It returns nil if an attempt turns out to have arrived.
// A message in doubt is probed one last time before it goes to the backup port; otherwise it
// could arrive at both.
func (s *portSend) giveUp(ctx context.Context, reason string) error {
	policy := s.ports.Policy(s.port)
	arrived := s.abort(ctx)
	unresolved := !arrived && s.doubt.open
	needsProbe := unresolved && s.receipt == ""
	if needsProbe && policy.HasFallback() {
		reply, err := s.caller.call(ctx, ports.Request{Op: ports.OpProbe, Port: s.port, Message: s.output.asRecorded(s.m)})
		arrived = err == nil && reply.Arrival == adapterpb.Arrival_ARRIVAL_ARRIVED
		s.doubt.absent = err == nil && reply.Arrival == adapterpb.Arrival_ARRIVAL_ABSENT
	}
	given := &suspension{reason: fmt.Sprintf("send port %q: %s", s.port, reason)}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case arrived:
		// The response and the refusal belong to a later attempt.
		s.last.Response = nil
		s.refusal = nil
		s.journal.addEvent(Event{Kind: "sent", Port: s.port, Written: s.last.Written, Text: "an attempt that appeared to fail did arrive"})
		return nil
	case s.mayHaveArrived() && policy.HasFallback() && s.doubt.suspends(policy):
		given.reason += "; the message may have arrived, but the adapter cannot confirm it, and in_doubt is suspend"
		given.final = true
	}
	return given
}

// reportDuplicate reports a possible duplicate. It must be called before the send, so that a
// crash cannot leave a duplicate unreported.
func (s *portSend) reportDuplicate(ctx context.Context, text string) error {
	if state := s.ports.Get(s.port); state != nil {
		state.PossibleDuplicates.Add(1)
	}
	return s.fate.report(ctx, "possible-duplicate", s.port, text)
}
