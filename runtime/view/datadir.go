package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// explainUnwritableDisks reports unwritable or slow disks as the cause of a lost quorum. missing lists the
// unreachable voters.
func explainUnwritableDisks(s *api.Status, missing []string) {
	why := cmp.Or(alerts.UnwritableVoters(s), alerts.SlowVoters(s))
	switch {
	case why == "":
	case len(missing) == 0:
		s.Cluster.QuorumText = why
	default:
		s.Cluster.QuorumText = why + "; " + s.Cluster.QuorumText
	}
}

// flagCopiedDataDirs raises the alert for copied data directories if the cluster may have lost
// commits. That is the case if a majority of the voters run on copies, and none of those
// directories was still in use when the first copy was started. Moving nodes to new disks one at a
// time raises no alert.
func flagCopiedDataDirs(nodes []api.NodeStatus, voters int, events []*pb.Event, now time.Time) {
	copies, first := map[string]*api.DataDirCopy{}, now
	for i := range nodes {
		if d := nodes[i].DataDir; nodes[i].Voter && d != nil && d.Copy != nil && now.Sub(d.Copy.Found) < incidentAlertPeriod {
			copies[nodes[i].Name] = d.Copy
			if d.Copy.Found.Before(first) {
				first = d.Copy.Found
			}
		}
	}
	for node, c := range copies {
		if c.LastUsed.After(first) {
			delete(copies, node)
		}
	}
	if 2*len(copies) <= voters {
		return
	}
	for node, c := range copies {
		c.Alert = !slices.ContainsFunc(events, func(e *pb.Event) bool {
			return e.GetKind() == "node-resumed" && e.GetNode() == node && e.GetAtMs() >= c.Found.UnixMilli()
		})
	}
}
