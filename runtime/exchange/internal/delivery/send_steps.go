package delivery

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// errStepsChanged ends a send whose port got other steps while the message waited. Sending the old
// result could, for example, use a revoked key or no encryption at all.
var errStepsChanged = errors.New("the port's steps have changed")

// process replaces s.m with the result of the port's counters and steps, and waits while they cannot run.
// There is something to send only if it leaves the state sendingMessage. The caller must free s.room.
func (s *portSend) process(ctx context.Context, runner *stepRunner, source *Message) error {
	defer s.leaveQueue()
	for {
		finished, err := s.number(ctx)
		if !finished && err == nil {
			err = s.runSteps(ctx, runner, source)
		}
		if !errors.As(err, new(stepsUnavailable)) {
			return err
		}
		if err := s.waitForSteps(ctx, err); err != nil {
			return s.stepsFailed(ctx, cmp.Or(s.halt.err(), err))
		}
	}
}

// runSteps runs the steps that the port has now, if any.
func (s *portSend) runSteps(ctx context.Context, runner *stepRunner, source *Message) error {
	s.steps = s.ports.Policy(s.port).Steps
	if s.steps == nil {
		s.output.track(source, s.m)
		s.state = sendingMessage
		return nil
	}
	if s.stream != nil {
		return errStepsChanged
	}
	result, room, err := runner.try(ctx, s.steps, s.m, pipeline.Options{RefuseSplit: true})
	s.room = room
	only := pipeline.Outcome{Message: s.m}
	if errors.As(err, new(stepsUnavailable)) {
		return err
	}
	if err == nil {
		s.recorder.recordCounts(s.port, result)
		if only, err = result.Only(); err != nil {
			return err
		}
	}
	s.recorder.recordProcessed(s.port, s.m, only.Message)
	s.m = only.Message
	s.activity.addWeight(ports.SizeOf(s.m))
	s.output.track(source, s.m)
	switch {
	case err != nil:
		s.recorder.recordFailure(s.port, s.m, err)
		return s.stepsFailed(ctx, err)
	case only.Dropped == "":
		s.state = sendingMessage
	case s.abort(ctx):
		return s.reportArrival(ctx)
	default:
		s.state = dropped
		result := apitypes.OutcomeFilteredOut
		if s.mayHaveArrived() { // under earlier steps
			result = apitypes.OutcomeUnknown
		}
		s.fate.queueOutcome(s.port, result, "")
		s.recorder.recordPortOutcome("dropped", s.port, result, only.Dropped)
	}
	return nil
}

// hasOutdatedSteps reports whether the message must be processed again before its next attempt.
func (s *portSend) hasOutdatedSteps(policy *ports.Policy) bool {
	if s.state == storingContent || s.receipt != "" {
		return false
	}
	return s.steps != policy.Steps || !slices.Equal(s.counters, policy.Counters)
}

// waitForSteps blocks in the port's queue until it is time to try the counters and steps again.
func (s *portSend) waitForSteps(ctx context.Context, cause error) error {
	s.recorder.noteUndelivered(reasons.Reason{Code: reasons.Port, Subject: s.port, Text: "waiting for send port " + s.port + ": " + cause.Error()})
	if s.ticket == nil {
		s.attempts = &ports.Attempts{}
		s.enlist().ForSteps = true
	}
	if port := s.ports.Get(s.port); port != nil {
		port.Breaker.Postpone(s.attempts, cause, time.Now())
	}
	return s.activity.wait(ctx, s.ticket, s.halt)
}

// stepsFailed ends a send whose steps have no result. It returns nil if an earlier attempt turns
// out to have arrived.
func (s *portSend) stepsFailed(ctx context.Context, err error) error {
	if failure, ok := errors.AsType[*pipeline.Failure](err); ok {
		s.recorder.noteAttempt(s.port, 0, failure, 0)
		err = s.giveUp(ctx, failure.Error())
		if err == nil {
			return s.reportArrival(ctx)
		}
		if given, ok := errors.AsType[*suspension](err); ok {
			given.step = failure
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return cmp.Or(s.recordDoubt(ctx), err)
}

// sentOutput tracks which content a port may have. Steps such as encryption produce other bytes in
// every run, so the content's size and checksum are committed before it can arrive, and probes look
// for those. Both outputs are nil if the port only ever got the source's own content.
type sentOutput struct {
	// current describes the message of this send, and recorded that of the latest attempt.
	current, recorded *pb.Output
	// lost means that a restore may have lost the record, so current is the best guess.
	lost bool
	// trackedBy is the send that records the output for a send of claim content.
	trackedBy *portSend
}

// track sets the message of this send. source is the item's own content.
func (o *sentOutput) track(source, m *Message) {
	if o.recorded == nil && source == m {
		return
	}
	current := outputOf(m)
	if o.recorded == nil {
		if sameOutput(current, outputOf(source)) {
			return
		}
		o.recorded = outputOf(source)
	}
	o.current = current
}

// asRecorded returns m as the latest attempt sent it. If that had other content, the result has
// only its size and checksum.
func (o *sentOutput) asRecorded(m *Message) *Message {
	if o.lost || sameOutput(o.current, o.recorded) {
		return m
	}
	earlier := ports.WithoutContent(m)
	earlier.Context = maps.Clone(m.GetContext())
	body := earlier.GetParts()[0]
	body.Size = o.recorded.GetSize()
	body.Sha256 = o.recorded.GetSha256()
	delete(earlier.Context, itemcontext.Filename)
	if o.recorded.GetFilename() != "" {
		earlier.Context[itemcontext.Filename] = o.recorded.GetFilename()
		body.Name = o.recorded.GetFilename()
	}
	return earlier
}

func outputOf(m *Message) *pb.Output {
	body := m.GetParts()[0]
	return &pb.Output{Filename: m.GetContext()[itemcontext.Filename], Size: body.GetSize(), Sha256: body.GetSha256()}
}

func sameOutput(a, b *pb.Output) bool {
	return a.GetFilename() == b.GetFilename() && a.GetSize() == b.GetSize() && bytes.Equal(a.GetSha256(), b.GetSha256())
}

// number adds the numbers of the port's counters to the properties of s.m. It fails and waits like
// a step. finished means that there is nothing left to send.
func (s *portSend) number(ctx context.Context) (finished bool, _ error) {
	s.counters = s.ports.Policy(s.port).Counters
	if len(s.counters) == 0 {
		return false, nil
	}
	if s.stream != nil {
		return false, errStepsChanged
	}
	// A message that is ahead of its turn may be overtaken or withdrawn.
	if err := s.turn.await(ctx); err != nil {
		return false, err
	}
	wanted, err := s.wantedNumbers()
	if s.receipt != "" && s.isRenumbered(wanted) { // the staged content has the old number
		if s.abort(ctx) {
			return true, s.reportArrival(ctx)
		}
		err = s.recordDoubt(ctx)
	}
	if err == nil {
		err = s.drawMissing(ctx, wanted)
	}
	if errors.As(err, new(stepsUnavailable)) {
		s.halt.waited.Store(true)
		return false, err
	}
	if err != nil {
		return true, s.stepsFailed(ctx, err)
	}
	numbered := ports.ShallowCopy(s.m) // other ports share the original
	numbered.Context = maps.Clone(s.m.GetContext())
	for i, c := range s.counters {
		numbered.Context[c.Property()] = c.Format(ledger.FindNumber(s.fate.current(), wanted[i]).GetValue())
	}
	s.recorder.recordProcessed(s.port, s.m, numbered)
	s.m = numbered
	return false, nil
}

// wantedNumbers returns the message's sequence in each of the port's counters.
func (s *portSend) wantedNumbers() (wanted []*pb.Number, _ error) {
	for _, c := range s.counters {
		key, err := c.KeyOf(s.m)
		if err != nil {
			return nil, pipeline.CounterFailure(c.Name, err)
		}
		wanted = append(wanted, &pb.Number{Port: s.port, Counter: c.Name, Key: key})
	}
	return wanted, nil
}

// isRenumbered reports whether the port's counters or their keys have changed since it numbered the message.
func (s *portSend) isRenumbered(wanted []*pb.Number) bool {
	fate := s.fate.current()
	numbered := slices.ContainsFunc(fate.GetNumbers(), func(n *pb.Number) bool { return n.Port == s.port })
	return numbered && len(ledger.MissingNumbers(fate, wanted)) > 0
}

// drawMissing returns nil once the message's fate has all wanted numbers.
func (s *portSend) drawMissing(ctx context.Context, wanted []*pb.Number) error {
	missing := ledger.MissingNumbers(s.fate.current(), wanted)
	mayBeLost := s.fate.gap() != pb.FateDetails_NONE
	inDoubt := s.doubt.open && !s.doubt.permitted
	var problem string
	switch {
	case len(missing) == 0:
		return nil
	case s.fate.skipsLedger(): // suspending it records the fate
		problem = "the port has counters, but the message was picked up with delivery: at-least-once; resume it"
	case inDoubt && (mayBeLost || s.isRenumbered(wanted)): // a probe would look for the wrong number
		problem = "the message may have been sent with another number before a restore, a recovery or a change of its counters; " +
			"check the destination, then discard the message, or resume it to send it with a new number"
	default:
		return s.fate.draw(ctx, missing)
	}
	return &suspension{port: s.port, reason: fmt.Sprintf("send port %q: %s", s.port, problem), final: true}
}

// draw has the ledger choose numbers, and copies them from the replica to this owner's fate.
func (f *itemFate) draw(ctx context.Context, wanted []*pb.Number) error {
	switch err := f.store.CheckDraw(wanted); {
	case errors.Is(err, ledger.ErrExhausted): // waiting would block the messages of other keys
		return &suspension{reason: err.Error() + "; see `fairlead status`, then resume the message", final: true}
	case err != nil:
		return stepsUnavailable{err}
	}
	draw := &pb.Draw{MessageId: f.current().GetMessageId(), Numbers: wanted}
	if _, err := f.commitDraws(ctx, []*pb.Draw{draw}); err != nil {
		return fmt.Errorf("number the message: %w", err)
	}
	if missing := ledger.MissingNumbers(f.current(), wanted); len(missing) > 0 {
		return stepsUnavailable{fmt.Errorf("counter %s has no number available", missing[0].Counter)}
	}
	return nil
}

// numbersByMessage has newly drawn numbers, by message ID.
type numbersByMessage = map[string][]*pb.Number

// commitDraws commits changes, and then draws for the message or for its parts and results.
func (f *itemFate) commitDraws(ctx context.Context, draws []*pb.Draw, changes ...*pb.FateChange) (drawn numbersByMessage, err error) {
	if f.slot == nil {
		for _, draw := range draws {
			changes = append(changes, &pb.FateChange{Change: &pb.FateChange_Draw{Draw: draw}})
		}
	}
	if len(changes) > 0 {
		if err := f.commit(ctx, changes...); err != nil || len(draws) == 0 {
			return nil, err
		}
	}
	if f.slot == nil {
		drawn = ledger.Drawn(f.store.Replica(f.store.Record, f.recorder.key()), draws)
	} else {
		// A commit for another port would overwrite the fate with one that lacks the numbers.
		f.committing.Lock()
		defer f.committing.Unlock()
		if drawn, err = f.slot.draw(ctx, draws); err != nil {
			return nil, err
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.committed = ledger.WithDrawn(f.committed, drawn)
	f.shareLocked()
	return drawn, nil
}
