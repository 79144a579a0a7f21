// Package readiness computes, for each node, what stops or is lost if that node fails now.
//
// Assess is a pure function. Alerts, metrics, `node show`, `node drain` and `doctor` all present its
// result. It does not connect to endpoints: that is the job of a drill.
package readiness

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// Facts is the input of Assess.
type Facts struct {
	// Status is the status of a cluster that has a quorum.
	Status    *api.Status
	Placement placement.Cluster
	// Obstacles are the results of the nodes' self-checks, by node.
	Obstacles map[string][]Obstacle
	// Restarting is the set of nodes that were shut down recently and are expected back.
	Restarting map[string]bool
	// Removed is the set of nodes that an operator has removed. They remain voters for a moment.
	Removed map[string]bool
}

// Obstacle is a reason why a node could not run some groups, although placement may choose it.
type Obstacle struct {
	Groups []string
	// Problem continues a sentence that starts with the node's name, such as "has no queue server".
	Problem string
	Remedy  string
}

// Assess returns the readiness of every node that is running, by name.
func Assess(f Facts) map[string]*api.Readiness {
	a := newAssessment(f)
	all := map[string]*api.Readiness{}
	for name := range a.nodes {
		if a.running(name) {
			risks := slices.Concat(a.quorum(name), a.clusteredHosts(name), a.localHosts(name), a.queues(name), a.content(name))
			all[name] = &api.Readiness{Risks: append([]api.Risk{}, risks...)}
		}
	}
	return all
}

type assessment struct {
	Facts
	nodes map[string]*api.NodeStatus
	// hosts has the clustered hosts by group.
	hosts map[string][]*api.HostStatus
	// standalone is true for a cluster of one, which does not promise to survive a failure.
	standalone bool
}

func newAssessment(f Facts) *assessment {
	a := &assessment{Facts: f, nodes: map[string]*api.NodeStatus{}, hosts: map[string][]*api.HostStatus{}}
	for i, n := range f.Status.Nodes {
		a.nodes[n.Name] = &f.Status.Nodes[i]
	}
	for i, h := range f.Status.Hosts {
		if h.Clustered && h.State != "stopped" {
			a.hosts[h.Group] = append(a.hosts[h.Group], &f.Status.Hosts[i])
		}
	}
	a.standalone = len(a.nodes) == 1 && len(f.Status.Cluster.Voters) <= 1
	return a
}

func (a *assessment) running(node string) bool {
	n := a.nodes[node]
	return n != nil && n.State != "dead" && n.State != "left"
}

// healthy reports whether the node can be relied on to vote and to take over.
func (a *assessment) healthy(node string) bool {
	n := a.nodes[node]
	return a.running(node) && n.State != "suspect" && (n.DataDir == nil || n.DataDir.WriteError == "")
}

// cause is the reason for a risk.
type cause struct {
	text, remedy string
	// reported is true if another alert already covers this cause.
	reported    bool
	planned     bool
	stoppedNode string
}

func (c cause) risk(kind, name, effect string) api.Risk {
	return api.Risk{Kind: kind, Name: name, Effect: effect, Cause: c.text, Remedy: c.remedy, Alert: !c.reported, Planned: c.planned, StoppedNode: c.stoppedNode}
}

var onlyNode = cause{
	text: "the cluster has only one node", remedy: "add two nodes with `fairlead cluster token create`; one of them can be a witness", reported: true,
}

// unavailable returns the cause for a node that is down, unhealthy, drained or paused.
func (a *assessment) unavailable(node string) cause {
	start := "start it, or remove it permanently with `fairlead node remove " + node + "`"
	switch n := a.nodes[node]; {
	case n == nil && a.Removed[node]:
		return cause{text: "node " + node + " is being removed", remedy: "this takes a few seconds; if it persists, check the leader's log"}
	case n == nil: // gossip has forgotten it, or has not seen it since this node started
		return cause{text: "node " + node + " is not running", remedy: start, stoppedNode: node}
	case n.State == "left":
		return cause{text: "node " + node + " is shut down", remedy: start, planned: a.Restarting[node], stoppedNode: node}
	case n.State == "dead":
		return cause{text: "node " + node + " is dead", remedy: start, reported: true}
	case !a.healthy(node):
		return cause{text: "node " + node + " is unhealthy", remedy: "see `fairlead status`", reported: true}
	default:
		return cause{text: fmt.Sprintf("node %s is %s", node, n.State), remedy: "run `fairlead node uncordon " + node + "`", reported: true}
	}
}

func (a *assessment) quorum(failed string) []api.Risk {
	voters, remaining := a.Status.Cluster.Voters, 0
	for _, v := range voters {
		if v != failed && a.healthy(v) {
			remaining++
		}
	}
	if !slices.Contains(voters, failed) || 2*remaining > len(voters) {
		return nil
	}
	return []api.Risk{a.tooFewVoters().risk(api.RiskQuorum, "", "the cluster loses quorum and all hosts stop")}
}

func (a *assessment) tooFewVoters() cause {
	if a.standalone {
		return onlyNode
	}
	for _, v := range a.Status.Cluster.Voters {
		if !a.healthy(v) {
			return a.unavailable(v)
		}
	}
	if len(a.nodes) < 3 {
		return cause{
			text:   "the cluster has only two nodes",
			remedy: "add a member or a witness: run `fairlead cluster token create`, then the printed command on a third machine, with --witness for a witness",
		}
	}
	for _, node := range slices.Sorted(maps.Keys(a.nodes)) {
		if !a.healthy(node) {
			return a.unavailable(node)
		}
	}
	return cause{
		text:   "fewer than three nodes vote",
		remedy: "new nodes become voters a few seconds after they catch up; if this persists, check the leader's log",
	}
}
