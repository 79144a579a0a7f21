package commands

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var _ api.RestoreReleaser = (*Runner)(nil)

// maxClockSkew is how far the clock of an operator's machine may be ahead.
const maxClockSkew = 5 * time.Minute

// PlanRelease implements api.RestoreReleaser.
func (rn *Runner) PlanRelease(ctx context.Context, name string, stopped time.Time) (*api.ReleasePreview, error) {
	l, stoppedMs, err := rn.restoredLocation(ctx, name, stopped)
	if err != nil {
		return nil, err
	}
	return rn.preview(ctx, l, stoppedMs)
}

// Release implements api.RestoreReleaser.
func (rn *Runner) Release(ctx context.Context, name string, r apitypes.ReleaseRequest) (*api.LocationStatus, error) {
	_, stoppedMs, err := rn.restoredLocation(ctx, name, r.StoppedAt)
	if err != nil {
		return nil, err
	}
	if err := rn.releaseLocation(ctx, &pb.ReleaseLocation{Location: name, Delivered: r.Delivered, StoppedMs: stoppedMs}); err != nil {
		return nil, err
	}
	return rn.awaitLocation(ctx, name, rn.isDisabled(name))
}

// restoredLocation returns a location that a restore has put on hold, and when the old cluster stopped.
func (rn *Runner) restoredLocation(ctx context.Context, name string, stopped time.Time) (l *api.LocationStatus, stoppedMs int64, err error) {
	if l, err = rn.cfg.View.Location(ctx, name); err != nil {
		return nil, 0, err
	}
	if err := rn.authorize(ctx, l.Host, name); err != nil {
		return nil, 0, err
	}
	var hold *pb.Hold
	var restoredMs int64
	rn.cfg.Ledger.View(func(s *pb.State) {
		record := ledger.RecordOf(s, name)
		hold = s.GetHeld()[record]
		restoredMs = s.GetRecords()[record].GetRestoredMs()
	})
	backup := time.UnixMilli(hold.GetBackupMs()).UTC().Truncate(time.Second)
	switch {
	case hold == nil:
		return nil, 0, api.Conflict("location %s is not held", name)
	case !isRestoreHold(hold):
		return nil, 0, api.Conflict("location %s is not held by a restore; release it with --as new or --as delivered", name)
	case stopped.IsZero(): // an older version did not record the time of its restore
		return l, cmp.Or(restoredMs, time.Now().UnixMilli()), nil
	case stopped.Before(backup):
		return nil, 0, api.BadRequest("the old cluster cannot have stopped at %s, because it wrote the backup at %s; check the time zone",
			stopped.UTC().Format(time.RFC3339), backup.Format(time.RFC3339))
	case time.Until(stopped) > maxClockSkew:
		return nil, 0, api.BadRequest("%s is in the future; check the time zone", stopped.UTC().Format(time.RFC3339))
	}
	return l, stopped.UnixMilli(), nil
}

func isRestoreHold(h *pb.Hold) bool { return h.GetBackupMs() != 0 && !h.GetStart() }

// releaseLocation runs a command that releases a held location.
func (rn *Runner) releaseLocation(ctx context.Context, c *pb.ReleaseLocation) error {
	name := c.GetLocation()
	if d, err := rn.deployment(); err == nil && c.GetDelivered() && d.BatchPortOf(name, true) != "" {
		return api.Conflict("location %s holds the only copies of batches that may be undelivered; release it without --as", name)
	}
	err := rn.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_ReleaseLocation{ReleaseLocation: c}})
	switch {
	case errors.Is(err, ledger.ErrUnknown):
		return api.Conflict("location %s is not held", name)
	case err != nil:
		return api.Unavailable("cannot release the location: %v", err)
	}
	return nil
}
