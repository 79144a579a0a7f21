package view

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/eventtext"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// eventsAfter returns the events with a higher index, oldest first. Events are stored in the
// ledger, so every node has the same ones.
func (v *View) eventsAfter(index uint64) []api.Event {
	events := []api.Event{}
	v.cfg.Ledger.View(func(s *pb.State) {
		for _, list := range [][]*pb.Event{s.GetEvents(), s.GetItemEvents()} {
			from, _ := slices.BinarySearchFunc(list, index+1, func(e *pb.Event, i uint64) int { return cmp.Compare(e.GetIndex(), i) })
			for _, e := range list[from:] {
				events = append(events, eventOf(e))
			}
		}
	})
	slices.SortStableFunc(events, func(a, b api.Event) int { return cmp.Compare(a.Index, b.Index) })
	return events
}

func eventOf(e *pb.Event) api.Event {
	out := api.Event{
		Application: e.GetApplication(), Applications: apitypes.AudienceOf(e.GetApplications()...),
		Index: e.GetIndex(), At: time.UnixMilli(e.GetAtMs()).UTC(), Kind: e.GetKind(), Node: e.GetNode(),
		Group: e.GetGroup(), Host: e.GetHost(), From: e.GetFrom(), To: e.GetTo(), Epoch: e.GetEpoch(),
		Cause: e.GetCause(), Text: e.GetText(), By: e.GetBy(),
	}
	s := eventtext.SubjectOf(e)
	out.Subject = apitypes.EventSubject{Kind: s.GetKind(), Name: s.GetName(), Message: s.GetMessage(), Alert: s.GetAlertKey()}
	if e.GetKind() == ledger.NoteQueuePurged && e.GetSubject().GetKind() == "location" {
		out.Kind = "content-erased" // released ledgers reject a new kind of note
	}
	if outage := s.GetOutageMs(); outage > 0 {
		out.Kind = apitypes.EventQuorumRestored
		out.GapMS = &outage
	}
	if e.GetKind() == "attention-over" {
		out.Text = recoveryText(s, e.GetText())
	}
	if e.GetKind() == "group-owned" && hasGap(e) {
		gap := e.GetGapMs()
		out.GapMS = &gap
	}
	return out
}

// recoveryText replaces the stored text of a resolved alert, which describes the fault.
func recoveryText(s *pb.Subject, stored string) string {
	if s.GetAlertType() == "" {
		return "this alert has cleared: " + stored
	}
	return alerts.Recovery(s.GetAlertType(), s.GetKind(), s.GetName(), s.GetAlertKey())
}

// hasGap reports whether the ledger knows how long the group was not running. It records 0 for a
// restart after a late lease renewal and for a move after a failed dependency, although the work had
// stopped earlier.
func hasGap(e *pb.Event) bool {
	restart := e.GetCause() == "lease" && e.GetFrom() == e.GetTo()
	blocked := e.GetCause() == "policy" && eventtext.SubjectOf(e).GetDependencyFailed()
	return e.GetGapMs() > 0 || e.GetGapMs() == 0 && !restart && !blocked
}

// Events implements api.Backend.
func (v *View) Events(_ context.Context, after uint64) ([]api.Event, error) {
	return v.eventsAfter(after), nil
}

// FollowEvents implements api.Backend.
func (v *View) FollowEvents(ctx context.Context, after uint64, each func(api.Event) error) error {
	changes, stop := v.cfg.Ledger.Changes()
	defer stop()
	for {
		for _, e := range v.eventsAfter(after) {
			if err := each(e); err != nil {
				return err
			}
			after = e.Index
		}
		select {
		case <-changes:
		case <-ctx.Done():
			return ctx.Err()
		case <-v.cfg.Lifetime.Done():
			return v.cfg.Lifetime.Err()
		}
	}
}
