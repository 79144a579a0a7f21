package access

import (
	"cmp"
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
)

// Events implements api.Backend.
func (f *Filter) Events(ctx context.Context, after uint64) ([]api.Event, error) {
	events, err := f.source.Events(ctx, after)
	own := visible(ctx)
	shown := []api.Event{}
	for _, e := range events {
		if restrictEvent(own, &e) {
			shown = append(shown, e)
		}
	}
	return shown, err
}

// FollowEvents implements api.Backend.
func (f *Filter) FollowEvents(ctx context.Context, after uint64, each func(api.Event) error) error {
	own := visible(ctx)
	return f.source.FollowEvents(ctx, after, func(e api.Event) error {
		if restrictEvent(own, &e) {
			return each(e)
		}
		return nil
	})
}

// ownsEvent hides the kinds that it does not know.
func ownsEvent(own api.ApplicationSet, e *api.Event) bool {
	if e.Applications != nil {
		return ownPart(own, e.Applications) != nil
	}
	switch e.Kind {
	case apitypes.EventQuorumRestored:
		return true
	case "deployed", "grants-changed":
		return own.Has(cmp.Or(e.Application, appname.Default))
	case "alerts-muted", "alerts-unmuted":
		return own.Has(e.Application) // empty for a node
	case "group-owned", "group-unowned", "group-moving", "group-failed", "group-reset", "group-resumed",
		"host-started", "host-stopped", "drill-passed", "drill-failed", "dependency-met", "dependency-failed":
		return own.Owns(cmp.Or(e.Host, e.Group))
	case audit.Exported, audit.MessagesRetried, audit.NotificationTested:
		if e.Subject.Kind == "application" {
			return own.Has(e.Subject.Name)
		}
		return own.Owns(e.Subject.Name)
	case "secret-set": // an admin's change has no application
		return e.Application != "" && own.Has(e.Application)
	case "location-started", "location-stopped", "location-polled", "location-released", "position-set",
		"port-started", "port-stopped", "port-acknowledged", "batch-closed", "counter-set", "counter-released", "counter-forgotten",
		"item-suspended", "items-resumed", "items-discarded", "message-resent", "message-replaced", "content-read", "content-erased", "attention-needed", "attention-over", "adapter-exited",
		apitypes.NoticePossibleDuplicate, apitypes.NoticeFileReplaced, apitypes.NoticeDeliveryInferred, apitypes.NoticeResponseLost,
		apitypes.NoticeCleanupPostponed:
		switch e.Subject.Kind {
		case "location", "port", "host", "counter":
			return e.Subject.Name != "" && own.Owns(e.Subject.Name)
		}
	}
	return false
}
