package main

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// openSteps opens an endpoint's processing steps, which loads their keys and finds their programs.
func (v *validator) openSteps(e *endpointResult, d *config.Deployment) {
	cfg := steptrial.Config{Deployment: d, Binaries: v.installed.Binaries(), Resolver: v.resolver}
	cfg.Resolver.CommandDir = v.commandDir
	steps := d.SendPorts[e.Name].Steps
	if e.Side == locationSide {
		cfg.Location, steps = e.Name, d.ReceiveLocations[e.Name].Steps
	} else {
		cfg.Port = e.Name
	}
	v.openStepList(e, cfg, "steps", steps)
	if cfg.Port != "" {
		cfg.Responses = true
		v.openStepList(e, cfg, "response steps", d.SendPorts[e.Name].ResponseSteps)
	}
}

func (v *validator) openStepList(e *endpointResult, cfg steptrial.Config, label string, steps []config.Step) {
	if len(steps) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(v.cmd.Context(), v.live.timeout)
	defer cancel()
	trial, err := steptrial.Open(ctx, cfg)
	if err != nil {
		if e.failed() {
			e.Problem += "; "
		}
		e.Problem += fmt.Sprintf("on this machine: %v", err)
		return
	}
	defer trial.Close()
	e.Steps = append(e.Steps, liveStep{label, "opened " + plural(len(steps), "step")})
	e.Warnings = append(e.Warnings, trial.Warnings...)
}
