package alerts

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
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
		got := With(s, Facts{})
		if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || !strings.Contains(got[0].Text, c.want)) {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
	}
}

func TestOneAbsentNodeIsOneAlert(t *testing.T) {
	quorumRisk := &api.Readiness{Risks: []api.Risk{{Kind: api.RiskQuorum, Alert: true, Cause: "node c is not running", StoppedNode: "c"}}}
	for name, c := range map[string]struct {
		reported  string
		voters    []string
		others    []api.NodeStatus
		readiness *api.Readiness
		want      string
	}{
		"unknown to the queue servers": {natsstore.AbsentNode, []string{"a", "b", "c"}, nil, quorumRisk, "node c is not running"},
		"unknown only to gossip":       {"c", []string{"a", "b", "c"}, nil, quorumRisk, "node c is not running"},
		"not a voter":                  {natsstore.AbsentNode, []string{"a", "b"}, nil, nil, "queues are missing a replica on an absent node"},
		"not needed for a quorum":      {"c", []string{"a", "b"}, []api.NodeStatus{{Name: "c", State: "left"}}, nil, "queues are missing a replica on node c"},
	} {
		server := &api.QueueServer{State: "running"}
		for _, queue := range []string{"orders", "invoices", "notices"} {
			server.Queues = append(server.Queues, api.Queue{Name: queue, Replicas: 3, Missing: []string{c.reported}})
		}
		s := &api.Status{Cluster: api.ClusterStatus{Quorum: true, Voters: c.voters}}
		s.Nodes = append(c.others, api.NodeStatus{Name: "a", State: "alive", QueueServer: server, Readiness: c.readiness}, api.NodeStatus{Name: "b", State: "alive"})
		if got := With(s, Facts{}); len(got) != 1 || got[0].Title != c.want || !strings.Contains(got[0].Text, "missing a replica") {
			t.Errorf("%s: got %+v, want only %q", name, got, c.want)
		}
	}
}
