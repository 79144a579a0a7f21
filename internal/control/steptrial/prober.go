package steptrial

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Prober checks whether steps can be opened. It keeps their plugins running between checks.
type Prober struct {
	cfg    Config
	runner *pipeline.Runner
}

// NewProber needs no deployment in cfg. Call Close when done.
func NewProber(cfg Config) *Prober {
	return &Prober{cfg, (&Trial{cfg: cfg}).newRunner()}
}

// Probe opens a step and closes it again.
func (p *Prober) Probe(ctx context.Context, s config.Step, files map[string][]byte) error {
	built, err := stepconfig.Build([]config.Step{s}, stepconfig.Env{Files: files, Resolver: p.cfg.Resolver})
	if err != nil {
		return err
	}
	chain := p.runner.Chain(s.Step, built)
	defer chain.Close()
	_, err = chain.Warnings(ctx)
	return err
}

// Close stops the plugins.
func (p *Prober) Close() { warnAboutCleanup(p.cfg.Log, p.runner.Close()) }
