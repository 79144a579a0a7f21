package processes

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

const (
	// standbyAfter is the delay between a ledger event and updating the warm standbys. Right
	// after a takeover, the machine should not spend resources on preparing the next one.
	standbyAfter = 2 * time.Second
	// standbyEvery is the update interval when there are no events.
	standbyEvery = 30 * time.Second
)

// KeepStandby keeps processes ready for the groups with a warm standby that this node would take
// over, until ctx is done. The processes are started and verified, but have no endpoints, so
// they cannot act.
func (l *Launcher) KeepStandby(ctx context.Context) {
	changes, stop := l.cfg.Ledger.Changes()
	defer stop()
	due := time.NewTimer(standbyAfter)
	defer due.Stop()
	var seen uint64
	for {
		select {
		case <-ctx.Done():
			return
		case <-changes:
			var event uint64
			l.cfg.Ledger.View(func(s *pb.State) { event = ledger.LastEvent(s) })
			if event != seen {
				seen = event
				due.Reset(standbyAfter)
			}
		case <-due.C:
			l.pool.Set(l.standbyFor())
			due.Reset(standbyEvery)
		}
	}
}

// standbyFor returns the processes for groups whose next owner is this node.
func (l *Launcher) standbyFor() []handler.Wanted {
	var wanted []handler.Wanted
	l.cfg.Deployed.View(func(s *pb.State) {
		d := l.cfg.Deployed.Of(s)
		if d == nil {
			return
		}
		next := map[string]placement.Decision{}
		for _, g := range l.cfg.Deployed.GroupsOf(s) {
			if g.Standby != config.StandbyWarm {
				continue
			}
			if len(next) == 0 {
				next = placement.Standbys(l.cfg.Succession.Cluster(s))
			}
			if next[g.Name].Node != l.cfg.Node {
				continue
			}
			for _, h := range g.Hosts {
				if d.Hosts[h].Limits.Memory > 0 {
					continue // see Launcher.prepared
				}
				for _, adapter := range hostAdapters(d, h) {
					if b, err := l.binary(h, adapter, ""); err == nil {
						wanted = append(wanted, handler.Wanted{Binary: b, Count: 1})
					}
				}
			}
		}
	})
	return wanted
}

// hostAdapters returns the adapters that a host uses. Each runs as one process.
func hostAdapters(d *config.Deployment, host string) []string {
	set := map[string]bool{}
	for _, l := range d.ReceiveLocations {
		if l.Host == host {
			set[l.Adapter] = true
		}
	}
	for _, p := range d.SendPorts {
		if p.Host == host {
			set[p.Adapter] = true
		}
	}
	return slices.Sorted(maps.Keys(set))
}
