package delivery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// doubt is what a portSend knows about earlier attempts whose outcome is unknown.
type doubt struct {
	// open means that such an attempt may have arrived. inherited means that an earlier delivery
	// made the attempt.
	open, inherited bool
	// absent means that the last probe has ruled out a duplicate.
	absent bool
	// permitted means that an operator resumed the message, so it may be resent regardless of
	// in_doubt. The permission lasts until another attempt ends in doubt.
	permitted bool
	// harmless means that no consumer can have seen an earlier attempt.
	harmless bool
	// lostID means that the attempt had another message ID; see send_gap.go.
	lostID bool
	// harm and rolledBack are the port's RestoreRisk, if the doubt comes from a restore.
	harm       string
	rolledBack bool
	// reported means that the possible duplicate has been reported.
	reported bool
	// redelivered means that the message is being resent although it may have arrived.
	redelivered bool
	// repeat means that the port may have the message from an earlier delivery by its broker, which no
	// probe can find. repeatReported means that this has been reported.
	repeat, repeatReported bool
}

// raise records another attempt with an unknown outcome.
func (d *doubt) raise() {
	d.open = true
	d.absent = false
	d.permitted = false
	d.reported = false
}

// suspends reports whether to suspend the message when the port cannot determine whether it
// arrived.
func (d *doubt) suspends(policy ports.Policy) bool {
	return (policy.SuspendInDoubt || d.harm != "") && !d.permitted
}

func (s *portSend) mayHaveArrived() bool { return s.doubt.open && !s.doubt.absent }

// mayHaveTakenEffect reports whether a call that failed with err may still have had an effect.
func mayHaveTakenEffect(err error) bool {
	notSent := ports.ToWire(err).GetNotSent() || errors.Is(err, errTooLarge)
	return ports.KindOf(err) == adapterpb.Error_RETRYABLE && !notSent
}

// resolveDoubt probes the port if an earlier attempt may have arrived. If the probe is
// inconclusive, in_doubt decides. It returns false and no error if the message should be sent.
func (s *portSend) resolveDoubt(ctx context.Context) (arrived bool, err error) {
	if !s.doubt.open {
		return false, nil
	}
	policy := s.ports.Policy(s.port)
	probed := ports.ShallowCopy(s.output.asRecorded(s.m))
	probed.Id = s.probeID(ctx)
	// A lookup is safe to repeat, but in_doubt: suspend declares that the port's calls have effects.
	probed.Lookup = policy.ResponseSteps != nil && !policy.SuspendInDoubt
	reply, err := s.caller.call(ctx, ports.Request{Op: ports.OpProbe, Port: s.port, Message: probed})
	if err != nil {
		return false, ports.ProbeError(err)
	}
	arrived = reply.Arrival == adapterpb.Arrival_ARRIVAL_ARRIVED
	if arrived {
		s.foundBy(reply)
	}
	safeToRepeat := s.doubt.isSafeToRepeat(reply.Arrival, probed.Lookup)
	unseen := s.doubt.harmless && !arrived
	s.doubt.absent = safeToRepeat || unseen
	s.doubt.redelivered = !s.doubt.absent
	s.recorder.log().Info("message in doubt", "port", s.port, "probe", reply.Arrival)
	unknown := !arrived && !s.doubt.absent
	if unknown && !s.doubt.suspends(policy) {
		if next := s.attempts.CountRepeat(&policy, time.Now()); next != (ports.Decision{}) {
			return false, &repeatRefused{next}
		}
	}
	s.recordProbeResult(arrived, policy)
	switch {
	case arrived, s.doubt.absent:
		return arrived, nil
	case s.doubt.suspends(policy):
		reason := fmt.Sprintf("send port %q: the message may have arrived, but the adapter cannot confirm it, and in_doubt is suspend", s.port)
		if s.doubt.harm != "" {
			reason = fmt.Sprintf("send port %q: the message may have been delivered before the restore, and %s; "+
				"check the destination, then discard the message, or resume it to send it", s.port, s.doubt.harm)
		}
		return false, &suspension{code: reasons.InDoubt, port: s.port, reason: reason, final: true}
	case s.doubt.reported:
		return false, nil
	}
	s.doubt.reported = true
	s.doubt.leaveGap()
	return false, s.reportDuplicate(ctx, "an earlier attempt may have arrived; sending the message again")
}

// recordProbeResult adds a probe's result to the history. It skips the common case, in which an
// attempt that just failed did not arrive.
func (s *portSend) recordProbeResult(arrived bool, policy ports.Policy) {
	text := "cannot determine whether an earlier attempt arrived; sending again (in_doubt: resend)"
	switch {
	case arrived:
		text = "an earlier attempt arrived; not sending again"
	case s.doubt.absent && !s.doubt.inherited:
		return
	case s.doubt.absent:
		text = "no earlier attempt arrived; sending"
	case s.doubt.suspends(policy) && s.doubt.harm != "":
		text = "cannot determine whether the message arrived before the restore; suspending"
	case s.doubt.suspends(policy):
		text = "cannot determine whether an earlier attempt arrived; suspending (in_doubt: suspend)"
	case policy.SuspendInDoubt, s.doubt.harm != "":
		text = "cannot determine whether an earlier attempt arrived; sending again because an operator resumed the message"
	}
	s.recorder.addEvent(Event{Kind: "asked", Port: s.port, Text: text})
}

// recordDoubt commits what this send knows when it waits or ends without delivering, so that a failover,
// drain or suspension does not leave the message in doubt unnecessarily.
func (s *portSend) recordDoubt(ctx context.Context) error {
	switch {
	case s.receipt != "":
		return nil
	case !s.doubt.open:
		return s.record(ctx, pb.Progress_UNSENT, "")
	case s.doubt.permitted:
		return s.record(ctx, pb.Progress_RESUMED, "")
	}
	return s.record(ctx, pb.Progress_NONE, "")
}

// reportDuplicate reports a possible duplicate. It must be called before the send, so that a
// crash cannot leave a duplicate unreported.
func (s *portSend) reportDuplicate(ctx context.Context, text string) error {
	if state := s.ports.Get(s.port); state != nil {
		state.PossibleDuplicates.Add(1)
	}
	return s.fate.report(ctx, "possible-duplicate", s.port, text)
}
