package commands

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// drillCheckInterval is how often the leader checks the schedules.
	drillCheckInterval = 5 * time.Second
	// maxDrillDelay is how late a drill may still start, for example after an election. A drill
	// that is later than that is skipped, so that a host is not moved during business hours.
	maxDrillDelay = 10 * time.Minute
	// scheduledDrillTimeout limits the checks of one scheduled drill.
	scheduledDrillTimeout = 15 * time.Minute
)

// RunDrills runs the scheduled drills one at a time while this node is the leader, until ctx is
// done.
func (rn *Runner) RunDrills(ctx context.Context) {
	attempted := map[string]time.Time{} // by host; not every attempt is recorded in the ledger
	pause.Every(ctx, drillCheckInterval, func() {
		if !rn.cfg.Ledger.Leading() {
			return
		}
		now := time.Now()
		maps.DeleteFunc(attempted, func(_ string, at time.Time) bool { return now.Sub(at) > maxDrillDelay })
		var due map[string]config.Drill
		rn.cfg.Deployed.View(func(s *pb.State) { due = dueDrills(s, rn.cfg.Deployed.Of(s), attempted, now) })
		for _, host := range slices.Sorted(maps.Keys(due)) {
			if ctx.Err() != nil || !rn.cfg.Ledger.Leading() {
				return
			}
			attempted[host] = time.Now()
			rn.runScheduledDrill(ctx, host, due[host])
		}
	})
}

// dueDrills returns the hosts whose scheduled time has passed since their last drill and since the
// deployment.
func dueDrills(s *pb.State, d *config.Deployment, attempted map[string]time.Time, now time.Time) map[string]config.Drill {
	if d == nil {
		return nil
	}
	due := map[string]config.Drill{}
	for name, h := range d.Hosts {
		if !h.Clustered || h.Drill.Cron == "" {
			continue
		}
		cron, err := schedule.ParseCron(h.Drill.Cron, h.Drill.Timezone)
		if err != nil {
			continue // it was valid when it was deployed
		}
		deployed := time.UnixMilli(ledger.Current(s, appname.Of(name)).GetAtMs())
		last := time.UnixMilli(s.GetDrills()[name].GetAtMs())
		since := slices.MaxFunc([]time.Time{deployed, last, attempted[name], now.Add(-maxDrillDelay)}, time.Time.Compare)
		if next := cron.Except(h.Drill.Holidays).Next(since); !next.IsZero() && !next.After(now) {
			due[name] = h.Drill
		}
	}
	return due
}

func (rn *Runner) runScheduledDrill(ctx context.Context, host string, drill config.Drill) {
	limited, cancel := context.WithTimeout(ctx, scheduledDrillTimeout)
	defer cancel()
	d, err := rn.DrillHost(limited, host, api.DrillRequest{Move: drill.Move})
	if errors.Is(err, context.DeadlineExceeded) && limited.Err() != nil {
		d = &api.Drill{Host: host, Summary: fmt.Sprintf("the checks did not finish within %v", scheduledDrillTimeout)}
		group, _, _ := rn.hostGroup(host) // only for the event
		d.Recorded, err = rn.recordDrill(ctx, d, group)
	}
	switch {
	case ctx.Err() != nil:
	case err != nil:
		rn.cfg.Log.Warn("scheduled drill skipped", "host", host, "error", err)
	case !d.Passed:
		rn.cfg.Log.Warn("scheduled drill failed", "host", host, "summary", d.Summary)
	default:
		rn.cfg.Log.Info("scheduled drill passed", "host", host, "summary", d.Summary)
	}
}
