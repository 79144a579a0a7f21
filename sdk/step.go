package sdk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Step processes messages, on a receive location before routing or on a send port before sending.
//
// A step may also implement [StepWarner], [BatchStep], and io.Closer, which is called when the
// step is no longer needed.
type Step interface {
	// Process handles one message. If it returns nil without using out, the message continues
	// unchanged. Nothing is sent until every step has finished, so Process may write content and
	// then fail, for example when a checksum at the end is wrong.
	//
	// An error fails the message; use [At] to add the position. Mark an error with [Busy] or
	// [Disconnected] if the message should be tried again later instead.
	//
	// Process is called concurrently for different messages, and again for the same message after a
	// failover, so it must have no side effects. Replaced content may differ between runs. Parts
	// must be the same in every run, and in the same order.
	Process(ctx context.Context, in *StepInput, out *StepOutput) error
}

// StepFunc is a function that implements [Step].
type StepFunc func(ctx context.Context, in *StepInput, out *StepOutput) error

// Process calls f.
func (f StepFunc) Process(ctx context.Context, in *StepInput, out *StepOutput) error {
	return f(ctx, in, out)
}

// StepWarner is a [Step] that can raise alerts, such as for a key that expires soon.
type StepWarner interface {
	// Warnings returns the current warnings. It is called about once a minute, concurrently with
	// Process.
	Warnings(now time.Time) []string
}

// StepInfo describes a step.
type StepInfo struct {
	// Name identifies the step in deployments. It consists of lowercase letters, digits and dashes.
	Name string
	// Summary is one sentence for `fairlead step list`.
	Summary string
	// Context lists the properties that the step sets. A name that ends in a dot is a prefix.
	Context []string
	// Splits declares that the step always splits messages. Send ports cannot use such a step.
	Splits bool
	// Pure declares that the step only computes: it calls no other system, and needs little time and
	// memory for a small message. Concurrent messages then share their calls to the plugin, and a
	// message runs again if its shared call has no result for it.
	Pure bool
}

// StepEnv describes the environment in which a step runs.
type StepEnv struct {
	// Endpoint is the name of the receive location or send port.
	Endpoint string
	// Files holds the files that the deployment lists for this step, by relative path with
	// slashes. It is read-only.
	Files map[string][]byte
	// CommandDir is the only directory from which the step may run programs, or "" if the node
	// allows none.
	CommandDir string
	// Log writes to the node's log. Do not log secrets or content.
	Log *slog.Logger
}

// StepType is a step that an [Adapter] provides. Create one with [NewStep].
type StepType struct {
	info   StepInfo
	schema func() ([]byte, error)
	check  func(properties []byte, files map[string][]byte) error
	open   func(context.Context, []byte, StepEnv) (Step, error)
}

// Info returns the step's description.
func (t StepType) Info() StepInfo { return t.info }

// StepFileValidator is implemented by step properties that refer to files from the deployment.
type StepFileValidator interface {
	// ValidateFiles is like [Properties].Validate, and is called after it.
	ValidateFiles(files map[string][]byte) error
}

// NewStep declares a step. P holds the settings under the step's `with:` key; see [Properties] and
// [StepFileValidator]. open prepares the step for one endpoint.
func NewStep[P any](info StepInfo, open func(ctx context.Context, p P, env StepEnv) (Step, error)) StepType {
	return StepType{
		info: info, schema: sync.OnceValues(Schema[P]),
		check: func(properties []byte, files map[string][]byte) error {
			_, err := decodeStepProperties[P](properties, files)
			return err
		},
		open: func(ctx context.Context, properties []byte, env StepEnv) (Step, error) {
			p, err := decodeStepProperties[P](properties, env.Files)
			if err != nil {
				return nil, err
			}
			return open(ctx, p, env)
		},
	}
}

func decodeStepProperties[P any](properties []byte, files map[string][]byte) (P, error) {
	p, err := DecodeProperties[P](properties)
	if v, ok := any(&p).(StepFileValidator); ok && err == nil {
		err = v.ValidateFiles(files)
	}
	return p, err
}

// StepInput is the message that a step processes. It is read-only, and valid until Process
// returns. Steps see only a message's body.
type StepInput struct {
	// ID is the ID of the received message. All of its parts have the same ID here, and
	// Context["fairlead.id"] has a part's own ID.
	ID string
	// Name is the message's file name, or "" if it has none. It may come from a partner.
	Name        string
	ContentType string
	Context     map[string]string
	// Format is the format that an earlier step has set for this content, if any.
	Format Format
	// Content reads the body, in sequence or at any offset. Reads fail once Process is canceled.
	Content *io.SectionReader

	request *StepInput
}

// Request returns the message that a response answers, as it was before the port's steps. Only its
// Name, ContentType and Content are set. It is nil unless the step is one of a port's response_steps.
func (in *StepInput) Request() *StepInput { return in.request }

// At adds a position in the input, such as "line 12", to an error from [Step].Process.
func At(position string, err error) error {
	if err == nil {
		return nil
	}
	return &errtext.PositionError{Position: position, Err: err}
}

// splitPosition returns an error's position, and its text without the position.
func splitPosition(err error) (position, reason string) {
	reason = errorText(err)
	var at *errtext.PositionError
	if !errors.As(err, &at) {
		return "", reason
	}
	position = escapeInvalid(at.Position)
	return position, strings.Replace(reason, position+": ", "", 1)
}

// inputContent reads an input's body until ctx is done. It remembers a failure to read the spool,
// because that is not the message's fault.
type inputContent struct {
	ctx  context.Context
	data io.ReaderAt
	file *os.File // nil for inline content

	mu     sync.Mutex
	failed error
}

func openInput(ctx context.Context, body *adapterpb.Part) (*inputContent, error) {
	if body.GetSpooled() == "" {
		return &inputContent{ctx: ctx, data: bytes.NewReader(body.GetInline())}, nil
	}
	f, err := os.Open(body.GetSpooled())
	if err != nil {
		return nil, Busy(fmt.Errorf("read the spool: %w", err))
	}
	// A step would mistake the end of a truncated file for the end of the message.
	if info, err := f.Stat(); err == nil && info.Size() < body.GetSize() {
		f.Close()
		return nil, Busy(fmt.Errorf("read the spool: %s has %d of %d bytes", f.Name(), info.Size(), body.GetSize()))
	}
	return &inputContent{ctx: ctx, data: f, file: f}, nil
}

func (c *inputContent) ReadAt(b []byte, offset int64) (int, error) {
	if c.ctx.Err() != nil {
		return 0, context.Cause(c.ctx)
	}
	n, err := c.data.ReadAt(b, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.failed = Busy(fmt.Errorf("read the spool: %w", err))
	}
	return n, err
}

// close returns the error of a failed read, if there was one.
func (c *inputContent) close() error {
	if c.file != nil {
		c.file.Close()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.failed
}

func describeSteps(types []StepType, withoutSchemas bool) ([]*adapterpb.StepDescription, error) {
	var all []*adapterpb.StepDescription
	for _, t := range types {
		d := &adapterpb.StepDescription{Name: t.info.Name, Summary: t.info.Summary, Context: t.info.Context, Splits: t.info.Splits, Pure: t.info.Pure, Schema: []byte("{}")}
		if !withoutSchemas && t.schema != nil {
			var err error
			if d.Schema, err = t.schema(); err != nil {
				return nil, fmt.Errorf("step %s: %w", t.info.Name, err)
			}
		}
		all = append(all, d)
	}
	return all, nil
}

func validateSteps(types []StepType) error {
	var errs []error
	seen := map[string]bool{}
	for _, t := range types {
		switch name := t.info.Name; {
		case !validName.MatchString(name):
			errs = append(errs, fmt.Errorf("step name %q must consist of lowercase letters, digits and single dashes", name))
		case seen[name]:
			errs = append(errs, fmt.Errorf("step %s is declared twice", name))
		case strings.TrimSpace(t.info.Summary) == "":
			errs = append(errs, fmt.Errorf("step %s has no summary; describe it in one sentence", name))
		}
		seen[t.info.Name] = true
	}
	return errors.Join(errs...)
}
