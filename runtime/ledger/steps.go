package ledger

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// This file has the transitions for messages that steps have changed, split or failed. The parts of
// a split item start in order. Parts.Next is the first that has not started, and a part that has
// started is open until it is finished.

// usesSteps reports whether an intent names the location's steps or has a result from them.
func usesSteps(i *pb.Intend) bool {
	hasResult := i.GetOutput() != nil || i.GetFailure() != nil
	return i.GetSteps() != 0 || hasResult
}

// setProcessing stores what an intent says about the location's steps.
func setProcessing(f *pb.Fate, i *pb.Intend) {
	if !usesSteps(i) {
		return
	}
	changeDetails(f, func(d *pb.FateDetails) {
		d.Steps = i.GetSteps()
		d.Output = i.GetOutput()
		d.Failures = nil
		if i.GetFailure() != nil {
			d.Failures = []*pb.MessageFailure{i.GetFailure()}
		}
	})
}

// redirectFailure updates a fate's failures for a redirect from a pending port. The first error
// stays with the message.
func redirectFailure(f *pb.Fate, r *pb.Redirect) {
	moveFailure(f, r.GetFrom(), r.GetTo())
	if r.GetFailure() == nil {
		return
	}
	known := f.FailureAt(r.GetTo()) != nil
	changeDetails(f, func(d *pb.FateDetails) {
		d.Waived = append(without(d.Waived, r.GetFrom()), r.GetFrom())
		if !known {
			d.Failures = append(d.Failures, r.GetFailure())
		}
	})
}

// moveFailure makes a failure follow its message to another port.
func moveFailure(f *pb.Fate, from, to string) {
	if f.FailureAt(from) == nil || f.FailureAt(to) != nil {
		return
	}
	changeDetails(f, func(d *pb.FateDetails) {
		d.Failures[slices.IndexFunc(d.Failures, func(x *pb.MessageFailure) bool { return x.GetPort() == from })].Port = to
	})
}

// partsChanged updates the state of an item's parts. How an item is split can change only while
// nothing of it has been sent.
func partsChanged(now *pb.Fate, c *pb.PartsChange, epoch uint64) (*pb.Fate, error) {
	if now == nil {
		return nil, fmt.Errorf("%w: parts without intent", ErrIllegal)
	}
	details := now.Details()
	to := c.GetParts()
	was := details.GetParts()
	open := details.GetParts().GetOpen()
	resplit := !bytes.Equal(was.GetDigest(), to.GetDigest()) || was.GetCount() != to.GetCount()
	if to.GetSerial() <= was.GetSerial() {
		return now, nil // a delayed duplicate
	}
	if now.State != pb.Fate_INTENDED {
		return nil, fmt.Errorf("%w: parts of an item that is not in flight", ErrIllegal)
	}
	if resplit {
		if mayHaveBeenSent(now) {
			return nil, fmt.Errorf("%w: the item cannot be split differently, because some of it may have been sent", ErrIllegal)
		}
		open = nil
	}
	rewinds := !resplit && to.GetNext() < was.GetNext() // finished parts would be sent again
	if rewinds || to.GetNext() > to.GetCount() {
		return nil, fmt.Errorf("%w: part %d of %d follows part %d", ErrIllegal, to.GetNext(), to.GetCount(), was.GetNext())
	}
	parts := &pb.Parts{Digest: to.GetDigest(), Count: to.GetCount(), Next: to.GetNext(), Serial: to.GetSerial(), Open: mergeParts(open, c)}
	parts.CatchingUp = was.GetCatchingUp()
	parts.Path = cmp.Or(to.GetPath(), was.GetPath())
	if TracksParts(now) {
		addPartDeliveries(details, c)
	}
	for _, p := range to.GetOpen() {
		details.ResponseOn = cmp.Or(p.GetFate().GetResponseOn(), details.ResponseOn)
	}
	details.Parts = parts
	details.Steps = c.GetSteps()
	next := clone(now)
	// The item is now in flight with this owner. Each part's own fate shows whether it is in doubt.
	next.Epoch = epoch
	if parts.IsSplit() && parts.Finished() == int(parts.Count) {
		next.State = pb.Fate_DELIVERED
		next.Pending = nil
		details.Progress = nil
	}
	next.SetDetails(details)
	return next, nil
}

// TracksParts reports whether an item's fate records the destinations that its parts have reached.
// That is needed only if the item stays at its source after delivery, because a later deployment
// may remove it from there, and must know who has it. The owner therefore lists each delivered part
// of such an item as open in some change, even if that change also finishes the part.
func TracksParts(f *pb.Fate) bool { return f.GetLikeness() != 0 }

// addPartDeliveries records the destinations of the delivered parts in a change.
func addPartDeliveries(details *pb.FateDetails, c *pb.PartsChange) {
	for _, p := range c.GetParts().GetOpen() {
		part := p.GetFate()
		if part.GetState() != pb.Fate_DELIVERED {
			continue
		}
		// A part that failed at the location went to the failed_to port, not to its destinations.
		if slices.ContainsFunc(part.GetFailures(), func(f *pb.MessageFailure) bool { return f.GetFrom() == "" }) {
			continue
		}
		reached := part.GetDeliveries()
		for _, port := range part.GetDelivered() {
			if !hasDelivery(part, port) {
				reached = append(reached, &pb.Delivery{Port: port})
			}
		}
		for _, r := range reached {
			if !slices.ContainsFunc(details.Deliveries, func(d *pb.Delivery) bool { return d.Port == r.Port && d.Destination == r.Destination }) {
				details.Deliveries = append(details.Deliveries, r)
			}
		}
		details.Waived = append(details.Waived, without(part.GetWaived(), details.Waived...)...)
	}
}

// HasPartDeliveries reports whether a split item can be checked against the ports of a later
// deployment.
func HasPartDeliveries(f *pb.Fate) bool { return TracksParts(f) && len(f.GetDeliveries()) > 0 }

// restartParts makes all parts of a delivered item unfinished, for ports that lack it.
func restartParts(f *pb.Fate) {
	if f.GetParts().IsSplit() {
		changeDetails(f, func(d *pb.FateDetails) {
			d.Parts.Next = 0
			d.Parts.Serial++
			d.Parts.CatchingUp = true
			d.Gap = pb.FateDetails_NONE
		})
	}
}

// mergeParts returns the open parts after a change.
func mergeParts(open []*pb.OpenPart, c *pb.PartsChange) []*pb.OpenPart {
	all := slices.Concat(c.GetParts().GetOpen(), open) // the stable sort keeps the newer entry first
	slices.SortStableFunc(all, func(a, b *pb.OpenPart) int { return cmp.Compare(a.GetIndex(), b.GetIndex()) })
	all = slices.CompactFunc(all, func(a, b *pb.OpenPart) bool { return a.GetIndex() == b.GetIndex() })
	finished := slices.Sorted(slices.Values(c.GetFinished()))
	return slices.DeleteFunc(all, func(p *pb.OpenPart) bool {
		_, found := slices.BinarySearch(finished, p.GetIndex())
		return found
	})
}

// resumeParts resumes the suspended parts of an item. If port is set, all undelivered parts are
// sent only there.
func resumeParts(f *pb.Fate, port string) {
	if f.GetParts() == nil {
		return
	}
	changeDetails(f, func(d *pb.FateDetails) {
		d.Parts.CatchingUp = d.Parts.CatchingUp && port == ""
		for _, p := range d.Parts.Open {
			was := p.GetFate()
			redirected := port != "" && was.GetState() == pb.Fate_INTENDED
			if was.GetState() == pb.Fate_SUSPENDED || redirected {
				p.Fate = resumed(was, port)
				permitResend(p.Fate, was)
			}
		}
	})
}
