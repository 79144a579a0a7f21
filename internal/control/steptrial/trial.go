// Package steptrial runs the steps of one endpoint on local content, without a cluster, and works out
// where a node would send the results.
package steptrial

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	maxInputBytes = 16 << 30
	// maxOutputBytes limits the output of each step, like the size of a node's spool.
	maxOutputBytes = 4 << 30
)

// Config configures a Trial.
type Config struct {
	Deployment *config.Deployment
	// Exactly one of Location and Port names an endpoint of the deployment.
	Location, Port string
	// Responses selects the response steps and routes of Port.
	Responses bool
	Binaries  []handler.Binary
	// Resolver resolves references in the steps' settings. Steps run programs from its CommandDir.
	Resolver config.Resolver
	Log      *slog.Logger
	// Offline makes a registry step use its test_schemas.
	Offline bool
	// Sequences, if not nil, lets several runs or trials continue the same counters.
	Sequences Sequences
	// Observe, if not nil, gets the outputs of each step, with Step set. Their content is valid only
	// during the call.
	Observe func(*Output) error
	// Count, if not nil, gets the counts of each step that finishes. Steps are numbered from 1.
	Count func(step int, counts pipeline.Counts)

	// Runner, if not nil, provides the plugins' processes, and outlives the trial.
	Runner *pipeline.Runner
	// TempDir and MaxBytes, if set, replace the system's temporary directory and the limit for output.
	TempDir  string
	MaxBytes int64
}

// Trial is the open steps of an endpoint.
type Trial struct {
	// Warnings are those that the steps reported when they were opened, and to NewWarnings.
	Warnings []string
	// Counts has the counts of each step after Run, unless the message has failed as a whole.
	Counts []pipeline.Counts

	cfg    Config
	steps  []config.Step
	router *router
	dir    string
	runner *pipeline.Runner
	chain  *pipeline.Chain
	// request is the request of the response that is being processed.
	request *adapterpb.Part
}

// Open starts the plugins and opens every step. Call Close when done.
func Open(ctx context.Context, cfg Config) (*Trial, error) {
	d := cfg.Deployment
	name, steps := cfg.Port, d.SendPorts[cfg.Port].Steps
	if cfg.Location != "" {
		name, steps = cfg.Location, d.ReceiveLocations[cfg.Location].Steps
	}
	if cfg.Responses {
		steps = d.SendPorts[cfg.Port].ResponseSteps
	}
	adapterOf := func(location string) string { return d.ReceiveLocations[appname.Local(location)].Adapter }
	built, err := stepconfig.Build(steps, stepconfig.Env{Files: d.Files, Resolver: cfg.Resolver, Location: cfg.Location, AdapterOf: adapterOf, Offline: cfg.Offline})
	if err != nil {
		return nil, err
	}
	t := &Trial{cfg: cfg, steps: steps}
	if t.router, err = newRouter(cfg); err != nil {
		return nil, err
	}
	if t.dir, err = os.MkdirTemp(cfg.TempDir, "fairlead-step-"); err != nil {
		return nil, err
	}
	t.runner = t.newRunner()
	t.chain = cmp.Or(cfg.Runner, t.runner).Chain(name, built)
	if t.Warnings, err = t.chain.Warnings(ctx); err != nil {
		t.Close()
		return nil, err
	}
	return t, nil
}

// NewWarnings adds the warnings that runs have caused to Warnings, and returns those that it has added.
func (t *Trial) NewWarnings(ctx context.Context) []string {
	current, _ := t.chain.Warnings(ctx) // a run reports a step that is broken
	added := slices.DeleteFunc(current, func(text string) bool { return slices.Contains(t.Warnings, text) })
	t.Warnings = append(t.Warnings, added...)
	return added
}

// Close stops the plugins and removes all temporary content.
func (t *Trial) Close() {
	t.chain.Close()
	warnAboutCleanup(t.cfg.Log, errors.Join(t.runner.Close(), os.RemoveAll(t.dir)))
}

// warnAboutCleanup logs an error that does not affect the results. On a busy machine, for example, a
// killed plugin can take too long to exit.
func warnAboutCleanup(log *slog.Logger, err error) {
	if err != nil && log != nil {
		log.Warn("cannot clean up after running the steps", "error", err)
	}
}

func (t *Trial) newRunner() *pipeline.Runner {
	return pipeline.NewRunner(pipeline.Config{
		PluginOf: t.pluginOf, Launch: t.launch, CommandDir: t.cfg.Resolver.CommandDir, OpenTimeout: pipeline.MaxOpenTimeout,
	})
}

func (t *Trial) pluginOf(step string) (string, error) {
	b, _, err := handler.LookupStep(t.cfg.Binaries, step)
	if errors.Is(err, handler.ErrNotFound) {
		err = fmt.Errorf("%w; for a step that is only on the cluster, name a directory with its binary in --adapters", err)
	}
	return b.Name, err
}

func (t *Trial) launch(ctx context.Context, plugin string) (pipeline.Process, error) {
	p, err := handler.Prepare(ctx, handler.PrepareSpec{Binary: t.binary(plugin), Env: []string{checkwarning.TrialEnv + "=1"}, Log: t.cfg.Log})
	if err != nil {
		return nil, err
	}
	return p, nil
}

// binary returns the zero value if the adapter is not installed.
func (t *Trial) binary(name string) handler.Binary {
	for _, b := range t.cfg.Binaries {
		if b.Name == name {
			return b
		}
	}
	return handler.Binary{}
}

// Input is the content to test with.
type Input struct {
	// ID is the message ID, a UUIDv7. By default it is new.
	ID          uuid.UUID
	Name        string
	Modified    time.Time
	Content     io.Reader
	ContentType string
	// Context adds properties, or overrides those that the trial sets.
	Context map[string]string
}

// Run runs the steps and calls each with every output, in order. A message that fails as a whole has
// one output. An output's content is valid until the next run.
func (t *Trial) Run(ctx context.Context, in Input, each func(*Output) error) error {
	m, err := t.message(in)
	if err != nil {
		return err
	}
	return t.run(ctx, m, Numbers{}, each)
}

// Address returns an input as a message for the trial's port, without running the steps.
func (t *Trial) Address(in Input) (*Output, error) {
	m, err := t.message(in)
	if err != nil {
		return nil, err
	}
	return t.router.output(pipeline.Outcome{Message: m}, 0), nil
}

// Forward is like Run for an output of another trial.
func (t *Trial) Forward(ctx context.Context, from *Output, each func(*Output) error) error {
	m := &adapterpb.Message{Id: from.ID(), Context: maps.Clone(from.Context), Parts: []*adapterpb.Part{from.body}}
	drawn := Numbers{}
	maps.Copy(drawn, from.Numbers)
	return t.run(ctx, m, drawn, func(o *Output) error {
		o.Numbers = drawn
		return each(o)
	})
}

func (t *Trial) run(ctx context.Context, m *adapterpb.Message, drawn Numbers, each func(*Output) error) error {
	if err := os.RemoveAll(filepath.Join(t.dir, "spool")); err != nil {
		return err
	}
	counters := t.cfg.Deployment.CountersOf(t.cfg.Port)
	if t.cfg.Responses { // a response keeps the numbers of its request
		counters = nil
	}
	numbered, failure := t.cfg.Sequences.number(m, counters, drawn)
	if failure != nil {
		return each(t.router.output(pipeline.Outcome{Message: m, Failure: failure}, 0))
	}
	result, err := t.chain.Run(ctx, numbered, pipeline.Options{
		Dir: filepath.Join(t.dir, "spool"), MaxBytes: cmp.Or(t.cfg.MaxBytes, maxOutputBytes),
		SkipBadParts: t.cfg.Deployment.ReceiveLocations[t.cfg.Location].OnBadPart == "fail_part",
		RefuseSplit:  t.cfg.Port != "" && !t.cfg.Responses,
		Request:      t.request,
		Observer:     observer{report: t.cfg.Observe, count: t.cfg.Count},
	})
	if failure, ok := errors.AsType[*pipeline.Failure](err); ok {
		o := t.router.output(pipeline.Outcome{Message: m, Failure: failure}, 0)
		if failure.Input != nil {
			o.FailedInput = newOutput(pipeline.Outcome{Message: failure.Input, Failure: failure}, 0)
			o.FailedInput.Step = failure.Number
			o.mapping = mappingFailureOf(o.FailedInput, t.steps)
		}
		return each(o)
	} else if err != nil {
		return fmt.Errorf("%w; a node would try this message again later", err)
	}
	t.Counts = result.Steps
	for outcome, err := range result.Outcomes() {
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		o := t.router.output(outcome, partsOf(result))
		o.mapping = mappingFailureOf(o, t.steps)
		if err := each(o); err != nil {
			return err
		}
	}
	return nil
}

func partsOf(r *pipeline.Result) int {
	if r.Split {
		return r.Count
	}
	return 0
}

// observer follows one run.
type observer struct {
	report func(*Output) error        // may be nil
	count  func(int, pipeline.Counts) // may be nil
}

// AfterStep reports a step's outputs, without the parts that an earlier step has dropped or failed.
func (ob observer) AfterStep(soFar *pipeline.Result) error {
	finished := len(soFar.Steps)
	if ob.count != nil {
		ob.count(finished, soFar.Steps[finished-1])
	}
	if ob.report == nil {
		return nil
	}
	label := soFar.Steps[finished-1].Step
	for outcome, err := range soFar.Outcomes() {
		if err != nil {
			return err
		}
		if outcome.EndedBy != "" && outcome.EndedBy != label {
			continue
		}
		o := newOutput(outcome, partsOf(soFar))
		o.Step = finished
		if err := ob.report(o); err != nil {
			return err
		}
	}
	return nil
}

// message returns the input as a node would have received it.
func (t *Trial) message(in Input) (*adapterpb.Message, error) {
	body, err := spool(filepath.Join(t.dir, "input"), in.Content)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", in.Name, err)
	}
	id := in.ID
	if id == uuid.Nil {
		if id, err = uuid.NewV7(); err != nil {
			return nil, err
		}
	}
	body.Name = in.Name
	body.ContentType = in.ContentType
	properties := map[string]string{
		"fairlead.id":          id.String(),
		"fairlead.received_at": time.Unix(id.Time().UnixTime()).UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano),
	}
	adapter := "file"
	if t.cfg.Location != "" {
		adapter = t.cfg.Deployment.ReceiveLocations[t.cfg.Location].Adapter
		properties["fairlead.location"] = appname.Qualify(t.cfg.Deployment.Application, t.cfg.Location)
	}
	for last, value := range map[string]string{"name": in.Name, "size": strconv.FormatInt(body.GetSize(), 10), "modified": in.Modified.UTC().Format(time.RFC3339)} {
		if property := adapter + "." + last; maySet(t.binary(adapter), property) {
			properties[property] = value
		}
	}
	if directory, ok := t.cfg.Deployment.ReceiveLocations[t.cfg.Location].Endpoint["directory"].(string); ok && t.binary(adapter).Receive != nil && maySet(t.binary(adapter), adapter+".directory") {
		properties[adapter+".directory"], properties[adapter+".path"] = directory, in.Name
	}
	maps.Copy(properties, in.Context)
	return &adapterpb.Message{Id: id.String(), Context: properties, Parts: []*adapterpb.Part{body}}, nil
}

// maySet reports whether an adapter declares a property, or its declarations are unknown.
func maySet(b handler.Binary, property string) bool {
	var schema struct {
		Context []string `json:"x-fairlead-context"`
	}
	return b.Receive == nil || json.Unmarshal(b.Receive.Schema, &schema) != nil || len(schema.Context) == 0 || slices.Contains(schema.Context, property)
}

// spool copies content, so that no step gets the path of the user's own file.
func spool(path string, content io.Reader) (*adapterpb.Part, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	size, err := io.Copy(io.MultiWriter(f, sum), io.LimitReader(content, maxInputBytes+1))
	if size > maxInputBytes {
		err = errors.New("it is larger than the limit of 16 GiB for a test")
	}
	return &adapterpb.Part{Size: size, Sha256: sum.Sum(nil), Content: &adapterpb.Part_Spooled{Spooled: path}}, errors.Join(err, f.Close())
}
