package alerts

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestQueueServerAlerts(t *testing.T) {
	server := func(q api.QueueServer) *api.Status {
		return &api.Status{
			Cluster: api.ClusterStatus{Quorum: true},
			Nodes:   []api.NodeStatus{{Name: "node-a", State: "alive", QueueServer: &q}, {Name: "node-b", State: "alive"}},
		}
	}
	for want, q := range map[string]api.QueueServer{
		"": {State: "running", Bytes: 10, MaxBytes: 1 << 30, Queues: []api.Queue{{Name: "orders", Waiting: 5}}},
		"queue server of node node-a has failed: the disk is broken":         {State: "failed", Reason: "the disk is broken"},
		"has used 900 of 1024 MiB, with the largest backlog in queue orders": {State: "running", Bytes: 900 << 20, MaxBytes: 1 << 30, Queues: []api.Queue{{Name: "orders", Waiting: 5}, {Name: "mails"}}},
		"queue orders is missing its replica on node-c":                      {State: "running", MaxBytes: 1 << 30, Queues: []api.Queue{{Name: "orders", Missing: []string{"node-c"}}}},
	} {
		lines := Of(server(q))
		switch {
		case want == "" && len(lines) > 0:
			t.Errorf("unexpected alert %q", lines[0].Text)
		case want != "" && (len(lines) != 1 || !strings.Contains(lines[0].Text, want)):
			t.Errorf("got %+v, want one alert with %q", lines, want)
		}
	}
}
