package alerts

import (
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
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
		"queue orders is missing its replica on node-b":                      {State: "running", MaxBytes: 1 << 30, Queues: []api.Queue{{Name: "orders", Missing: []string{"node-b"}}}},
	} {
		lines := With(server(q), Facts{})
		switch {
		case want == "" && len(lines) > 0:
			t.Errorf("unexpected alert %q", lines[0].Text)
		case want != "" && (len(lines) != 1 || !strings.Contains(lines[0].Text, want)):
			t.Errorf("got %+v, want one alert with %q", lines, want)
		}
	}
}

func TestQueueDamageAlerts(t *testing.T) {
	losses := func(all ...apitypes.QueueLoss) api.QueueServer {
		return api.QueueServer{State: "running", MaxBytes: 1 << 30, Losses: all}
	}
	skip := func(first, last uint64) apitypes.QueueLoss {
		return apitypes.QueueLoss{Queue: "orders", Reader: "r", First: first, Last: last}
	}
	for _, row := range []struct {
		a, b api.QueueServer
		want []string
	}{
		{api.QueueServer{State: "failed", Damaged: true}, losses(), []string{"the queue replicas on node a are damaged and offline"}},
		{api.QueueServer{State: "running", MaxBytes: 1 << 30, DamagedCopy: "/d"}, losses(), []string{"node a has replaced its damaged queue replicas"}},
		{losses(skip(1, 9)), losses(skip(1, 9)), []string{"reader r of queue orders may have skipped messages between 1 and 9"}},
		{losses(skip(1, 9)), losses(skip(4, 4)), []string{"reader r of queue orders may have skipped message 4"}},
		{losses(skip(4, 4)), losses(skip(7, 7)), []string{"reader r of queue orders may have skipped message 4", "reader r of queue orders may have skipped message 7"}},
		{losses(skip(1, 9), apitypes.QueueLoss{Queue: "orders", First: 4}), losses(), []string{"queue orders may have lost messages from 4 on"}},
	} {
		var got []string
		for _, a := range With(&api.Status{
			Cluster: api.ClusterStatus{Quorum: true},
			Nodes:   []api.NodeStatus{{Name: "a", State: "alive", QueueServer: &row.a}, {Name: "b", State: "alive", QueueServer: &row.b}},
		}, Facts{}) {
			got = append(got, a.Title)
		}
		if !slices.Equal(got, row.want) {
			t.Errorf("got %q, want %q", got, row.want)
		}
	}
}
