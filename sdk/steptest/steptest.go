// Package steptest runs processing steps in tests.
package steptest

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"testing"

	"github.com/fairlead-io/fairlead/internal/pipeline"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/internal/inproc"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Config configures a step, as a deployment and a node would.
type Config struct {
	// With holds the step's settings.
	With map[string]any
	// Files holds the files that travel with the deployment.
	Files      map[string][]byte
	CommandDir string
	// MaxBytes limits the step's output. Default: 16 GiB.
	MaxBytes int64
}

// Input is a message for a step.
type Input struct {
	Name, ContentType string
	Context           map[string]string
	Content           []byte
}

// Output is a message or part that a step has produced.
type Output struct {
	Name, ContentType string
	// Context has the input's properties and those that the step has set.
	Context map[string]string
	Content []byte
	// Dropped is the reason if the step has dropped the message.
	Dropped string
	// Failure is set for a bad part.
	Failure *Failure
}

// Failure is the error for a message or part that has failed.
type Failure struct{ Position, Reason string }

func (f *Failure) Error() string {
	if f.Position == "" {
		return f.Reason
	}
	return f.Position + ": " + f.Reason
}

// Step is an open step. Safe for concurrent use.
type Step struct {
	dir      string
	chain    *pipeline.Chain
	maxBytes int64
	warnings []string
}

// Open opens a step in this process, behind the same code as on a node. It returns an error if
// the step rejects its configuration. The step is closed when the test ends.
func Open(t testing.TB, step sdk.StepType, c Config) (*Step, error) {
	t.Helper()
	server, err := inproc.NewServer(sdk.Adapter{Name: "test", Version: "0.0.0", Summary: "A step under test.", Steps: []sdk.StepType{step}},
		inproc.Options{Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, err
	}
	steps, ok := server.(adapterpb.StepsServer)
	if !ok {
		return nil, errors.New("the SDK's server does not serve steps")
	}
	runner := pipeline.NewRunner(pipeline.Config{
		PluginOf:   func(string) (string, error) { return "test", nil },
		Launch:     func(context.Context, string) (pipeline.Process, error) { return pipeline.InProcess(steps), nil },
		CommandDir: c.CommandDir,
	})
	s := &Step{dir: t.TempDir(), maxBytes: c.MaxBytes, chain: runner.Chain("test", []pipeline.Step{{
		Name: step.Info().Name, Files: c.Files,
		Properties: func(context.Context) ([]byte, error) {
			if c.With == nil {
				return []byte("{}"), nil
			}
			return json.Marshal(c.With)
		},
	}})}
	if s.maxBytes == 0 {
		s.maxBytes = 16 << 30
	}
	t.Cleanup(func() {
		s.chain.Close()
		runner.Close()
	})
	s.warnings, err = s.chain.Warnings(t.Context())
	return s, err
}

// Warnings returns the warnings that the step had when it was opened.
func (s *Step) Warnings() []string { return s.warnings }

// Run processes one message. It returns a *Failure if the message has failed.
func (s *Step) Run(ctx context.Context, in Input) ([]Output, error) {
	dir, err := os.MkdirTemp(s.dir, "run")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	sum := sha256.Sum256(in.Content)
	m := &adapterpb.Message{Id: "0198c0de-0000-7000-8000-000000000001", Context: in.Context, Parts: []*adapterpb.Part{{
		Name: in.Name, ContentType: in.ContentType, Size: int64(len(in.Content)), Sha256: sum[:], Content: &adapterpb.Part_Inline{Inline: in.Content},
	}}}
	result, err := s.chain.Run(ctx, m, pipeline.Options{Dir: dir, MaxBytes: s.maxBytes, SkipBadParts: true})
	if failure := (*pipeline.Failure)(nil); errors.As(err, &failure) {
		return nil, &Failure{failure.Position, failure.Reason}
	} else if err != nil {
		return nil, err
	}
	return outputs(result)
}

func outputs(result *pipeline.Result) (all []Output, _ error) {
	for o, err := range result.Outcomes() {
		if err != nil {
			return nil, err
		}
		body := o.Message.GetParts()[0]
		out := Output{Name: body.GetName(), ContentType: body.GetContentType(), Context: o.Message.GetContext(), Content: body.GetInline(), Dropped: o.Dropped}
		if o.Failure != nil {
			out.Failure = &Failure{o.Failure.Position, o.Failure.Reason}
		}
		if file := body.GetSpooled(); file != "" {
			if out.Content, err = os.ReadFile(file); err != nil {
				return nil, err
			}
		}
		all = append(all, out)
	}
	return all, nil
}
