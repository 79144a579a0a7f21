package readiness

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// cluster builds facts. Every node has the ftp adapter; w is a witness.
type cluster struct{ Facts }

// newCluster returns a healthy cluster in which node a owns host intake. Voters are in upper case.
func newCluster(nodes string) *cluster {
	c := &cluster{Facts{Status: &api.Status{Cluster: api.ClusterStatus{Name: "edi", Quorum: true}}}}
	for _, r := range nodes {
		name, role := strings.ToLower(string(r)), "member"
		if name == "w" {
			role = "witness"
		}
		if name != string(r) {
			c.Status.Cluster.Voters = append(c.Status.Cluster.Voters, name)
		}
		c.Status.Nodes = append(c.Status.Nodes, api.NodeStatus{Name: name, Role: role, State: "alive", Adapters: []api.AdapterStatus{{Name: "ftp"}}})
		c.Placement.Nodes = append(c.Placement.Nodes, placement.Node{Name: name, Witness: name == "w", Adapters: []placement.Adapter{{Name: "ftp"}}})
	}
	c.addHost("intake", "a")
	return c
}

func (c *cluster) addHost(name, owner string) {
	c.Status.Hosts = append(c.Status.Hosts, api.HostStatus{Name: name, Group: name, Clustered: true, Owner: owner, State: "running"})
	c.Placement.Groups = append(c.Placement.Groups, placement.Group{Name: name, Owner: owner, Adapters: []placement.Need{{Name: "ftp"}}})
}

// down changes the state of the node at index i, and ends its session.
func (c *cluster) down(i int, state string) {
	c.Status.Nodes[i].State = state
	c.Placement.Nodes = slices.DeleteFunc(c.Placement.Nodes, func(n placement.Node) bool { return n.Name == c.Status.Nodes[i].Name })
}

func (c *cluster) addQueue(q api.Queue) {
	for i := range c.Status.Nodes {
		c.Status.Nodes[i].QueueServer = &api.QueueServer{State: "running"}
	}
	c.Status.Nodes[0].QueueServer.Queues = []api.Queue{q}
}

// assess returns the risks as "node:kind", and all alerts of the status.
func (c *cluster) assess() (risks string, raised []api.Attention) {
	all := Assess(c.Facts)
	for i := range c.Status.Nodes {
		c.Status.Nodes[i].Readiness = all[c.Status.Nodes[i].Name]
	}
	var list []string
	for _, node := range slices.Sorted(maps.Keys(all)) {
		for _, r := range all[node].Risks {
			list = append(list, node+":"+r.Kind)
		}
	}
	return strings.Join(list, " "), alerts.With(c.Status, alerts.Facts{})
}

func TestEachCauseRaisesOneAlert(t *testing.T) {
	unchanged := func(*cluster) {}
	smb := []placement.Adapter{{Name: "smb"}}
	noQueueServer := []Obstacle{{Groups: []string{"intake"}, Problem: "has no queue server", Remedy: "enable it"}}
	for name, tt := range map[string]struct {
		nodes        string
		change       func(*cluster)
		risks, alert string
	}{
		"three members":             {"ABC", unchanged, "", ""},
		"two members and a witness": {"ABW", unchanged, "", ""},
		"cluster of one":            {"A", unchanged, "a:quorum a:host", ""},
		"two members":               {"Ab", unchanged, "a:quorum", "the cluster has only two nodes: if a fails, the cluster loses quorum"},
		"two voters":                {"AB", unchanged, "a:quorum b:quorum", "only two nodes: if a or b fails"},
		"votes pending":             {"Abw", unchanged, "a:quorum", "fewer than three nodes vote"},
		"witness shut down":         {"ABW", func(c *cluster) { c.down(2, "left") }, "a:quorum b:quorum", "node w is shut down: if a or b fails"},
		"successor shut down":       {"ABW", func(c *cluster) { c.down(1, "left") }, "a:quorum a:host w:quorum", "node b is shut down: if a or w fails"},
		"successor dead":            {"ABW", func(c *cluster) { c.down(1, "dead") }, "a:quorum a:host w:quorum", "node b is dead"},
		"successor suspect":         {"ABW", func(c *cluster) { c.Status.Nodes[1].State = "suspect" }, "a:quorum a:host w:quorum", "node b is suspect"},
		"one of five shut down":     {"ABCDE", func(c *cluster) { c.down(4, "left") }, "", ""},
		"voter unknown to gossip": {"ABW", func(c *cluster) {
			c.down(1, "dead")
			c.Status.Nodes = slices.Delete(c.Status.Nodes, 1, 2)
		}, "a:quorum a:host w:quorum", "node b is not running"},
		"voter just removed": {"ABW", func(c *cluster) {
			c.down(1, "dead")
			c.Status.Nodes = slices.Delete(c.Status.Nodes, 1, 2)
			c.Removed = map[string]bool{"b": true}
		}, "a:quorum a:host w:quorum", "node b is being removed"},
		"successor drained": {"ABW", func(c *cluster) {
			c.Status.Nodes[1].State, c.Placement.Nodes[1].Draining = "draining", true
		}, "a:host", "node b is drained"},
		"adapter missing": {"ABW", func(c *cluster) {
			c.addHost("mail", "a")
			c.Placement.Nodes[1].Adapters = smb
		}, "a:host a:host", "on node b, adapter ftp is missing: if a fails, host intake stops (and 1 more host)"},
		"adapter on another successor": {"ABC", func(c *cluster) { c.Placement.Nodes[1].Adapters = smb }, "", ""},
		"no adapters at all": {"ABW", func(c *cluster) {
			c.Placement.Nodes[1].Adapters, c.Status.Nodes[1].Adapters = nil, nil
		}, "a:host", "node b has no adapters"},
		"one possible owner": {"ABC", func(c *cluster) { c.Placement.Groups[0].Possible = []string{"a"} }, "a:host", "possible_owners allows no other member"},
		"moved by hand":      {"ABW", func(c *cluster) { c.Placement.Groups[0].Pinned = "a" }, "", ""},
		"hard anti-affinity": {"ABW", func(c *cluster) {
			c.addHost("mail", "b")
			c.Placement.Groups[0].AntiAffinity = []placement.Affinity{{Group: "mail", Hard: true}}
		}, "a:host b:host", "hard anti_affinity"},
		"one member": {"ABW", func(c *cluster) {
			c.Status.Nodes[1].Role, c.Placement.Nodes[1].Witness = "witness", true
		}, "a:host", "only one member"},
		"obstacle on any successor": {"ABC", func(c *cluster) {
			c.Obstacles = map[string][]Obstacle{"c": noQueueServer}
		}, "a:host", "node c has no queue server: if a fails, host intake may stall"},
		"obstacle on an excluded node": {"ABC", func(c *cluster) {
			c.Obstacles, c.Placement.Groups[0].Possible = map[string][]Obstacle{"c": noQueueServer}, []string{"a", "b"}
		}, "", ""},
		"failed drill": {"ABC", func(c *cluster) {
			c.Status.Hosts[0].LastDrill = &api.LastDrill{Summary: "connection refused"}
		}, "a:host", "host intake failed its failover drill: connection refused"},
		"unclustered host on one node": {"ABC", func(c *cluster) {
			c.Status.Hosts = append(c.Status.Hosts, api.HostStatus{Name: "out", State: "running"})
			c.Status.SendPorts = []api.PortStatus{{Host: "out", Adapter: "smb", State: "ready"}}
			c.Placement.Nodes[2].Adapters = smb
		}, "c:host", "adapter smb is missing: if c fails, host out stops"},
		"replicated queue": {"ABC", func(c *cluster) { c.addQueue(api.Queue{Name: "q", Replicas: 3}) }, "", ""},
		"queue with one replica": {"ABC", func(c *cluster) {
			c.addQueue(api.Queue{Name: "q", Replicas: 1, Holders: []string{"b"}})
		}, "b:queue", "queue q "},
		"replica missing": {"ABC", func(c *cluster) {
			c.addQueue(api.Queue{Name: "q", Replicas: 3, Missing: []string{"c"}})
		}, "a:queue b:queue", "queue q "},
		"queue servers count a fourth node": {"ABC", func(c *cluster) {
			c.addQueue(api.Queue{Name: "q", Replicas: 3})
			c.Status.Nodes[0].QueueServer.Servers = 4
		}, "a:queue b:queue c:queue", "if a or b or c fails, the queue servers lose quorum"},
		"content on one disk": {"ABC", func(c *cluster) {
			c.Status.ReceiveLocations = []api.LocationStatus{{Name: "in", KeptOn: map[string]int{"b": 2}}}
		}, "b:content", "on the disk of node b"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(tt.nodes)
			tt.change(c)
			before := fmt.Sprint(c.Placement)
			risks, raised := c.assess()
			if risks != tt.risks {
				t.Errorf("risks are %q, want %q", risks, tt.risks)
			}
			if tt.alert == "" && len(raised) > 0 || tt.alert != "" && (len(raised) != 1 || !strings.Contains(raised[0].Text, tt.alert)) {
				t.Errorf("alerts are %+v, want %q", raised, tt.alert)
			}
			if after := fmt.Sprint(c.Placement); after != before {
				t.Errorf("Assess changed its input from %s to %s", before, after)
			}
		})
	}
}

func TestRestartIsPlannedUntilOverdue(t *testing.T) {
	for _, restarting := range []bool{true, false} {
		c := newCluster("ABW")
		c.down(2, "left")
		c.Restarting = map[string]bool{"w": restarting}
		if _, raised := c.assess(); len(raised) != 1 || raised[0].Planned != restarting || !alerts.IsFailoverRisk(&raised[0]) {
			t.Errorf("restarting %t: alerts are %+v", restarting, raised)
		}
	}
}
