package steptest

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"google.golang.org/grpc/status"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// inlineMax is the size above which the runtime spools content.
	inlineMax = 256 << 10
	// stepID identifies the step that a driver opens.
	stepID = "kit"
)

// driver acts as the runtime toward one process. Its methods end the check if a call fails.
type driver struct {
	testing.TB
	Case
	process     Process
	log         *processLog
	dir         string
	description *adapterpb.StepDescription
	warnings    []string
}

// start launches a process and opens the case's step in it.
func start(t testing.TB, c Case) *driver {
	t.Helper()
	d := &driver{TB: t, Case: c, log: &processLog{}, dir: t.TempDir()}
	if c.Launch != nil {
		d.process = c.Launch(t, d.log)
	} else {
		d.process = serve(t, c.Step, d.log)
	}
	t.Cleanup(func() {
		if err := d.process.Close(); err != nil {
			t.Errorf("stop the process: %v", err)
		}
		if text := d.log.String(); t.Failed() && text != "" {
			t.Log(text)
		}
	})
	described := within(d, "Describe", d.process.Describe)
	i := slices.IndexFunc(described.GetSteps(), func(s *adapterpb.StepDescription) bool { return s.GetName() == c.Name })
	if i < 0 {
		t.Fatalf("the plugin has no step %q", c.Name)
	}
	d.description = described.GetSteps()[i]
	state := d.open(d.config(stepID, d.settings()))
	if state.GetError() != nil {
		t.Fatalf("cannot open the step with the case's settings: %s", state.GetError().GetText())
	}
	t.Cleanup(func() { // releases what the step holds, which may be in the test's own process
		_, _ = try(context.Background(), d, func(ctx context.Context) (*adapterpb.CloseStepResponse, error) {
			return d.process.Steps().CloseStep(ctx, &adapterpb.CloseStepRequest{Id: stepID})
		})
	})
	d.warnings = state.GetWarnings()
	return d
}

// try makes a call, and gives up after the case's timeout even if the call ignores its context.
func try[T any](ctx context.Context, d *driver, call func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, d.Timeout, fmt.Errorf("no result within %v", d.Timeout))
	defer cancel()
	var value, none T
	errCh := make(chan error, 1)
	go func() { // ends with the call
		var err error
		value, err = call(ctx)
		errCh <- err
	}()
	select {
	case err := <-errCh:
		if err == nil || ctx.Err() == nil {
			return value, err
		}
	case <-ctx.Done():
	}
	return none, context.Cause(ctx)
}

func within[T any](d *driver, what string, call func(context.Context) (T, error)) T {
	d.Helper()
	value, err := try(d.Context(), d, call)
	if err != nil {
		d.Fatalf("%s: %s", what, status.Convert(err).Message())
	}
	return value
}

func (d *driver) settings() []byte {
	data, err := d.Config.settings()
	if err != nil {
		d.Fatalf("the case's settings: %v", err)
	}
	return data
}

func (c Config) settings() ([]byte, error) {
	if c.With == nil {
		return []byte("{}"), nil
	}
	return json.Marshal(c.With)
}

func (d *driver) config(id string, settings []byte) *adapterpb.StepConfig {
	return &adapterpb.StepConfig{
		Id: id, Step: d.Case.Name, Properties: settings, Files: d.Config.Files, Endpoint: "test", CommandDir: d.Config.CommandDir,
	}
}

func (d *driver) check(settings []byte) []*adapterpb.CheckResponse_Problem {
	return within(d, "CheckStep", func(ctx context.Context) (*adapterpb.CheckResponse, error) {
		return d.process.Steps().CheckStep(ctx, d.config("", settings))
	}).GetProblems()
}

func (d *driver) open(c *adapterpb.StepConfig) *adapterpb.StepState {
	return within(d, "OpenStep", func(ctx context.Context) (*adapterpb.StepState, error) { return d.process.Steps().OpenStep(ctx, c) })
}

func (d *driver) close(id string) {
	within(d, "CloseStep", func(ctx context.Context) (*adapterpb.CloseStepResponse, error) {
		return d.process.Steps().CloseStep(ctx, &adapterpb.CloseStepRequest{Id: id})
	})
}

// labeled is an input and its name in reports.
type labeled struct {
	Input
	label string
}

func label(kind string, inputs ...Input) (all []labeled) {
	for i, in := range inputs {
		text := fmt.Sprintf("%s %d", kind, i+1)
		if in.Name != "" {
			text += " (" + in.Name + ")"
		}
		all = append(all, labeled{in, text})
	}
	return all
}

func (d *driver) samples() []labeled { return label("sample", d.Samples...) }
func (d *driver) invalid() []labeled { return label("invalid input", d.Invalid...) }

// inputs returns the samples and then the invalid inputs.
func (d *driver) inputs() []labeled { return append(d.samples(), d.invalid()...) }

func (in Input) message() *adapterpb.Message {
	sum := sha256.Sum256(in.Content)
	return &adapterpb.Message{Id: "0198c0de-0000-7000-8000-000000000001", Context: maps.Clone(in.Context), Parts: []*adapterpb.Part{{
		Name: in.Name, ContentType: in.ContentType, Format: wireFormat(in.Format), Size: int64(len(in.Content)), Sha256: sum[:], Content: &adapterpb.Part_Inline{Inline: in.Content},
	}}}
}

// request returns a request like the runtime's, with a spool directory that does not exist yet.
func (d *driver) request(inputs ...labeled) *adapterpb.ProcessRequest {
	r := &adapterpb.ProcessRequest{
		Id: stepID, SpoolDir: filepath.Join(d.newDir(), "spool"), InlineMax: inlineMax,
		MaxBytes: d.Config.MaxBytes, TimeoutMs: 2 * d.Timeout.Milliseconds(), // a hang must not end as a proper timeout
	}
	for _, in := range inputs {
		m := in.message()
		if len(in.Content) > inlineMax {
			d.spool(m)
		}
		r.Inputs = append(r.Inputs, m)
	}
	return r
}

func (d *driver) newDir() string {
	dir, err := os.MkdirTemp(d.dir, "")
	if err != nil {
		d.Fatal(err)
	}
	return dir
}

// spool moves a message's content to a file, unless it is in one, and returns the file's path.
func (d *driver) spool(m *adapterpb.Message) string {
	body := m.GetParts()[0]
	if body.GetSpooled() == "" {
		file := filepath.Join(d.newDir(), "input")
		if err := os.WriteFile(file, body.GetInline(), 0o600); err != nil {
			d.Fatal(err)
		}
		body.Content = &adapterpb.Part_Spooled{Spooled: file}
	}
	return body.GetSpooled()
}

// run processes one input.
func (d *driver) run(in labeled) result { return d.send(in.label, d.request(in))[0] }

// runEach processes each input in a request of its own.
func (d *driver) runEach(inputs []labeled) (all []result) {
	for _, in := range inputs {
		all = append(all, d.run(in))
	}
	return all
}

// send returns one result for each input of the request.
func (d *driver) send(what string, r *adapterpb.ProcessRequest) []result {
	return within(d, what, func(ctx context.Context) ([]result, error) { return d.call(ctx, r) })
}

func (d *driver) call(ctx context.Context, r *adapterpb.ProcessRequest) (all []result, _ error) {
	defer os.RemoveAll(r.GetSpoolDir())
	stream, err := d.process.Steps().Process(ctx, r)
	var current result
	for err == nil {
		var response *adapterpb.ProcessResponse
		response, err = stream.Recv()
		for _, next := range response.GetResults() {
			if err := verifyContent(r, next.GetContent()); err != nil {
				return nil, err
			}
			current = append(current, next)
			if !isPart(next) {
				all = append(all, current)
				current = nil
			}
		}
	}
	if !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("the call ended without a result; the process may have crashed: %w", err)
	}
	if len(all) != len(r.GetInputs()) || current != nil {
		return nil, fmt.Errorf("the step returned %d complete results for %d inputs", len(all), len(r.GetInputs()))
	}
	return all, nil
}
