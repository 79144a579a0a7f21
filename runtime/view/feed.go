package view

import (
	"cmp"
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	"github.com/fairlead-io/fairlead/runtime/internal/feed"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
)

// ReadJournal returns the records after a position for which keep returns true.
func (v *View) ReadJournal(ctx context.Context, after string, keep func(*apitypes.JournalRecord) bool) (*apitypes.JournalPage, error) {
	renames := v.renames()
	convert := func(s journal.Stored, r *apitypes.JournalRecord) bool {
		switch {
		case s.GetDelivery() != nil:
			r.Delivery = feedDelivery(s.Record)
		case s.GetExemption().GetReason() == journalpb.Exemption_CLOCK_SKEW: // the feed does not depend on times
			return false
		case s.GetExemption() != nil:
			r.Gap = feedGap(s.GetExemption())
		default:
			r.Event = storedEvent(s)
			if r.Event == nil || r.Event.Kind == audit.JournalRead { // each read would cause another
				return false
			}
		}
		if location := cmp.Or(s.GetDelivery().GetLocation(), s.GetExemption().GetLocation()); location != "" {
			r.CurrentLocation = renames.Follow(location, r.At)
		}
		return keep(r)
	}
	return feed.Feed{Journal: v.cfg.Journal, Commit: v.cfg.CommitRecords, Convert: convert}.Page(ctx, after)
}

func feedDelivery(row *journalpb.Record) *apitypes.JournalDelivery {
	stored := row.GetDelivery()
	d := outcome.DeliveryOf(row)
	out := &apitypes.JournalDelivery{
		Message: stored.GetMessage(), Name: stored.GetName(), Location: stored.GetLocation(),
		Port: stored.GetPort(), Outcome: outcome.OfRow(stored), Receipt: d.Receipt, AsFailed: stored.GetAsFailed(),
		JoinedBatch: stored.GetJoinedBatch(), CarriedBatch: stored.GetCarriedBatch(),
		PartOf: stored.GetPartOf(), ResendOf: stored.GetResendOf(), Replaces: stored.GetReplaces(), Result: stored.GetResult(), By: stored.GetBy(),
	}
	if ms := stored.GetReceivedMs(); ms != 0 {
		out.Received = time.UnixMilli(ms).UTC()
	}
	if parts := d.Message.Parts; len(parts) > 0 {
		out.Content = &parts[0]
	}
	return out
}

var gapCauses = map[journalpb.Exemption_Reason]string{
	journalpb.Exemption_AT_LEAST_ONCE:   "at-least-once",
	journalpb.Exemption_UNTRACKED:       "untracked",
	journalpb.Exemption_EARLIER_RELEASE: "earlier-release",
}

func feedGap(e *journalpb.Exemption) *apitypes.JournalGap {
	return &apitypes.JournalGap{
		Cause: gapCauses[e.GetReason()], Location: e.GetLocation(),
		From: time.UnixMilli(e.GetFromMs()).UTC(), To: time.UnixMilli(e.GetToMs()).UTC(),
	}
}
