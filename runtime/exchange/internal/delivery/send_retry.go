package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// repeatRefused ends an attempt before its send, which could duplicate the message and is not due.
type repeatRefused struct{ next ports.Decision }

func (*repeatRefused) Error() string { return "the retry policy does not allow a repeat now" }

// sendWithRetries returns nil once the message has arrived, and a *suspension if the port has given up.
func (s *portSend) sendWithRetries(ctx context.Context) error {
	if err := s.stageAhead(ctx); err != nil {
		return err
	}
	send := items.Send{Message: s.recorder.id, Port: s.port}
	s.attempts = s.activity.takeAttempts(send)
	err := s.retry(ctx)
	s.leaveQueue()

	continuesLater := errors.Is(err, ports.ErrHalted) || errors.As(err, new(*editedItem))
	hasHistory := s.attempts.HasFailed() || s.attempts.Counted() > 0
	if continuesLater && hasHistory {
		s.activity.saveAttempts(send, s.attempts)
	}
	withdrawn := errors.Is(err, errReclaimed)
	if errors.Is(err, ports.ErrHalted) {
		err = cmp.Or(s.halt.err(), err)                // nil would mean arrival
		_, withdrawn = errors.AsType[*suspension](err) // by an operator
	}
	published := withdrawn && s.abort(ctx)
	switch {
	case err == nil, published:
		return s.reportArrival(ctx)
	case ctx.Err() != nil, errors.Is(err, errTooLarge), errors.Is(err, errContentRouted):
		return err
	}
	return cmp.Or(s.recordDoubt(ctx), err)
}

// retry makes attempts until one succeeds, the port gives up or the delivery is halted.
func (s *portSend) retry(ctx context.Context) error {
	if err := s.suspendRepeat(); err != nil {
		return err
	}
	for {
		port, err := s.awaitPort(ctx)
		if errors.Is(err, ports.ErrOutage) {
			return s.giveUp(ctx, fmt.Sprintf("unreachable for longer than backup_after (%v)", port.Policy().BackupAfter))
		}
		if err != nil {
			return err
		}
		if again, err := s.attempt(ctx, port); !again {
			return err
		}
	}
}

// attempt tries once, tells the port's breaker the result, and reports whether to try again.
func (s *portSend) attempt(ctx context.Context, port *ports.Port) (again bool, _ error) {
	defer port.Breaker.Cancel(s.attempts) // unless it is reported
	if s.isLimited() {
		slow := s.activity.reportIfSlow(s.ticket, port.Policy())
		defer slow.Stop()
	}
	early := s.stream != nil
	s.archiveOutput(ctx)
	err := s.try(ctx)
	err = cmp.Or(s.awaitContent(ctx), err)
	if err == nil {
		port.Breaker.Report(s.attempts, nil, time.Now())
		port.Succeeded()
		return false, nil
	}
	s.tried = true
	s.halt.waited.Store(true)
	var repeat *repeatRefused
	switch {
	case ctx.Err() != nil, errors.Is(err, errUnread), commit.Refused(err):
		return false, err
	case errors.As(err, &repeat):
		s.recorder.log().Info("message may have arrived; following the retry policy", "port", s.port, "again_in", repeat.next.Wait)
		return s.follow(ctx, repeat.next, err)
	case errors.As(err, new(*suspension)), errors.Is(err, errReclaimed):
		port.Breaker.Answered()
		return false, err
	case errors.Is(err, ports.ErrWithdrawn) && s.halt.err() == nil:
		return true, nil // the port was paused, so the message waits in its queue
	case errors.Is(err, ports.ErrWithdrawn):
		return false, ports.ErrHalted
	case s.isAnswer(port.Policy(), err):
		return false, s.takeAnswer(port, err)
	case early && ports.KindOf(err) != adapterpb.Error_PERMANENT:
		s.recorder.log().Info("send failed while the item was still being read", "port", s.port, "error", err)
		s.attempts.Excuse(err, time.Now()) // the source may be at fault
		return true, nil
	}
	return s.failed(ctx, port, err)
}

// failed reports a failed attempt to the breaker, which decides what follows.
func (s *portSend) failed(ctx context.Context, port *ports.Port, err error) (again bool, _ error) {
	port.Failed(err)
	before := s.attempts.Counted()
	next := port.Breaker.Report(s.attempts, err, time.Now())
	s.recorder.noteAttempt(s.port, before, err, next.Wait)
	return s.follow(ctx, next, err)
}

// follow gives up if the decision says so. Otherwise awaitPort waits for the next attempt.
func (s *portSend) follow(ctx context.Context, next ports.Decision, err error) (again bool, _ error) {
	switch {
	case next.Suspend != "":
		if ports.KindOf(err) != adapterpb.Error_PERMANENT {
			s.responses.unavailable.Store(true)
		} else {
			s.refusal = err
		}
		return false, s.giveUp(ctx, next.Suspend)
	case s.halt.err() != nil:
		return false, ports.ErrHalted
	}
	return true, nil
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
		if arrived = err == nil && reply.Arrival == adapterpb.Arrival_ARRIVAL_ARRIVED; arrived {
			s.foundBy(reply)
		}
		s.doubt.absent = err == nil && reply.Arrival == adapterpb.Arrival_ARRIVAL_ABSENT
	}
	given := &suspension{port: s.port, reason: fmt.Sprintf("send port %q: %s", s.port, reason)}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case arrived:
		// The response and the refusal belong to a later attempt.
		s.last.Response = nil
		s.refusal = nil
		return nil
	case s.mayHaveArrived() && policy.HasFallback() && s.doubt.suspends(policy):
		given.reason += "; the message may have arrived, but the adapter cannot confirm it, and in_doubt is suspend"
		given.code = reasons.InDoubt
		given.final = true
	}
	return given
}

// awaitPort blocks until the message's retry is due and its port takes it.
func (s *portSend) awaitPort(ctx context.Context) (*ports.Port, error) {
	for {
		port := s.ports.Get(s.port)
		if port == nil {
			return nil, &suspension{code: reasons.Changed, port: s.port, reason: fmt.Sprintf("send port %q is no longer deployed", s.port)}
		}
		granted, err := s.takeTurn(ctx, port)
		if errors.Is(err, ports.ErrRemoved) {
			continue
		}
		if granted || err != nil {
			return port, err
		}
		if err := s.wait(ctx); err != nil {
			return nil, err
		}
	}
}

// takeTurn reports whether an attempt may begin now.
func (s *portSend) takeTurn(ctx context.Context, port *ports.Port) (granted bool, err error) {
	if s.tried {
		s.leaveEarly(ctx)
	}
	if s.attempts.Due().After(time.Now()) {
		return false, nil
	}
	if noRoom := s.responses.checkRoom(s.port); noRoom != nil { // a failover would repeat the call
		return false, s.postpone(ctx, port, noRoom)
	}
	if turn := port.Breaker.Begin(s.attempts, time.Now()); turn.Wait > 0 || turn.Err != nil {
		if err := s.awaitContent(ctx); err != nil {
			return false, err
		}
		s.leaveEarly(ctx)
		s.halt.waited.Store(true)
		return false, turn.Err
	}
	switch {
	case s.isUnwanted(port):
		err = errReclaimed
	case s.hasOutdatedSteps(port.Policy()):
		err = errStepsChanged
	case !s.isLimited(), s.activity.scheduler.BeginSend(s.enlist()):
		return true, nil
	case s.activity.awaited:
		s.halt.waited.Store(true) // so that SenderLeft ends this wait
	}
	port.Breaker.Cancel(s.attempts)
	return false, err
}

// postpone delays the next attempt for a cause on this node, which costs the message no attempt.
func (s *portSend) postpone(ctx context.Context, port *ports.Port, cause error) error {
	if err := s.awaitContent(ctx); err != nil {
		return err
	}
	s.halt.waited.Store(true)
	port.Breaker.Postpone(s.attempts, cause, time.Now())
	return s.recordDoubt(ctx)
}

// isLimited reports whether an attempt counts against the location's share of the port. That of a streamed
// item does not, because its source may be the slow side.
func (s *portSend) isLimited() bool { return s.activity.limited && s.stream == nil }

// wait blocks in the port's queue.
func (s *portSend) wait(ctx context.Context) error {
	if s.tried {
		if err := s.recordDoubt(ctx); err != nil {
			return err
		}
	}
	if err := s.activity.wait(ctx, s.enlist(), s.halt); err != nil || s.afterWait == nil {
		return err
	}
	return s.afterWait(ctx, s)
}

// enlist returns the send's ticket. leaveQueue must follow.
func (s *portSend) enlist() *items.Ticket {
	if s.ticket == nil {
		s.ticket = s.activity.newTicket(s.port, s.attempts)
	}
	return s.ticket
}

func (s *portSend) leaveQueue() {
	if s.ticket != nil {
		s.activity.scheduler.EndSend(s.ticket)
		s.ticket = nil
	}
}
