package flowtest

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/control/steptrial"
)

// receivedAt is when every input arrives, so that names with IDs and times are repeatable.
var receivedAt = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// messageID returns the UUIDv7 of a test's nth input.
func messageID(n int) (id uuid.UUID) {
	binary.BigEndian.PutUint64(id[:], uint64(receivedAt.UnixMilli())<<16|0x7000)
	binary.BigEndian.PutUint64(id[8:], 1<<63|uint64(n))
	return id
}

// States of a [Result].
const (
	Passed  = "passed"
	Failed  = "failed"
	Updated = "updated"
	// Broken means that the test could not run.
	Broken = "error"
)

// Result is the result of one test.
type Result struct {
	Name  string `json:"name"`
	State string `json:"state"`
	// Outputs has paths such as PORT/NAME.
	Outputs []string `json:"outputs,omitempty"`
	// Problems has the differences, or the reason why the test could not run.
	Problems []string `json:"problems,omitempty"`
	// Warnings are doubts of the steps, which do not fail the test. Only the first test with a warning has it.
	Warnings []string `json:"warnings,omitempty"`
	Seconds  float64  `json:"seconds"`
}

// Runner runs tests one at a time, and keeps the steps open between them.
type Runner struct {
	cfg    steptrial.Config
	trials map[stepList]*steptrial.Trial
	// canned belongs to the test that is running.
	canned *cannedResponses
	trace  *trace
}

// stepList names the steps of a location or port.
type stepList struct {
	location, port string
	responses      bool
}

// NewRunner returns a runner for cfg.Deployment. Call Close when done.
func NewRunner(cfg steptrial.Config) *Runner {
	cfg.Sequences = steptrial.Sequences{}
	cfg.Offline = true
	return &Runner{cfg: cfg, trials: map[stepList]*steptrial.Trial{}}
}

// Close stops the plugins.
func (r *Runner) Close() {
	for _, t := range r.trials {
		t.Close()
	}
}

// Run runs the test in a directory. With update, it replaces the expected files if the test fails.
func (r *Runner) Run(ctx context.Context, dir string, update bool) Result {
	clear(r.cfg.Sequences) // tests must not depend on each other
	start, result := time.Now(), Result{Name: filepath.Base(dir)}
	if err := r.run(ctx, dir, update, &result); err != nil {
		result.State, result.Problems = Broken, []string{err.Error()}
	}
	result.Warnings = r.newWarnings(ctx)
	result.Seconds = time.Since(start).Seconds()
	return result
}

func (r *Runner) newWarnings(ctx context.Context) (all []string) {
	for key, t := range r.trials {
		subject := "send port " + key.port
		if key.location != "" {
			subject = "receive location " + key.location
		} else if key.responses {
			subject = "response from " + key.port
		}
		for _, text := range t.NewWarnings(ctx) {
			all = append(all, subject+", "+text)
		}
	}
	slices.Sort(all)
	return all
}

// play passes a test's inputs through the application.
func (r *Runner) play(ctx context.Context, dir string) (c testCase, got *outputs, err error) {
	if c, err = loadCase(dir); err != nil {
		return c, nil, err
	}
	if err := r.chooseEntry(&c, filepath.Join(dir, SettingsFile)); err != nil {
		return c, nil, err
	}
	if r.canned, err = loadResponses(dir, c.Settings); err != nil {
		return c, nil, err
	}
	got = newOutputs()
	got.limit = cmp.Or(int(r.cfg.MaxBytes), got.limit)
	for i, input := range c.inputs {
		id := messageID(i + 1)
		if i == 0 && c.ID != "" {
			id = uuid.MustParse(c.ID) // loadCase has checked it
		}
		if err := r.receive(ctx, c, input, id, got); err != nil {
			return c, nil, err
		}
	}
	return c, got, nil
}

// chooseEntry checks a test's location or port. It defaults to the only location.
func (r *Runner) chooseEntry(c *testCase, settingsFile string) error {
	if c.Port != "" {
		if _, ok := r.cfg.Deployment.SendPorts[c.Port]; !ok {
			return fmt.Errorf("%s: there is no send port %q", settingsFile, c.Port)
		}
		return nil
	}
	locations := r.locations()
	if c.Location == "" && len(locations) == 1 {
		c.Location = locations[0]
	}
	if !slices.Contains(locations, c.Location) {
		return fmt.Errorf("set location in %s to a receive location: %s", settingsFile, cmp.Or(strings.Join(locations, ", "), "there is none"))
	}
	return nil
}

func (r *Runner) run(ctx context.Context, dir string, update bool, result *Result) error {
	c, got, err := r.play(ctx, dir)
	if err != nil {
		return err
	}
	if err := r.canned.checkUsed(); err != nil {
		return err
	}
	want, err := readOutputs(filepath.Join(dir, ExpectedDir))
	if err != nil {
		return err
	}
	switch result.Outputs, result.Problems = slices.Sorted(maps.Keys(got.files)), c.compare(want, got); {
	case len(result.Problems) == 0:
		result.State = Passed
	case update && c.Captured:
		result.State = Failed
		result.Problems = append(result.Problems, "not updated: the expected files were captured from another system; to replace them, remove captured from "+SettingsFile)
	case update:
		result.State = Updated
		return got.record(dir, want)
	default:
		result.State = Failed
	}
	return nil
}

func (r *Runner) locations() []string {
	d := r.cfg.Deployment
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.ReceiveLocations)), func(name string) bool { return d.BatchPortOf(name, true) != "" })
}

func (r *Runner) trial(ctx context.Context, location, port string) (*steptrial.Trial, error) {
	return r.open(ctx, stepList{location: location, port: port})
}

func (r *Runner) open(ctx context.Context, key stepList) (*steptrial.Trial, error) {
	if r.trials[key] == nil {
		cfg := r.cfg
		cfg.Location, cfg.Port = key.location, key.port
		cfg.Responses = key.responses
		if err := r.trace.addStage(key, &cfg); err != nil {
			return nil, err
		}
		t, err := steptrial.Open(ctx, cfg)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", key.location+key.port, err)
		}
		r.trials[key] = t
	}
	return r.trials[key], nil
}

func (r *Runner) receive(ctx context.Context, c testCase, input string, id uuid.UUID, got *outputs) error {
	t, err := r.trial(ctx, c.Location, c.Port)
	if err != nil {
		return err
	}
	f, err := openRegular(input)
	if err != nil {
		return err
	}
	defer f.Close()
	in := steptrial.Input{ID: id, Name: filepath.Base(input), Modified: receivedAt, Content: f, ContentType: c.ContentType, Context: c.Properties}
	if c.Port == "" {
		return t.Run(ctx, in, func(o *steptrial.Output) error { return r.leave(ctx, stepList{location: c.Location}, o, got) })
	}
	o, err := t.Address(in)
	if err != nil {
		return err
	}
	return r.dispatch(ctx, o, got)
}

// leave traces a result of a list of steps, and dispatches it.
func (r *Runner) leave(ctx context.Context, from stepList, o *steptrial.Output, got *outputs) error {
	if err := r.trace.addResult(from, o); err != nil {
		return err
	}
	return r.dispatch(ctx, o, got)
}

// dispatch sends an output to its ports, or records why it has none.
func (r *Runner) dispatch(ctx context.Context, o *steptrial.Output, got *outputs) error {
	if len(o.To) == 0 {
		dir := suspendedDir
		if o.State == steptrial.Dropped {
			dir = droppedDir
		}
		return got.addReason(dir+"/"+ownName(o), o)
	}
	for _, port := range o.To {
		t, err := r.trial(ctx, "", port)
		if err != nil {
			return err
		}
		if err := t.Forward(ctx, o, func(processed *steptrial.Output) error { return r.send(ctx, port, o, processed, got) }); err != nil {
			return err
		}
	}
	return nil
}

// send records the result of a port's steps for the message original.
func (r *Runner) send(ctx context.Context, port string, original, o *steptrial.Output, got *outputs) error {
	if o.State != steptrial.OK {
		return r.leave(ctx, stepList{port: port}, o, got)
	}
	request := *original // other ports share the original
	request.Numbers = o.Numbers
	name, err := r.nameAt(port, o)
	if err != nil {
		return r.leave(ctx, stepList{port: port}, r.refused(port, request, err), got)
	}
	named := *o
	named.Name = name
	if err := r.trace.addResult(stepList{port: port}, &named); err != nil {
		return err
	}
	content, err := o.Open()
	if err != nil {
		return err
	}
	defer content.Close()
	if err := got.add(port+"/"+name, content); err != nil {
		return err
	}
	return r.respond(ctx, port, &request, o, got)
}

// refused addresses a message that a port cannot send to that port's fallback, if it has one.
func (r *Runner) refused(port string, o steptrial.Output, why error) *steptrial.Output {
	o.State, o.Reason, o.To = steptrial.Failed, "send port "+port+": "+why.Error(), nil
	o.Cause = steptrial.Cause{Code: reasons.SendFailed, Port: port}
	o.FailedInput, o.Routes = nil, nil
	if p := r.cfg.Deployment.SendPorts[port]; p.Backup != "" {
		o.To = []string{p.Backup}
	} else if p.FailedTo != "" {
		o.To, o.Context = []string{p.FailedTo}, maps.Clone(o.Context)
		o.Context[itemcontext.ErrorReason], o.Context[itemcontext.ErrorPort] = why.Error(), appname.Qualify(r.cfg.Deployment.Application, port)
		o.Context[itemcontext.ErrorStep], o.Context[itemcontext.ErrorPosition] = "", ""
	}
	return &o
}
