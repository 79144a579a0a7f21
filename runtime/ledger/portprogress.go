package ledger

import (
	"cmp"
	"fmt"
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A message's progress at a port records whether the port may have it, so that the next owner knows
// whether sending it is safe. Progress_NONE, like no progress at all, means that the port may have it.

// unsent returns the progress of a message that has not been sent to the ports.
func unsent(ports []string) (all []*pb.Progress) {
	for _, port := range ports {
		all = append(all, &pb.Progress{Port: port, State: pb.Progress_UNSENT})
	}
	return all
}

// progressed replaces a message's progress at one port.
func progressed(now *pb.Fate, p *pb.Progress) (*pb.Fate, error) {
	switch {
	case now == nil:
		return nil, fmt.Errorf("%w: progress without intent", ErrIllegal)
	case p.GetState() == pb.Progress_STAGED && p.GetReceipt() == "":
		return nil, fmt.Errorf("%w: staged without a receipt", ErrIllegal)
	case p.GetSerial() <= now.ProgressAt(p.GetPort()).GetSerial():
		return now, nil // a delayed duplicate
	}
	next := clone(now)
	switch {
	case slices.Contains(now.Pending, p.GetPort()):
		setProgress(next, p)
	case p.GetState() == pb.Progress_NONE: // the receipt is released
		dropProgress(next, func(other *pb.Progress) bool { return other.Port == p.GetPort() })
	}
	return next, nil
}

// permitResend records an operator's resume for the pending ports that may have the message.
func permitResend(next, suspended *pb.Fate) {
	for _, port := range next.Pending {
		was := next.ProgressAt(port)
		if was.GetState() != pb.Progress_NONE {
			continue
		}
		state := pb.Progress_RESUMED
		wasTarget := slices.Contains(suspended.Pending, port) || slices.Contains(suspended.GetWaived(), port)
		if was == nil && !wasTarget {
			state = pb.Progress_UNSENT // the operator has named another port
		}
		setProgress(next, &pb.Progress{
			Port: port, State: state, Serial: was.GetSerial() + 1,
			Output: was.GetOutput(), Result: was.GetResult(), Refusals: was.GetRefusals(),
		})
	}
	changeResults(next, func(p *pb.Progress) {
		if was := suspended.ProgressAt(p.Port).GetResult().GetFate(); was != nil {
			permitResend(p.Result.Fate, was)
		}
	})
}

func setProgress(f *pb.Fate, p *pb.Progress) {
	changeDetails(f, func(d *pb.FateDetails) {
		d.Progress = append(slices.DeleteFunc(d.Progress, func(other *pb.Progress) bool { return other.Port == p.GetPort() }), p)
		d.ResponseOn = cmp.Or(p.GetResult().GetKeptOn(), p.GetResult().GetFate().GetResponseOn(), d.ResponseOn)
	})
}

// dropProgress removes the matching progress entries. It re-encodes the details only if there are any.
func dropProgress(f *pb.Fate, drop func(*pb.Progress) bool) {
	if slices.ContainsFunc(f.GetProgress(), drop) {
		changeDetails(f, func(d *pb.FateDetails) { d.Progress = slices.DeleteFunc(d.Progress, drop) })
	}
}
