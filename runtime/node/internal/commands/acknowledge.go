package commands

import (
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var _ api.Acknowledger = (*Runner)(nil)

// Acknowledge implements api.Acknowledger.
func (rn *Runner) Acknowledge(ctx context.Context, r apitypes.AcknowledgeRequest) ([]api.Attention, error) {
	s, err := rn.cfg.View.Status(ctx)
	if err != nil {
		return nil, err
	}
	target := alerts.MuteTargetOf(s, r.Kind, r.Name)
	if err := target.Authorize(ctx, s); err != nil {
		return nil, err
	}
	if r.Kind != "cluster" && !slices.Contains(alerts.MuteTargetsOfKind(s, r.Kind), target) {
		return nil, api.NotFound("there is no %s %q; see `fairlead alert list`", r.Kind, r.Name)
	}
	if !s.Cluster.Quorum { // the status then omits most alerts
		return nil, api.Unavailable("cannot acknowledge alerts: this node has no quorum")
	}
	ended := []api.Attention{}
	for _, a := range s.Attention {
		if a.EventAt == nil || a.Kind != r.Kind || a.Name != r.Name && r.Kind != "cluster" {
			continue
		}
		// The event's time may come from a clock that is ahead. The ledger has only milliseconds.
		through := max(time.Now().UnixMilli(), a.EventAt.UnixMilli()+1)
		if err := rn.commitMute(ctx, &pb.Mute{
			Kind: ledger.MuteOfEvents, Name: a.Key, Application: target.Application(), Reason: "acknowledged",
			By: api.Caller(ctx), SinceMs: through, UntilMs: through + pastevent.Lifetime.Milliseconds(),
		}); err != nil {
			return nil, err
		}
		ended = append(ended, a)
	}
	return ended, nil
}
