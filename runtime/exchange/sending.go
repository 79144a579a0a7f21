package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// sendToPort sends the message through one port and commits that it has arrived. If the port
// gives up, its backup port takes the port's place.
func (d *delivery) sendToPort(ctx context.Context, port string, m *Message) error {
	for inDoubt := d.inDoubt; ; {
		err := d.sendThrough(ctx, port, m, inDoubt)
		if err == nil {
			return d.commitDelivered(ctx, port)
		}
		var s *suspension
		if !errors.As(err, &s) || s.final {
			return err
		}
		backup := d.r.e.sendPorts.policy(port).Backup
		if backup == "" {
			return err
		}
		d.log().Warn("message goes to the backup port", "port", port, "backup", backup, "reason", s.reason)
		d.addEvent(Event{Kind: "routed", Port: backup, Text: "backup of " + port})
		sends, err := d.redirect(ctx, port, backup)
		if err != nil || !sends {
			return err
		}
		port, inDoubt = backup, false // the backup has never been sent this message
	}
}

// redirect commits that the backup port replaces the port. sends is false if the backup already
// has the message, or is being sent it because it is one of the message's own ports.
func (d *delivery) redirect(ctx context.Context, port, backup string) (sends bool, err error) {
	d.redirects.Lock()
	defer d.redirects.Unlock()
	before := d.currentFate()
	err = d.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Redirect{Redirect: &pb.Redirect{From: port, To: backup}}})
	if err != nil {
		return false, fmt.Errorf("redirect: %w", err)
	}
	return !slices.Contains(before.GetPending(), backup) && !slices.Contains(before.GetDelivered(), backup), nil
}

// sendWithRetries sends through one port according to the port's policy, and returns nil when the
// message has arrived. If an earlier attempt may have arrived, the port is probed first.
func (d *delivery) sendWithRetries(ctx context.Context, port string, m *Message, inDoubt bool) error {
	state, policy := d.r.e.sendPorts.get(port), d.r.e.sendPorts.policy(port)
	if state == nil {
		return &suspension{port: port, reason: fmt.Sprintf("send port %q is not deployed any more", port)}
	}
	if arrived, mayHaveArrived := d.streamingResult(ctx, port, policy); arrived {
		state.succeeded()
		d.addEvent(Event{Kind: "sent", Port: port, Attempt: 1})
		return nil
	} else if mayHaveArrived {
		inDoubt = true
	}
	for failed, tried := 0, false; ; {
		err := d.attempt(ctx, state, port, policy, m, tried, inDoubt)
		if err == nil {
			state.succeeded()
			d.addEvent(Event{Kind: "sent", Port: port, Attempt: failed + 1})
			return nil
		}
		if s := (*suspension)(nil); ctx.Err() != nil || errors.Is(err, errDraining) || errors.As(err, &s) {
			return err
		}
		state.failed(err)
		tried = true
		next := policy.afterFailure(err, errors.Is(err, ErrInterrupted), failed)
		d.noteAttempt(port, failed, err, next)
		inDoubt = inDoubt || next.mayHaveArrived
		if next.suspend != "" {
			return d.giveUp(ctx, port, policy, m, inDoubt, next.suspend)
		}
		if next.counted {
			failed++
		}
		if next.wait > 0 && !d.pause(ctx, state, next.wait) {
			return errDraining
		}
	}
}

// noteAttempt logs a failed attempt, and adds it to the history and to the status.
func (d *delivery) noteAttempt(port string, failed int, err error, next retryDecision) {
	d.log().Warn("send failed", "port", port, "error", err, "again_in", next.wait, "retries", failed)
	d.addEvent(Event{Kind: "failed", Port: port, Attempt: failed + 1, Text: err.Error()})
	d.r.noteUndelivered(d, "port "+port+" did not accept the message: "+err.Error())
	d.mu.Lock()
	defer d.mu.Unlock()
	d.attempts = append(d.attempts, &pb.Attempt{AtMs: time.Now().UnixMilli(), Port: port, Error: err.Error()})
	if extra := len(d.attempts) - maxKeptAttempts; extra > 0 {
		d.attempts = d.attempts[extra:]
	}
}

// pause waits for the next attempt, while other items may take this delivery's place. It
// returns false if the delivery must end.
func (d *delivery) pause(ctx context.Context, state *sendPort, wait time.Duration) bool {
	state.retrying.Add(1)
	defer state.retrying.Add(-1)
	d.r.countRetrying(1)
	defer d.r.countRetrying(-1)
	return d.r.sleep(ctx, wait)
}

// giveUp ends the attempts at one port. If the message is in doubt and the port has a backup,
// the port is probed once more: otherwise the message could arrive at both.
func (d *delivery) giveUp(ctx context.Context, port string, policy PortPolicy, m *Message, inDoubt bool, reason string) error {
	s := &suspension{port: port, reason: fmt.Sprintf("send port %q: %s", port, reason)}
	if !inDoubt || policy.Backup == "" {
		return s
	}
	arrival, err := d.r.e.cfg.Deliverer.Probe(ctx, d.r.e.cfg.Tenure, port, m)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil && arrival == adapterpb.Arrival_ARRIVAL_ARRIVED:
		d.addEvent(Event{Kind: "sent", Port: port, Text: "an attempt that seemed to fail has arrived"})
		return nil
	case d.suspendsInDoubt(port, policy) && (err != nil || arrival != adapterpb.Arrival_ARRIVAL_ABSENT):
		s.reason += "; the message may have arrived, the adapter cannot tell, and in_doubt is suspend"
		s.final = true
	}
	return s
}

// attempt sends once, as soon as the port's breaker allows it. If an earlier attempt may have
// arrived, the port is probed first. tried means that this delivery has tried the port before.
func (d *delivery) attempt(ctx context.Context, state *sendPort, port string, policy PortPolicy, m *Message, tried, inDoubt bool) error {
	if err := state.breaker.wait(ctx, d.r.draining); err != nil {
		return err
	}
	if tried {
		m = proto.CloneOf(m) // other ports share the original
		m.Attempted = true
	}
	err := d.sendOnce(ctx, port, policy, m, inDoubt)
	if s := (*suspension)(nil); errors.As(err, &s) {
		state.breaker.report(nil, time.Now()) // the port has answered
	} else {
		state.breaker.report(err, time.Now())
	}
	return err
}

func (d *delivery) sendOnce(ctx context.Context, port string, policy PortPolicy, m *Message, inDoubt bool) error {
	d.at(StepSending)
	if !inDoubt {
		err := d.deliver(ctx, port, policy, m)
		d.resend.noteSend(port, policy, err)
		if err == nil {
			d.at(StepSent)
		}
		return err
	}
	arrival, err := d.r.e.cfg.Deliverer.Probe(ctx, d.r.e.cfg.Tenure, port, m)
	if err != nil {
		// The send did not take place, so no retry is counted: wait until the port can be probed.
		return Unreachable("probe: %v", err)
	}
	d.log().Info("message in doubt", "port", port, "probe", arrival)
	d.tellAnswer(port, arrival, policy)
	switch {
	case arrival == adapterpb.Arrival_ARRIVAL_ARRIVED:
		return nil
	case arrival != adapterpb.Arrival_ARRIVAL_ABSENT && d.suspendsInDoubt(port, policy):
		reason := fmt.Sprintf("send port %q: the message may have arrived, the adapter cannot tell, and in_doubt is suspend", port)
		return &suspension{port: port, reason: reason, final: true}
	}
	again := proto.CloneOf(m)
	again.Attempted = true
	again.Redelivered = arrival != adapterpb.Arrival_ARRIVAL_ABSENT
	if again.Redelivered {
		again.Context["fairlead.redelivered"] = "true"
	}
	err = d.deliver(ctx, port, policy, again)
	d.resend.noteSend(port, policy, err)
	return err
}

func (d *delivery) commitDelivered(ctx context.Context, port string) error {
	if err := d.commit(ctx, d.r.e.deliveredTo(port)); err != nil {
		return fmt.Errorf("delivered: %w", err)
	}
	return nil
}
