package exchange

import (
	"context"
	"errors"
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// doubt is what a portSend knows about attempts without a clear result.
type doubt struct {
	// open means that such an attempt may have arrived, and inherited that it was an earlier
	// delivery's.
	open, inherited bool
	// absent means that the last probe has ruled out a duplicate.
	absent bool
	// permitted means that the message may be sent again whatever in_doubt says, because an operator
	// has resumed it. That lasts until a new attempt ends in doubt.
	permitted bool
	// harmless means that no consumer can have seen an earlier attempt.
	harmless bool
	// reported means that the possible duplicate has been reported.
	reported bool
	// redelivered means that the message is sent although it may have arrived.
	redelivered bool
}

// arise notes another attempt without a clear result.
func (d *doubt) arise() {
	d.open, d.absent, d.permitted, d.reported = true, false, false, false
}

// suspends reports whether the message is suspended if the port cannot tell whether it has arrived.
func (d *doubt) suspends(policy PortPolicy) bool { return policy.SuspendInDoubt && !d.permitted }

func (s *portSend) mayHaveArrived() bool { return s.doubt.open && !s.doubt.absent }

// mayHaveTakenEffect reports whether an error leaves open what the port has done.
func mayHaveTakenEffect(err error) bool {
	return kindOf(err) == adapterpb.Error_RETRYABLE && !errors.Is(err, errTooLarge)
}

// resolveDoubt probes the port if an earlier attempt may have arrived. Without a clear answer,
// in_doubt decides. It returns false and no error if the message is to be sent.
func (s *portSend) resolveDoubt(ctx context.Context) (arrived bool, err error) {
	if !s.doubt.open {
		return false, nil
	}
	reply, err := s.f.call(ctx, Request{Op: OpProbe, Port: s.port, Message: s.m})
	if err != nil {
		// Nothing was sent, so no retry is counted: wait until the port can be probed.
		return false, Unreachable("probe: %v", err)
	}
	policy := s.f.r.e.sendPorts.policy(s.port)
	arrived = reply.Arrival == adapterpb.Arrival_ARRIVAL_ARRIVED
	s.doubt.absent = reply.Arrival == adapterpb.Arrival_ARRIVAL_ABSENT || s.doubt.harmless && !arrived
	s.doubt.redelivered = !s.doubt.absent
	s.f.log().Info("message in doubt", "port", s.port, "probe", reply.Arrival)
	s.tellAnswer(arrived, policy)
	switch {
	case arrived, s.doubt.absent:
		return arrived, nil
	case s.doubt.suspends(policy):
		reason := fmt.Sprintf("send port %q: the message may have arrived, the adapter cannot tell, and in_doubt is suspend", s.port)
		return false, &suspension{reason: reason, final: true}
	case s.doubt.reported:
		return false, nil
	}
	s.doubt.reported = true
	return false, s.f.reportDuplicate(ctx, s.port, "an earlier attempt may have arrived, and the message is sent again")
}

// tellAnswer adds the answer of a probe to the history, except the usual one: that an attempt which
// has just failed did not arrive.
func (s *portSend) tellAnswer(arrived bool, policy PortPolicy) {
	text := "an earlier attempt may have arrived: the port cannot tell; it is sent again, as in_doubt says"
	switch {
	case arrived:
		text = "an earlier attempt has arrived: it is not sent again"
	case s.doubt.absent && !s.doubt.inherited:
		return
	case s.doubt.absent:
		text = "no earlier attempt has arrived: it is sent"
	case s.doubt.suspends(policy):
		text = "an earlier attempt may have arrived: the port cannot tell; it is suspended, as in_doubt says"
	case policy.SuspendInDoubt:
		text = "an earlier attempt may have arrived and the port cannot tell; sending again because an operator resumed the message"
	}
	s.f.addEvent(Event{Kind: "asked", Port: s.port, Text: text})
}

// recordDoubt commits what this send knows when it ends without a delivery, so that a drain or a
// suspension leaves no more doubt than there is.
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
