package groups

import (
	"context"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/internal/readiness"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/dependencies"
	"github.com/fairlead-io/fairlead/runtime/node/internal/reach"
	"github.com/fairlead-io/fairlead/runtime/node/internal/renewal"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// mountProblems describes the endpoints of a group whose mounts have failed on this node.
type mountProblems map[reach.Endpoint]string

// first returns one problem, always the same, or "".
func (p mountProblems) first() string {
	if len(p) == 0 {
		return ""
	}
	return slices.Min(slices.Collect(maps.Values(p)))
}

// watchMounts checks the mounts of all groups that this node may own, until ctx is done.
func (gs *Groups) watchMounts(ctx context.Context) {
	defer gs.mounts.Close()
	pause.Every(ctx, dependencies.MountsEvery, func() {
		failed := gs.mounts.Check(ctx, gs.cfg.Launcher.Directories(ctx))
		byGroup := map[string]mountProblems{}
		if len(failed) > 0 {
			gs.cfg.Deployed.View(func(s *pb.State) { byGroup = problemsByGroup(s, gs.cfg.Deployed.Now(s), failed) })
		}
		gs.mu.Lock()
		defer gs.mu.Unlock()
		gs.failedMounts = byGroup
	})
}

func problemsByGroup(s *pb.State, v *deployed.Version, failed mountProblems) map[string]mountProblems {
	if v == nil {
		return nil
	}
	names := []string{ownership.Local}
	for _, g := range v.Groups {
		names = append(names, g.Name)
	}
	byGroup := map[string]mountProblems{}
	for _, name := range names {
		used := reach.EndpointsOf(s, v.Deployment, name)
		byGroup[name] = maps.Clone(failed)
		maps.DeleteFunc(byGroup[name], func(e reach.Endpoint, _ string) bool { return !slices.Contains(used, e) })
	}
	return byGroup
}

// mountProblemsOf returns a map that the caller must not modify.
func (gs *Groups) mountProblemsOf(group string) mountProblems {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	return gs.failedMounts[group]
}

// reportMounts adds a warning for each running endpoint, and an obstacle for each group, whose mount has
// failed. The report must already have the running hosts.
func (gs *Groups) reportMounts(to *view.Report) {
	running := mountProblems{}
	for _, group := range gs.Names() {
		maps.Copy(running, gs.mountProblemsOf(group))
	}
	for e, problem := range running {
		code := reasons.SendStalled
		if e.Receive {
			code = reasons.PartnerUnreachable
		}
		if _, runs := to.Hosts[gs.hostOf(renewal.Endpoint{Name: e.Name, Receive: e.Receive})]; runs {
			to.AddWarning(e.Name, e.Receive, code, "node "+gs.cfg.Node+" "+problem)
		}
	}
	gs.mu.Lock()
	defer gs.mu.Unlock()
	for group, problems := range gs.failedMounts {
		if len(problems) == 0 {
			continue
		}
		to.Obstacles = append(to.Obstacles, readiness.Obstacle{
			Groups: []string{group}, Problem: problems.first(),
			Remedy: "mount the file system or restore its server, or leave the node out of possible_owners",
		})
	}
}
