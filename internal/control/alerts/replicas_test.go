package alerts

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestQueueRedundancyAlerts(t *testing.T) {
	replicas := func(n int) api.QueueServer {
		return api.QueueServer{Queues: []api.Queue{{Name: "orders", Replicas: n}}}
	}
	reset := api.QueueServer{Resets: []api.QueueReset{{Queue: "orders", Detected: time.Now()}}}
	for name, c := range map[string]struct {
		servers []api.QueueServer
		want    string
	}{
		"cluster of one":           {[]api.QueueServer{replicas(1)}, ""},
		"three replicas":           {[]api.QueueServer{replicas(3), {}, {}}, ""},
		"count not reported":       {[]api.QueueServer{replicas(0), {}, {}}, ""},
		"two nodes":                {[]api.QueueServer{replicas(1), {}}, "queue orders has 1 of 3 replicas"},
		"three nodes":              {[]api.QueueServer{replicas(2), {}, {}}, "queue orders has 2 of 3 replicas"},
		"reset seen by every node": {[]api.QueueServer{reset, reset, reset}, "queue orders came back empty"},
	} {
		s := &api.Status{Cluster: api.ClusterStatus{Quorum: true}}
		for i, q := range c.servers {
			q.State = "running"
			s.Nodes = append(s.Nodes, api.NodeStatus{Name: string(rune('a' + i)), State: "alive", QueueServer: &q})
		}
		got := Of(s)
		if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || !strings.Contains(got[0].Text, c.want)) {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
	}
}
