package delivery

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A gap is the end of the ledger that a restore or a recovery has lost. If an item's whole fate was in
// the gap, its message ID is lost too, unless the item determines it. A destination that goes by IDs then
// cannot tell whether it has the message.

// enterGap puts an item without a fate in doubt.
func (f *itemFate) enterGap(c items.Candidate) {
	f.inGap = true
	f.lostID = !c.Restored && !c.Item.GetStableId()
	f.inDoubt = true
	f.transient = false
}

// recordGap adds the doubt from enterGap to an intent, which may be nil.
func (f *itemFate) recordGap(i *pb.Intend) {
	if f.inGap && i != nil {
		i.Gap = pb.FateDetails_IN_DOUBT
		i.LostId = f.lostID
	}
}

func (f *itemFate) hasLostID() bool {
	return f.gap() != pb.FateDetails_NONE && f.item().current().Details().GetLostId()
}

// gap reports whether a restore or a recovery may have lost the record of the message's sends.
func (f *itemFate) gap() pb.FateDetails_Gap {
	f = f.item()
	fate := f.current()
	if fate == nil && f.inGap {
		return pb.FateDetails_IN_DOUBT
	}
	return fate.GetGap()
}

// gapProgress returns the changes that put a new intent's sends in doubt, if the lost part of the
// ledger may have had the same intent.
func (f *itemFate) gapProgress(ports []string) (changes []*pb.FateChange) {
	gap := f.gap()
	state := pb.Progress_NONE
	if gap == pb.FateDetails_NONE {
		return nil
	}
	if gap == pb.FateDetails_RESUMED {
		state = pb.Progress_RESUMED
	}
	f.markInDoubt()
	for _, port := range ports {
		changes = append(changes, f.progress(port, state, ""))
	}
	return changes
}

// probeID returns the message ID for a probe. A file counts as the message's only if it is not older than
// that ID, so a lost ID is replaced by the earliest one that the item can have had. Only a port that stages
// can do without the current ID, because its own attempts have receipts.
func (s *portSend) probeID(ctx context.Context) string {
	item := s.recorder.sourceItem
	if !s.doubt.lostID || items.Arrival(item).IsZero() || !s.ports.Caller.Capabilities(ctx, s.port).Stages {
		return s.m.GetId()
	}
	return items.ArrivalID(s.fate.store.Record, item)
}

// restoreRisk returns a port's RestoreRisk if a restore has put the message in doubt.
func (f *fanOut) restoreRisk(port string) (harm string, rolledBack bool) {
	if !f.cfg.Restored || f.fate.gap() == pb.FateDetails_NONE {
		return "", false
	}
	if risk := f.ports.Policy(port).RestoreRisk; risk != nil {
		return risk()
	}
	return "", false
}

// leaveGap notes that further probes are about this cluster's attempts.
func (d *doubt) leaveGap() {
	d.lostID = false
	d.harm = ""
	d.rolledBack = false
}

// isSafeToRepeat reports whether a probe's result rules out a duplicate.
func (d *doubt) isSafeToRepeat(arrival adapterpb.Arrival, lookup bool) bool {
	if d.harm != "" || d.rolledBack { // the evidence of a delivery may be overwritten or lost
		return false
	}
	repeatable := arrival == adapterpb.Arrival_ARRIVAL_REPEATABLE
	if d.lostID {
		return repeatable && lookup // see reportRepeatedCall
	}
	return repeatable || arrival == adapterpb.Arrival_ARRIVAL_ABSENT
}

// reportRepeatedCall reports a call under a new ID that was taken for a lookup. Only its response shows
// that it had an effect.
func (s *portSend) reportRepeatedCall(ctx context.Context) error {
	called := s.doubt.absent && s.last.Response != nil
	if !s.doubt.lostID || !called || s.wasLookup() {
		return nil
	}
	return s.reportDuplicate(ctx, "the call may have been made under another message ID before the restore")
}

// Withhold suspends an item that an operator has released as delivered, instead of removing it from its source.
func Withhold(ctx context.Context, cfg *Config, job items.Job) error {
	const reason = "an operator released the location with --as delivered, but nothing confirms that this item was delivered; " +
		"check the destinations, then discard the message to remove the item from its source, or resume it to send it"
	return New(cfg, job, nil).suspend(ctx, &pb.Suspend{Reason: reason})
}
