package view

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// Host implements api.Backend.
func (v *View) Host(ctx context.Context, name string) (*api.HostStatus, error) {
	s, err := v.Status(ctx)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(s.Hosts, func(h api.HostStatus) bool { return h.Name == name })
	if !s.Cluster.Quorum && s.Cluster.Deployment == 0 {
		return nil, api.Unavailable("the deployment is not known yet: this node has no quorum")
	}
	if i < 0 {
		return nil, api.NotFound("no host %q in the deployment", name)
	}
	return &s.Hosts[i], nil
}

func hostStatuses(state *pb.State, d *config.Deployment, c placement.Cluster, reports map[string]Report) []api.HostStatus {
	next := placement.Standbys(c)
	failovers := countFailovers(state.GetEvents(), time.Now())
	targets := moveTargets(c)
	list := []api.HostStatus{}
	for _, name := range slices.Sorted(maps.Keys(d.Hosts)) {
		h := d.Hosts[name]
		st := api.HostStatus{Name: name, Clustered: h.Clustered}
		if h.Clustered {
			g := state.GetGroups()[d.GroupOf(name)]
			st.Group = d.GroupOf(name)
			fillOwnership(&st, g)
			st.Planned = isPlanned(state, d, g, time.Now())
			st.Standby = next[st.Group].Node
			st.Failovers = failovers[st.Group]
			st.MoveTargets = targets[st.Group]
			if drill := state.GetDrills()[name]; drill != nil {
				st.LastDrill = &api.LastDrill{At: time.UnixMilli(drill.GetAtMs()).UTC(), Passed: drill.GetPassed(), Summary: drill.GetSummary()}
			}
			runs, here := reports[st.Owner].Hosts[name]
			st.Handlers = runs.Handlers
			st.Addresses = addressStatuses(h, runs)
			st.State = clusteredState(g, runs, here && runs.Epoch == st.Epoch, time.Now())
			switch st.State { // the group's reason explains only its last move
			case "draining":
				st.Reason = strings.TrimSuffix("finishing its messages in flight; "+g.GetMovingReason(), "; ")
			case "starting":
				st.Reason = "waiting for node " + st.Owner
				if _, answers := reports[st.Owner]; !answers {
					st.Reason += ", which is not responding"
				}
			}
		} else {
			st.Reason = "not clustered: runs on every member"
			st.State = localState(name, reports, &st)
		}
		addDependencies(&st, d.DependenciesOf(name), state, c)
		if planning.HostStopped(state, name) && st.State != "draining" {
			st.State, st.Reason = "stopped", "stopped by an operator; start it with `fairlead host start "+name+"`"
		} else if why := failure(st.Handlers); why != "" && st.State != "running" {
			st.Reason = why
		}
		list = append(list, st)
	}
	return list
}

// failoverWindow is the period of HostStatus.Failovers.
const failoverWindow = 24 * time.Hour

// countFailovers returns the recent unplanned moves to another node, by group.
func countFailovers(events []*pb.Event, now time.Time) map[string]int {
	counts := map[string]int{}
	for _, e := range events {
		moved := e.GetKind() == "group-owned" && e.GetFrom() != "" && e.GetFrom() != e.GetTo()
		if !moved || now.Sub(time.UnixMilli(e.GetAtMs())) > failoverWindow {
			continue
		}
		dependencyFailed := e.GetCause() == placement.CausePolicy && e.GetSubject().GetDependencyFailed()
		if dependencyFailed || slices.Contains([]string{"death", "lease", "failure"}, e.GetCause()) {
			counts[e.GetGroup()]++
		}
	}
	return counts
}

// moveTargets returns the nodes that a move command accepts, by group.
func moveTargets(c placement.Cluster) map[string][]string {
	targets := map[string][]string{}
	for _, g := range c.Groups {
		for _, n := range c.Nodes {
			if g.Owner != "" && g.Owner != n.Name && placement.Refusal(n, g) == "" {
				targets[g.Name] = append(targets[g.Name], n.Name)
			}
		}
		slices.Sort(targets[g.Name])
	}
	return targets
}

// addressStatuses returns the addresses as the owner reports them, or else the host's own.
func addressStatuses(h config.Host, runs HostReport) []api.AddressStatus {
	all := runs.Addresses
	if len(all) == 0 {
		for _, a := range h.Address {
			all = append(all, api.AddressStatus{Address: a.IP, Interface: a.Interface, State: "down"})
		}
	}
	return all
}

// fillOwnership copies the group's owner, ownership time and reason to a host's status.
func fillOwnership(st *api.HostStatus, g *pb.Group) {
	st.Owner, st.Epoch, st.Reason = g.GetOwner(), g.GetEpoch(), g.GetReason()
	st.Pinned, st.LastOwner, st.Failures = g.GetPinned(), g.GetLastOwner(), len(g.GetFailures())
	if ms := g.GetSinceMs(); ms != 0 {
		since := time.UnixMilli(ms).UTC()
		st.Since = &since
	}
	if ms := g.GetFailedUntilMs(); ms != 0 {
		until := time.UnixMilli(ms).UTC()
		st.FailedUntil = &until
	}
}

// clusteredState returns the state of a clustered host. known is true if the owner has reported
// on the host.
func clusteredState(g *pb.Group, runs HostReport, known bool, now time.Time) string {
	switch {
	case g.GetOwner() == "" && g.GetFailedUntilMs() > now.UnixMilli():
		return "failed"
	case g.GetOwner() == "":
		return "unowned"
	}
	return hostState(runs, known, g.GetMovingTo() != "")
}

// failure returns the last error of the first handler that is not running.
func failure(hs []api.HandlerStatus) string {
	for _, h := range hs {
		if h.State != "running" && h.Error != "" {
			return h.Error
		}
	}
	return ""
}

// hostState returns a clustered host's state on its owner.
func hostState(runs HostReport, known, moving bool) string {
	switch {
	case moving || known && runs.Draining:
		return "draining"
	case !known:
		return "starting"
	}
	return handlersState(runs.Handlers)
}

func handlersState(hs []api.HandlerStatus) string {
	state := "running"
	for _, h := range hs {
		switch h.State {
		case "failed":
			return "failed"
		case "starting":
			state = "starting"
		}
	}
	return state
}

// localState returns the worst state that an unclustered host has on any member.
func localState(name string, reports map[string]Report, st *api.HostStatus) string {
	worst, runs := "running", 0
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		h, ok := reports[node].Hosts[name]
		if !ok {
			continue
		}
		runs++
		st.Handlers = append(st.Handlers, h.Handlers...)
		if state := handlersState(h.Handlers); state != "running" && worst != "failed" {
			worst = state
		}
	}
	if runs == 0 {
		return "stopped"
	}
	return worst
}

// plannedRestartGrace is how long a node may stay down after a clean shutdown before its absence no
// longer counts as planned.
const plannedRestartGrace = 15 * time.Minute

// isPlanned reports whether a group has no owner because of an operator's action.
func isPlanned(s *pb.State, d *config.Deployment, g *pb.Group, now time.Time) bool {
	if g.GetOwner() != "" {
		return false
	}
	switch g.GetLastCause() {
	case placement.CausePolicy: // its hosts are stopped, or it is not allowed on its last owner
		for host := range d.Hosts {
			if d.GroupOf(host) == g.GetName() && !planning.HostStopped(s, host) {
				return false
			}
		}
		return true
	case placement.CauseDrain:
		return s.GetNodes()[g.GetLastOwner()].GetOrder() == pb.SetNode_DRAIN
	case "leave":
		return now.Sub(time.UnixMilli(g.GetSinceMs())) < plannedRestartGrace
	}
	return false
}
