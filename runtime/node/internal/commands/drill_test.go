package commands

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// examinerByName chooses its result by the node's name.
type examinerByName struct{}

func (examinerByName) Examine(_ context.Context, node string, _ []string, _ uint64) ([]api.DrillEndpoint, error) {
	switch node {
	case "firewalled":
		return []api.DrillEndpoint{{Kind: "port", Name: "erp", Problem: "connection refused"}}, nil
	}
	return []api.DrillEndpoint{{Kind: "port", Name: "erp"}}, nil
}

func TestDrillChecksEveryPossibleSuccessor(t *testing.T) {
	target := &drillTarget{status: &api.Status{}, group: placement.Group{
		Owner: "owner", Possible: strings.Fields("owner fine drained firewalled dead witness"),
	}}
	for _, name := range strings.Fields("owner fine drained firewalled dead witness excluded") {
		n := api.NodeStatus{Name: name, Role: "member", State: "alive"}
		switch name {
		case "witness":
			n.Role = name
		case "dead":
			n.State = name
		}
		target.status.Nodes = append(target.status.Nodes, n)
		target.cluster.Nodes = append(target.cluster.Nodes, placement.Node{Name: name, Draining: name == "drained"})
	}
	d := &api.Drill{Nodes: New(Config{Examiner: examinerByName{}}).examineSuccessors(t.Context(), target, nil)}
	var got strings.Builder
	for _, n := range d.Nodes {
		fmt.Fprintf(&got, "%s %s (%s)\n", n.Node, n.Result, n.Reason)
	}
	want := "fine passed ()\ndrained passed ()\nfirewalled failed ()\ndead skipped (it is dead)\n"
	if got.String() != want {
		t.Errorf("got\n%swant\n%s", &got, want)
	}
	if summarize(d); d.Passed || d.Summary != "on firewalled, port erp: connection refused" {
		t.Errorf("passed: %t, summary: %s", d.Passed, d.Summary)
	}
}

func TestScheduledDrillRunsOnceAndOnlyOnTime(t *testing.T) {
	due := time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC) // 03:00 in Paris
	d := &config.Deployment{Hosts: map[string]config.Host{
		"intake": {Clustered: true, Drill: config.Drill{Cron: "0 3 * * *", Timezone: "Europe/Paris"}},
		"mail":   {Clustered: true},
	}}
	const never = -1000 * time.Hour
	for name, tt := range map[string]struct {
		now, deployed, recorded, attempted time.Duration // relative to due
		want                               int
	}{
		"early":                      {-time.Second, never, never, never, 0},
		"on time":                    {time.Second, never, -24 * time.Hour, never, 1},
		"after an election":          {5 * time.Minute, never, never, never, 1},
		"missed by hours":            {7 * time.Hour, never, never, never, 0},
		"run by the previous leader": {time.Minute, never, 5 * time.Second, never, 0},
		"attempted without a result": {time.Minute, never, never, 5 * time.Second, 0},
		"deployed afterward":         {time.Minute, 30 * time.Second, never, never, 0},
	} {
		s := &pb.State{
			Deployments: []*pb.Deployment{{AtMs: due.Add(tt.deployed).UnixMilli()}},
			Drills:      map[string]*pb.Drill{"intake": {AtMs: due.Add(tt.recorded).UnixMilli()}},
		}
		if got := dueDrills(s, d, map[string]time.Time{"intake": due.Add(tt.attempted)}, due.Add(tt.now)); len(got) != tt.want {
			t.Errorf("%s: due are %v, want %d", name, got, tt.want)
		}
	}
}
