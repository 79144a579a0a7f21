package groups

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// minPoll and maxPoll are the limits of the backoff when polling for progress.
const (
	minPoll = 10 * time.Millisecond
	maxPoll = 500 * time.Millisecond
)

// AwaitApplied waits until this node has fully applied a deployment, or until ctx is done. It
// returns what is still pending, one sentence each. waits is true if that may change soon.
func (gs *Groups) AwaitApplied(ctx context.Context, deployment uint64) (missing []string, waits bool) {
	for polls := 0; ; polls++ {
		missing, waits = gs.pending(deployment)
		if !waits || !pause.For(ctx, pause.Doubling(minPoll, maxPoll, polls)) {
			return missing, waits
		}
	}
}

// pending returns the parts of this node that have not applied the deployment.
func (gs *Groups) pending(deployment uint64) (missing []string, waits bool) {
	say := func(format string, args ...any) {
		missing = append(missing, fmt.Sprintf("node %s: ", gs.cfg.Node)+fmt.Sprintf(format, args...))
	}
	owned, known := []string{ownership.Local}, false
	application := appname.Default
	gs.cfg.Ledger.View(func(s *pb.State) {
		ds := s.GetDeployments()
		known = len(ds) > 0 && ds[len(ds)-1].GetVersion() >= deployment
		if i := slices.IndexFunc(ds, func(d *pb.Deployment) bool { return d.GetVersion() == deployment }); i >= 0 {
			application = ledger.ApplicationOf(ds[i])
		}
		for _, name := range slices.Sorted(maps.Keys(s.GetGroups())) {
			if s.GetGroups()[name].GetOwner() == gs.cfg.Node && appname.Of(name) == application {
				owned = append(owned, name)
			}
		}
	})
	if !known {
		say("its replica of the ledger does not have the deployment yet")
		return missing, true
	}
	running := map[string]*group{}
	for _, g := range gs.list() {
		running[g.tenure.Group] = g
	}
	if running[ownership.Local] == nil {
		say("it cannot run anything at the moment; see `fairlead node list`")
		return missing, true
	}
	for _, name := range owned {
		switch g := running[name]; {
		case g == nil || g.appliedPlan() == nil:
			say("%s has not started", described(name))
			waits = true
		case g.follows.Load() < deployment:
			say("%s is finishing work in flight from the previous deployment", described(name))
			waits = true
		default:
			starting := g.unready(application, say)
			waits = waits || starting
		}
	}
	return missing, waits
}

func described(group string) string {
	if group == ownership.Local {
		return "an unclustered host"
	}
	return "group " + group
}

// unready reports an application's handlers, endpoints and steps that are not running. It returns
// true if any of them is starting.
func (g *group) unready(application string, say func(string, ...any)) (starting bool) {
	starting = g.unmetDependencies(application, say)
	for _, h := range g.runningHandlers() {
		if appname.Of(h.id.host) != application {
			continue
		}
		switch st := h.state(); {
		case st.State == "running":
		case st.Error != "":
			say("host %s: handler %s is %s: %s", h.id.host, st.Adapter, st.State, st.Error)
			starting = starting || st.State == "starting"
		default:
			say("host %s: handler %s is %s", h.id.host, st.Adapter, st.State)
			starting = starting || st.State == "starting"
		}
		for _, e := range h.Pending() {
			if e.Err != nil {
				say("host %s: endpoint %s failed to open: %v", h.id.host, e.Name, e.Err)
			} else {
				say("host %s: endpoint %s is opening", h.id.host, e.Name)
				starting = true
			}
		}
	}
	for _, a := range g.addresses.Status() {
		if a.State != "up" {
			say("address %s is not up: %s", a.Address, cmp.Or(a.Reason, a.State))
			starting = starting || a.State == "waiting"
		}
	}
	for _, h := range g.chains.Health() {
		switch {
		case appname.Of(h.Endpoint) != application:
		case h.Opening:
			say("the steps of %s are opening", h.Endpoint)
			starting = true
		case h.Error != "":
			say("the steps of %s failed to open: %s", h.Endpoint, h.Error)
		}
	}
	return starting
}

// unmetDependencies reports an application's unmet dependencies. It returns true if any of them is
// still being checked.
func (g *group) unmetDependencies(application string, say func(string, ...any)) (checking bool) {
	p := g.appliedPlan()
	for _, name := range slices.Sorted(maps.Keys(p.Blocked)) {
		if appname.Of(name) == application {
			say("%s", p.Blocked[name])
		}
	}
	for _, h := range p.Hosts {
		if appname.Of(h.Name) != application {
			continue
		}
		for _, text := range g.cfg.Dependencies.Pending(h.Name) {
			say("%s", text)
			checking = true
		}
	}
	return checking
}
