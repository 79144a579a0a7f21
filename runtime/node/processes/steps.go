package processes

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/planning"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// LaunchSteps starts a process of a plugin that provides steps, within the limits of s.
func (l *Launcher) LaunchSteps(ctx context.Context, plugin string, s *planning.Steps, log *slog.Logger) (*handler.Prepared, error) {
	binary, err := l.binary(s.Endpoint, plugin, s.Binaries[plugin])
	if err != nil {
		return nil, err
	}
	env := l.cfg.Env
	isTrial := s.Host == "" // the steps are only examined, or run in the workbench
	if isTrial {
		env = append(slices.Clip(env), checkwarning.TrialEnv+"=1")
	}
	p, err := handler.Prepare(ctx, handler.PrepareSpec{
		Binary: binary, RuntimeDir: l.cfg.RuntimeDir, Inherit: l.cfg.Inherit, Env: env, Log: log, Host: s.Host, Memory: s.Memory,
	})
	if err == nil && !isTrial {
		l.cfg.Debug.announce(plugin, Debuggee{PID: p.PID(), Path: binary.Path, Host: s.Host, Runs: "steps"})
	}
	return p, err
}

// RunnerFor returns a runner for steps with the plugins of s, which starts its processes with launch.
func (l *Launcher) RunnerFor(s *planning.Steps, launch func(ctx context.Context, plugin string) (pipeline.Process, error)) *pipeline.Runner {
	pluginOf := func(step string) (string, error) { return l.pluginOf(s, step) }
	extracts := func(step string) bool {
		_, info, err := handler.LookupStep(l.pluginsOf(s).List(), step)
		return err != nil || slices.ContainsFunc(info.GetContext(), func(name string) bool { return strings.HasPrefix(name, "custom.") })
	}
	pure := func(step string) bool {
		_, info, err := l.lookupStep(s, step)
		return err == nil && info.GetPure() && !info.GetSplits()
	}
	cfg := pipeline.Config{PluginOf: pluginOf, Extracts: extracts, Pure: pure, Launch: launch, CommandDir: l.cfg.Commands.CommandDir}
	if l.cfg.Debug.Adapter != "" {
		cfg.OpenTimeout = protocol.DebugTimeout // it also limits the periodic checks of open steps
		cfg.Pure = nil                          // a breakpoint would make a shared call time out
	}
	return pipeline.NewRunner(cfg)
}

// pluginOf returns the name of the plugin that provides a step.
func (l *Launcher) pluginOf(s *planning.Steps, step string) (string, error) {
	binary, _, err := l.lookupStep(s, step)
	return binary.Name, err
}

// lookupStep returns the plugin that provides a step. It prefers the one that the deployment was
// validated with, because pins and the choice of owners apply to that plugin.
func (l *Launcher) lookupStep(s *planning.Steps, step string) (handler.Binary, *adapterpb.StepDescription, error) {
	found := l.pluginsOf(s).List()
	if name := l.cfg.Deployed.Newest().ApplicationOf(s.Endpoint).StepAdapters[step]; name != "" {
		binary, err := l.binary(s.Endpoint, name, s.Binaries[name])
		if err != nil {
			return handler.Binary{}, nil, err
		}
		found = []handler.Binary{binary}
	}
	return handler.LookupStep(found, step)
}

// HasSteps reports whether this node has the plugins for all of the steps.
func (l *Launcher) HasSteps(s *planning.Steps) bool {
	return !slices.ContainsFunc(s.List, func(step config.Step) bool {
		_, err := l.pluginOf(s, step.Step)
		return err != nil
	})
}

// BuildSteps converts steps for a runner. Their references are resolved on this node.
func (l *Launcher) BuildSteps(s *planning.Steps) ([]pipeline.Step, error) {
	env := stepconfig.Env{Files: s.Files, Resolver: l.cfg.Resolver}
	if s.Receive {
		env.Location, env.Adapter = s.Endpoint, s.Adapter
	} else {
		env.AdapterOf = func(location string) string { return l.deployment().ReceiveLocations[location].Adapter }
	}
	built, err := stepconfig.Build(s.List, env)
	for i := range built {
		l.confineStep(s, s.List[i], &built[i])
		if l.cfg.Debug.covers(l.deployment().StepAdapters[built[i].Name]) {
			built[i].Timeout = protocol.DebugTimeout
		}
	}
	return built, err
}

// deployment returns the newest deployment, which is empty if there is none.
func (l *Launcher) deployment() *config.Deployment {
	if v := l.cfg.Deployed.Newest(); v != nil {
		return v.Deployment
	}
	return &config.Deployment{}
}

// stepsRunFor returns the steps of a location and of the ports that it sends to.
func stepsRunFor(d *config.Deployment, location string, ports []string) (all []*planning.Steps) {
	if l := d.ReceiveLocations[location]; len(l.Steps) > 0 {
		all = append(all, &planning.Steps{Endpoint: location, Host: l.Host, Receive: true, Adapter: l.Adapter, List: l.Steps, Files: d.Files})
	}
	for _, name := range ports {
		if p := d.SendPorts[name]; len(p.Steps) > 0 {
			all = append(all, &planning.Steps{Endpoint: name, Host: p.Host, List: p.Steps, Files: d.Files})
		}
		if p := d.SendPorts[name]; len(p.ResponseSteps) > 0 {
			all = append(all, &planning.Steps{Endpoint: name, Host: p.Host, Response: true, List: p.ResponseSteps, Files: d.Files})
		}
	}
	return all
}

// examineSteps opens steps in processes of their own, and returns the first problem. It omits their
// warnings, because the current owner reports those.
func (l *Launcher) examineSteps(ctx context.Context, location string, all []*planning.Steps) (problem string) {
	ctx, cancel := context.WithTimeout(ctx, examineTimeout)
	defer cancel()
	scope := &planning.Steps{Endpoint: location}
	runner := l.RunnerFor(scope, func(ctx context.Context, plugin string) (pipeline.Process, error) {
		p, err := l.LaunchSteps(ctx, plugin, scope, l.cfg.Log)
		if err != nil {
			return nil, err // not p: a nil pointer in an interface is not nil
		}
		return p, nil
	})
	defer runner.Close()
	for _, s := range all {
		built, err := l.BuildSteps(s)
		if err == nil {
			_, err = runner.Chain(s.Endpoint, built).Warnings(ctx)
		}
		if err != nil {
			return "steps of " + s.Endpoint + ": " + err.Error()
		}
	}
	return ""
}
