package access

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

type journalSource interface {
	ExportEvents(ctx context.Context, f apitypes.EventFilter, emit func(api.Event) error) error
	ReadJournal(ctx context.Context, after string, keep func(*apitypes.JournalRecord) bool) (*apitypes.JournalPage, error)
}

// ExportEvents has the same rights as Events.
func (f *Filter) ExportEvents(ctx context.Context, filter apitypes.EventFilter, emit func(api.Event) error) error {
	own := visible(ctx)
	return f.source.ExportEvents(ctx, filter, func(e api.Event) error {
		if restrictEvent(own, &e) {
			return emit(e)
		}
		return nil
	})
}

// ReadJournal has the rights of Events and of ExportDeliveries.
func (f *Filter) ReadJournal(ctx context.Context, after string, keep func(*apitypes.JournalRecord) bool) (*apitypes.JournalPage, error) {
	own := visible(ctx)
	return f.source.ReadJournal(ctx, after, func(r *apitypes.JournalRecord) bool { return restrictRecord(own, r) && keep(r) })
}

// restrictRecord removes what the caller may not see from a record, and reports whether anything is left.
func restrictRecord(own api.ApplicationSet, r *apitypes.JournalRecord) bool {
	switch {
	case r.Event != nil:
		return restrictEvent(own, r.Event)
	case r.Gap != nil && r.Gap.Location == "":
		return true
	case r.Delivery != nil && !own.Owns(r.Delivery.Port):
		r.Delivery.Receipt = nil
	}
	return own.Owns(r.CurrentLocation)
}

// restrictEvent is like restrictRecord.
func restrictEvent(own api.ApplicationSet, e *api.Event) bool {
	if own.All {
		return true
	}
	if !ownsEvent(own, e) {
		return false
	}
	e.Applications = ownPart(own, e.Applications)
	return true
}
