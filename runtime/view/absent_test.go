package view

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestAbsentNodeRaisesAlert(t *testing.T) {
	now := time.Now()
	state := &pb.State{Nodes: map[string]*pb.Node{
		"absent":     {},
		"gossiping":  {},
		"new":        {OrderAtMs: now.UnixMilli()},
		"registered": {Registered: 1},
		"removed":    {Order: pb.SetNode_REMOVE},
	}}
	names := absentNodes(state, []api.NodeStatus{{Name: "gossiping"}}, now)
	if !slices.Equal(names, []string{"absent"}) {
		t.Fatalf("absent nodes = %q", names)
	}
	got := alerts.With(&api.Status{Cluster: api.ClusterStatus{Quorum: true, AbsentNodes: names}}, alerts.Facts{})
	if len(got) != 1 || got[0].Type != "node-absent" {
		t.Errorf("alerts = %+v", got)
	}
}
