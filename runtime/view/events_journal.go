package view

import (
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/feed"
)

// EventCoverage reports the journal's gaps in the filter's period.
func (v *View) EventCoverage(ctx context.Context, f apitypes.EventFilter) *apitypes.Coverage {
	c := &apitypes.Coverage{}
	reader, lag := v.currentJournal(ctx, f.Until)
	if lag != "" {
		c.Gaps = append(c.Gaps, lag)
	}
	c.Gaps = append(c.Gaps, v.clockGaps(ctx, reader, period{f.Since, f.Until})...)
	for _, g := range reader.Gaps(f.Since, f.Until) {
		if g.Location != "" { // it concerns only deliveries
			continue
		}
		if g.Cause == journal.BeforeStart && !g.To.IsZero() {
			c.Since = new(g.To.UTC())
		}
		c.Gaps = append(c.Gaps, describeGap(g))
	}
	c.Complete = len(c.Gaps) == 0
	return c
}

// ExportEvents calls emit for each matching event, latest first. It prefers the ledger's events to the
// journal's copies, because they have their error texts, and may be older than the journal.
func (v *View) ExportEvents(ctx context.Context, f apitypes.EventFilter, emit func(api.Event) error) error {
	recent := slices.DeleteFunc(v.eventsAfter(0), func(e api.Event) bool { return !f.Matches(&e) })
	slices.SortStableFunc(recent, func(a, b api.Event) int { return b.At.Compare(a.At) })
	inLedger := map[eventKey]bool{}
	for i := range recent {
		inLedger[keyOfEvent(&recent[i])] = true
	}
	for stored, err := range v.cfg.Journal.Reader().Latest(ctx, journal.Query{Since: f.Since, Until: f.Until}) {
		if err != nil {
			return api.Unavailable("cannot read the journal: %v", err)
		}
		e := storedEvent(stored)
		if e == nil || !f.Matches(e) || inLedger[keyOfEvent(e)] {
			continue
		}
		for ; len(recent) > 0 && recent[0].At.After(e.At); recent = recent[1:] {
			if err := emit(recent[0]); err != nil {
				return err
			}
		}
		if err := emit(*e); err != nil {
			return err
		}
	}
	for _, e := range recent {
		if err := emit(e); err != nil {
			return err
		}
	}
	return nil
}

// eventKey identifies an event, with or without its text. A restored cluster reuses indexes.
type eventKey struct {
	index             uint64
	atMs              int64
	kind, node, group string
	subject           apitypes.EventSubject
}

func keyOfEvent(e *api.Event) eventKey {
	return eventKey{e.Index, e.At.UnixMilli(), e.Kind, e.Node, e.Group, e.Subject}
}

// storedEvent returns the event of a journal's record, or nil.
func storedEvent(s journal.Stored) *api.Event {
	if s.GetEvent() == nil || s.GetEvent().GetKind() == feed.CutKind {
		return nil
	}
	e := eventOf(s.GetEvent())
	e.Index = s.Index
	return &e
}
