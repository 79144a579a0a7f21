// Package workbench runs the engine of `fairlead test` on a node, for a draft and a sample.
//
// It opens no endpoint, and has no access to the cluster's counters. A node does one run at a time, in
// processes that no host uses. Package access checks the caller's rights, and records each use.
package workbench

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/flowtest"
	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/deployments"
	"github.com/fairlead-io/fairlead/runtime/node/internal/grants"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
)

const (
	runTimeout = 30 * time.Second
	// maxOutput limits the output of each step, and that of all ports together.
	maxOutput = 32 << 20
	// maxMemory limits each process.
	maxMemory = 1 << 30
)

// Config configures a Bench.
type Config struct {
	Node     string
	Witness  bool
	Deployer *deployments.Deployer
	Deployed *deployed.Cache
	Grants   *grants.Store
	Adapters *adapters.Binaries
	Launcher *processes.Launcher
	Resolver config.Resolver
	// ScratchDir holds the content of the current run.
	ScratchDir string
	// ApplicationDir and ReadApplication are set only under `fairlead dev`.
	ApplicationDir  string
	ReadApplication func() (parts []config.Part, set []string, err error)
	Log             *slog.Logger
}

// Bench is a node's workbench. Safe for concurrent use.
type Bench struct {
	cfg  Config
	slot *slot
}

var _ api.Workbench = (*Bench)(nil)

// New returns a Bench. Call StopWorkbench when done.
func New(cfg Config) *Bench {
	_ = os.RemoveAll(cfg.ScratchDir) // left by a crash; a run reports it if this fails
	return &Bench{cfg: cfg, slot: newSlot(cfg.Launcher, cfg.Resolver.CommandDir, cfg.Log)}
}

// StopWorkbench stops the processes. A run in progress fails.
func (b *Bench) StopWorkbench(context.Context) error {
	b.slot.close()
	return nil
}

// IsDevelopment implements api.Workbench.
func (b *Bench) IsDevelopment() bool { return b.cfg.ApplicationDir != "" }

// RunWorkbench implements api.Workbench.
func (b *Bench) RunWorkbench(ctx context.Context, r apitypes.WorkbenchRunRequest) (*apitypes.WorkbenchRun, error) {
	if err := b.checkNode(ctx, r.Draft.Application); err != nil {
		return nil, err
	}
	release, err := b.slot.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	defer os.RemoveAll(b.cfg.ScratchDir)
	project := filepath.Join(b.cfg.ScratchDir, "application")
	dir, err := flowtest.PathOf(project, cmp.Or(r.SaveAs, "sample"))
	if err == nil {
		err = flowtest.Write(dir, &r.Case)
	}
	if err != nil {
		return nil, api.BadRequest("%v", err)
	}
	edited, err := b.edit(ctx, r.Draft)
	if err != nil {
		return nil, err
	}
	d, err := b.admit(ctx, r.Draft.Application, edited)
	if err != nil {
		return nil, err
	}
	if err := checkEntry(d, r.Case); err != nil {
		return nil, err
	}
	run, err := b.trace(ctx, d, dir, flowtest.TraceOptions{Record: r.SaveAs != "", RunPrograms: r.RunPrograms})
	switch {
	case err != nil || r.SaveAs == "":
		return run, err
	case run.Problem != "":
		return nil, api.Conflict("cannot save the test, because its run is incomplete: %s", run.Problem)
	case b.IsDevelopment():
		run.SavedTo, err = b.save(dir)
	default:
		err = edited.addArchive(run, project, r)
	}
	return run, err
}

func checkEntry(d *config.Deployment, c apitypes.TestCase) error {
	_, isLocation := d.ReceiveLocations[c.Location]
	_, isPort := d.SendPorts[c.Port]
	switch {
	case !isLocation && !isPort:
		return api.NotFound("application %s has no location or port %q", d.ApplicationName(), c.Location+c.Port)
	case d.BatchPortOf(c.Location, true) != "":
		return api.BadRequest("a batch cannot be tested; choose one of its messages")
	}
	return nil
}

func (b *Bench) trace(ctx context.Context, d *config.Deployment, dir string, options flowtest.TraceOptions) (*apitypes.WorkbenchRun, error) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	binaries := b.cfg.Adapters.WithOnly(d.Adapters)
	withheld := restrict(d, b.running(d.ApplicationName()))
	if err := b.checkLinks(ctx, d, binaries.List()); err != nil {
		return nil, api.Invalid(err.Error())
	}
	run := flowtest.Trace(ctx, steptrial.Config{
		Deployment: d, Binaries: binaries.List(), Resolver: b.cfg.Resolver, Log: b.cfg.Log,
		Runner: b.slot.runnerFor(d.Application, binaries), TempDir: b.cfg.ScratchDir, MaxBytes: maxOutput,
	}, dir, options)
	if ctx.Err() != nil {
		b.slot.stopProcesses() // a step may ignore the cancellation
		run.Problem = fmt.Sprintf("the run was stopped after the limit of %v; check for an endless loop, or use a smaller sample", runTimeout)
	}
	run.Problem = strings.ReplaceAll(run.Problem, dir+string(filepath.Separator), "")
	for _, stage := range run.Stages {
		run.Warnings = append(run.Warnings, withheld[[3]string(stage.Path)]...)
		explainLimits(stage)
	}
	return run, nil
}

// ownLimits corrects the advice of steps, which cannot know that they run in the workbench.
var ownLimits = strings.NewReplacer(
	fmt.Sprintf("does not fit in the node's spool (%d bytes)", maxOutput),
	fmt.Sprintf("exceeds the workbench's limit of %d MiB; use a smaller sample, or `fairlead test`", maxOutput>>20),
	"the node's spool", "the workbench's remaining space",
	"raise max_memory", fmt.Sprintf("raise max_memory (the workbench allows at most %d GiB)", maxMemory>>30),
)

func explainLimits(stage *apitypes.WorkbenchStage) {
	for _, outputs := range append([]apitypes.WorkbenchOutputs{stage.Results}, stage.Steps...) {
		for i, m := range outputs.Messages {
			outputs.Messages[i].Reason = ownLimits.Replace(m.Reason)
		}
	}
}

// save copies a test to the application's directory.
func (b *Bench) save(test string) (string, error) {
	to := filepath.Join(b.cfg.ApplicationDir, flowtest.Dir, filepath.Base(test))
	if err := flowtest.Create(to, func() error { return os.CopyFS(to, os.DirFS(test)) }); err != nil {
		return "", api.Conflict("%v", err)
	}
	return to, nil
}
