package view

import (
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
)

// addDependencies adds the results of every member that may run the host, and corrects the state of
// a host that they keep from running.
func addDependencies(st *api.HostStatus, dependencies []config.HostDependency, state *pb.State, c placement.Cluster) {
	if len(dependencies) == 0 {
		return
	}
	var possible []string
	if i := slices.IndexFunc(c.Groups, func(g placement.Group) bool { return g.Name == st.Group }); i >= 0 {
		possible = c.Groups[i].Possible
	}
	sessions := planning.NewestSessions(state)
	for _, d := range dependencies {
		for _, node := range slices.Sorted(maps.Keys(sessions)) {
			if sessions[node].GetRole() != "witness" && (len(possible) == 0 || slices.Contains(possible, node)) {
				st.Dependencies = append(st.Dependencies, dependencyStatus(d.Name, node, sessions[node].GetDependencies()[d.ID]))
			}
		}
	}
	if !st.Clustered {
		st.Reason += " that meets its dependencies"
	} else if why := planning.FailedDependency(sessions[st.Owner].GetDependencies(), dependencies); why != "" && st.State != "draining" {
		st.State, st.Reason = "stopped", why
		if len(st.Handlers) > 0 {
			st.State = "draining"
		}
	}
}

func dependencyStatus(name, node string, result *pb.DependencyState) apitypes.DependencyStatus {
	st := apitypes.DependencyStatus{Name: name, Node: node, State: "pending", Error: result.GetError()}
	if result != nil {
		st.State, st.Since = "met", api.Time(time.UnixMilli(result.GetSinceMs()))
	}
	if st.Error != "" {
		st.State = "failed"
	}
	return st
}

func dependencySamples(own *pb.Session) (samples []telemetry.DependencySample) {
	for _, d := range own.GetDependencies() {
		samples = append(samples, telemetry.DependencySample{Host: d.GetHost(), Name: d.GetName(), Met: d.GetError() == ""})
	}
	return samples
}
