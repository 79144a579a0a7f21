package queues

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

func TestBatchesWithoutAPortRaiseAnAlert(t *testing.T) {
	queues := describeQueues(
		[]queueserver.Queue{{Name: "hr_used~batches", Waiting: 1}, {Name: "empty~batches"}, {Name: "removed~batches", Waiting: 2}},
		func() usage { return usage{batches: map[string]string{"hr.used": "renamed"}} }, time.Now())
	raised := alerts.With(&api.Status{
		Cluster: api.ClusterStatus{Quorum: true},
		Nodes:   []api.NodeStatus{{Name: "a", State: "alive", QueueServer: &api.QueueServer{State: "running", Queues: queues}}},
	}, alerts.Facts{})
	raised = slices.DeleteFunc(raised, func(a api.Attention) bool { return a.Type != "batches-abandoned" })
	if len(raised) != 1 || !queues[2].Unread {
		t.Errorf("alerts: %+v", raised)
	}
}
