package commands

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// Examiner makes a node connect to the endpoints of the given hosts.
type Examiner interface {
	Examine(ctx context.Context, node string, hosts []string, deployment uint64) ([]api.DrillEndpoint, error)
}

// recordTimeout limits the commit of a drill's result.
const recordTimeout = 10 * time.Second

// drillTarget is the host of a drill, with the cluster's state at its start.
type drillTarget struct {
	host    string
	group   placement.Group
	epoch   uint64
	cluster placement.Cluster
	status  *api.Status
}

// DrillHost implements api.Driller.
func (rn *Runner) DrillHost(ctx context.Context, name string, r api.DrillRequest) (*api.Drill, error) {
	if err := rn.authorizeGroup(ctx, name); err != nil {
		return nil, err
	}
	t, err := rn.drillTarget(ctx, name)
	if err != nil {
		return nil, err
	}
	hosts, successor := []string{name}, ""
	if r.Move {
		if successor, err = t.successor(); err != nil {
			return nil, err
		}
		hosts = t.activeHosts() // they all move
	}
	d := &api.Drill{Host: name, Nodes: rn.examineSuccessors(ctx, t, hosts), Moves: []api.DrillMove{}}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	checked := resultsOf(d, api.DrillPassed)
	if len(checked)+len(resultsOf(d, api.DrillFailed)) == 0 {
		d.Summary = "no other node could be checked" // a readiness or node alert reports the cause
		return d, nil
	}
	if r.Move && len(problemsOf(d)) == 0 {
		d.Moves = rn.moveThereAndBack(ctx, t, successor)
	}
	summarize(d)
	d.Recorded, err = rn.recordDrill(ctx, d, t.group.Name)
	return d, err
}

func (rn *Runner) drillTarget(ctx context.Context, host string) (*drillTarget, error) {
	group, clustered, err := rn.hostGroup(host)
	if err != nil {
		return nil, err
	}
	if !clustered {
		return nil, api.BadRequest("host %s is not clustered: it runs on every member and has no failover to test", host)
	}
	t := &drillTarget{host: host}
	if t.status, err = rn.cfg.View.Status(ctx); err != nil {
		return nil, err
	}
	if !t.status.Cluster.Quorum {
		return nil, api.Unavailable("a drill needs a quorum: %s", t.status.Cluster.QuorumText)
	}
	rn.cfg.Deployed.View(func(s *pb.State) { t.cluster, t.epoch = rn.cfg.Succession.Cluster(s), s.GetGroups()[group].GetEpoch() })
	i := slices.IndexFunc(t.cluster.Groups, func(g placement.Group) bool { return g.Name == group })
	if i < 0 {
		return nil, api.Conflict("the deployment has just changed; try again")
	}
	t.group = t.cluster.Groups[i]
	return t, nil
}

// activeHosts returns the group's hosts that an operator has not stopped.
func (t *drillTarget) activeHosts() (hosts []string) {
	for _, h := range t.status.Hosts {
		if h.Group == t.group.Name && h.State != "stopped" {
			hosts = append(hosts, h.Name)
		}
	}
	return hosts
}

func (t *drillTarget) node(name string) (placement.Node, bool) {
	i := slices.IndexFunc(t.cluster.Nodes, func(n placement.Node) bool { return n.Name == name })
	if i < 0 {
		return placement.Node{}, false
	}
	return t.cluster.Nodes[i], true
}

// skipReason returns why a member cannot be checked, or "". A drained or paused node is checked,
// because it becomes a successor again.
func (t *drillTarget) skipReason(n *api.NodeStatus) string {
	placed, ok := t.node(n.Name)
	switch {
	case n.State == "left" || placed.Leaving:
		return "it is shut down"
	case !ok || n.State == "dead" || n.State == "suspect":
		return "it is " + n.State
	}
	return placement.Refusal(placement.Node{Name: n.Name, Adapters: placed.Adapters}, t.group)
}

// examineSuccessors runs the checks on all possible successors in parallel.
func (rn *Runner) examineSuccessors(ctx context.Context, t *drillTarget, hosts []string) []api.DrillNode {
	members := slices.DeleteFunc(slices.Clone(t.status.Nodes), func(n api.NodeStatus) bool {
		return n.Role == "witness" || n.Name == t.group.Owner || len(t.group.Possible) > 0 && !slices.Contains(t.group.Possible, n.Name)
	})
	results := make([]api.DrillNode, len(members))
	var running sync.WaitGroup
	for i := range members {
		r := &results[i]
		*r = api.DrillNode{Node: members[i].Name, Result: api.DrillSkipped, Reason: t.skipReason(&members[i]), Endpoints: []api.DrillEndpoint{}}
		if r.Reason != "" {
			continue
		}
		running.Go(func() {
			endpoints, err := rn.cfg.Examiner.Examine(ctx, r.Node, hosts, t.status.Cluster.Deployment)
			r.Result, r.Endpoints = api.DrillPassed, append(r.Endpoints, endpoints...)
			switch {
			case err != nil:
				r.Result, r.Reason = api.DrillFailed, err.Error()
			case slices.ContainsFunc(endpoints, func(e api.DrillEndpoint) bool { return e.Problem != "" }):
				r.Result = api.DrillFailed
			}
		})
	}
	running.Wait()
	return results
}

// resultsOf returns the nodes that have the given result.
func resultsOf(d *api.Drill, result string) (nodes []string) {
	for _, n := range d.Nodes {
		if n.Result == result {
			nodes = append(nodes, n.Node)
		}
	}
	return nodes
}

func problemsOf(d *api.Drill) (problems []string) {
	for _, n := range d.Nodes {
		if n.Result == api.DrillFailed && n.Reason != "" {
			problems = append(problems, fmt.Sprintf("on %s: %s", n.Node, n.Reason))
		}
		for _, e := range n.Endpoints {
			if e.Problem != "" {
				problems = append(problems, fmt.Sprintf("on %s, %s %s: %s", n.Node, e.Kind, e.Name, e.Problem))
			}
		}
	}
	for _, m := range d.Moves {
		if m.Problem != "" {
			problems = append(problems, fmt.Sprintf("move from %s to %s: %s", m.From, m.To, m.Problem))
		}
	}
	return problems
}

// summarize sets Passed and Summary.
func summarize(d *api.Drill) {
	problems := problemsOf(d)
	if d.Passed = len(problems) == 0; !d.Passed {
		if d.Summary = problems[0]; len(problems) > 1 {
			d.Summary += " (and " + humanize.Plural(len(problems)-1, "more problem") + ")"
		}
		return
	}
	d.Summary = "checked from " + strings.Join(resultsOf(d, api.DrillPassed), ", ")
	if skipped := resultsOf(d, api.DrillSkipped); len(skipped) > 0 {
		d.Summary += "; skipped " + strings.Join(skipped, ", ")
	}
	for _, m := range d.Moves {
		d.Summary += fmt.Sprintf("; moved to %s in %d ms", m.To, m.GapMS)
	}
}

// recordDrill commits the result, even if the caller has disconnected during a move.
func (rn *Runner) recordDrill(ctx context.Context, d *api.Drill, group string) (recorded bool, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordTimeout)
	defer cancel()
	summary := plaintext.Cut(d.Summary, ledger.MaxDrillSummary)
	err = rn.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_RecordDrill{RecordDrill: &pb.RecordDrill{
		Host: d.Host, Group: group, Passed: d.Passed, Summary: summary,
	}}})
	if err != nil {
		return false, api.Unavailable("the drill's result (%s) was not recorded: %v", summary, err)
	}
	return true, nil
}
