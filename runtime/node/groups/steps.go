package groups

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/host"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/chains"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

func (g *group) newChains() *chains.Set {
	launcher := g.cfg.Launcher
	return chains.New(chains.Config{
		NewRunner: func(s *planning.Steps) *pipeline.Runner {
			return launcher.RunnerFor(s, func(ctx context.Context, plugin string) (pipeline.Process, error) {
				return g.launchSteps(ctx, plugin, s)
			})
		},
		Build: launcher.BuildSteps, Installed: launcher.HasSteps,
	})
}

func (g *group) launchSteps(ctx context.Context, plugin string, s *planning.Steps) (pipeline.Process, error) {
	leave, err := g.cfg.Gate.Enter(ctx, false)
	if err != nil {
		return nil, err
	}
	defer leave()
	p, err := g.cfg.Launcher.LaunchSteps(ctx, plugin, s, g.log)
	if err != nil {
		return nil, err
	}
	process := &stepProcess{Prepared: p, group: g, host: s.Host, plugin: plugin}
	g.stepProcesses.Store(process, nil)
	go process.reportFailure() // ends with the process
	return process, nil
}

// stepProcess is a process that runs steps for a group.
type stepProcess struct {
	*handler.Prepared
	group        *group
	host, plugin string
}

// reportFailure waits for the process to exit, and reports an unplanned exit.
func (p *stepProcess) reportFailure() {
	<-p.Done()
	if cause := p.Failure(); cause != nil {
		p.group.log.Warn("step process exited", "adapter", p.plugin, "pid", p.PID(), "reason", cause.Error())
		p.group.exits.add(handlerID{p.host, p.plugin}, fmt.Errorf("step process: %w", cause))
	}
}

// Close stops the process, and tracks it if it does not exit.
func (p *stepProcess) Close() error {
	p.group.stepProcesses.Delete(p)
	err := p.Prepared.Close()
	if err != nil {
		p.group.survivors.AddProcess(p.group.tenure.Group, p.host, p.PID(), host.Survivor{Adapter: p.plugin, Err: err, Kill: p.Kill})
	}
	return err
}

// bindSteps gives the plan's locations and ports their steps. The previous plan's steps stay open
// beside them while its endpoints drain.
func (g *group) bindSteps(next *plan) {
	if g.plan != nil {
		g.chains.Plan(append(g.plan.steps(), next.steps()...))
	}
	for name, steps := range next.LocationSteps {
		l := next.locations[name]
		l.Steps = g.chains.Pipeline(steps)
		next.locations[name] = l
	}
	for name, steps := range next.PortSteps {
		policy := next.Ports[name]
		policy.Steps = g.chains.Pipeline(steps)
		next.Ports[name] = policy
	}
	for name, steps := range next.ResponseSteps {
		policy := next.Ports[name]
		policy.ResponseSteps = g.chains.Pipeline(steps)
		next.Ports[name] = policy
	}
}

// steps returns the steps of all locations and ports.
func (p *plan) steps() []*planning.Steps {
	all := slices.AppendSeq(slices.Collect(maps.Values(p.LocationSteps)), maps.Values(p.PortSteps))
	return slices.AppendSeq(all, maps.Values(p.ResponseSteps))
}

// earlierSteps implements exchange.Config.EarlierSteps.
func (g *group) earlierSteps(id uint64) (exchange.Pipeline, func()) {
	var facts planning.Facts
	var applications []string
	g.cfg.Ledger.View(func(s *pb.State) {
		facts, applications = planning.FactsOf(s, g.tenure.Group), applicationsOf(s, g.tenure.Group)
	})
	var steps *planning.Steps
	if g.cfg.Deployed.FindRetained(func(v *deployed.Version) bool {
		_ = g.cfg.Adapters.Load(g.ctx, adapterinfo.UsedBy(v.Deployment)) // fails only if the group is killed
		node := g.node()
		node.Binary = chosenBinaries{}.chooser(g.cfg.Adapters, v, nil)
		adapters, end := g.cfg.Adapters.With(v.Deployment.Adapters).Facts()
		end() // planning does not run the adapters
		node.Schemas = adapters.Adapters
		steps = planning.StepsWithID(id, facts, v, node)
		return steps != nil
	}, applications...) {
		return g.chains.Pipeline(steps), g.chains.Hold(steps)
	}
	return nil, func() {}
}
