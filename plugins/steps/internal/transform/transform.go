// Package transform provides the step that reshapes JSON with a jq program.
//
// Go cannot limit a goroutine's memory, so programs run in worker processes: copies of the plugin
// that handle one message at a time. A message that exceeds a limit ends only its own worker.
package transform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/notice"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/repeats"
	"github.com/fairlead-io/fairlead/sdk"
)

// Step returns the transform step.
func Step() sdk.StepType {
	info := sdk.StepInfo{Name: "transform", Summary: "Reshapes JSON and JSON Lines with a jq program.", Pure: true}
	return sdk.NewStep(info, openStep)
}

func openStep(_ context.Context, s settings, env sdk.StepEnv) (sdk.Step, error) {
	c, err := s.setup(env.Files)
	if err != nil {
		return nil, err
	}
	own := newPool(c)
	workers, share := program.Join(env.Endpoint, s.MaxProcesses, own, own.close, c)
	return &step{settings: s, Share: share, workers: workers}, nil
}

type step struct {
	settings
	*program.Share

	workers *pool
	note    notice.Latest
}

var errOverloaded = sdk.Busy(errors.New("timed out after waiting for other messages to be transformed; raise max_processes or the step's timeout"))

// Process implements [sdk.Step].
func (s *step) Process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	var estimate int64
	if cmp.Or(s.Input, detectInput(in)) == "document" {
		estimate = min(in.Content.Size()*memory.TreeFactor, s.MaxMemory)
	}
	// Memory comes first, so that a message that waits for it keeps no worker from small messages.
	return memory.Hold(ctx, estimate, func() error {
		return s.Do(ctx, errOverloaded, func() error {
			return repeats.NewGuard(in).CheckStream(func(guard io.Writer) error { return s.process(ctx, in, out, guard) })
		})
	})
}

func (s *step) process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput, guard io.Writer) error {
	j := s.jobFor(in)
	if err := s.addRequest(&j, in); err != nil {
		return err
	}
	content, err := contentFor(&j, in)
	if err != nil {
		return err
	}
	w := s.outputFor(j, out, guard)
	last, err := s.workers.run(ctx, j, content, w)
	if errors.Is(err, errCrashed) { // for example, killed by an operator
		w.repeated, j.isRetry = w.size, true
		last, err = s.workers.run(ctx, j, content, w)
	}
	if err != nil {
		return err
	}
	return s.finish(j, last.Summary, w)
}

func (s *step) jobFor(in *sdk.StepInput) job {
	j := job{Filename: in.Name, Context: in.Context, Size: in.Content.Size(), Encoding: formats.Encoding(in, s.Encoding), Input: cmp.Or(s.Input, detectInput(in))}
	j.Output = cmp.Or(s.Output, j.Input)
	return j
}

func (s *step) outputFor(j job, out *sdk.StepOutput, guard io.Writer) *output {
	return &output{out: out, guard: guard, layout: layouts[j.Output], limit: s.MaxOutput}
}

// finish completes the result of a job whose output has been written.
func (s *step) finish(j job, counts summary, w *output) (err error) {
	out := w.out
	if counts.Note != "" {
		s.note.Raise(fmt.Sprintf("in %s: %s", j.subject(), counts.Note))
	}
	out.Count(counts.Items)
	switch {
	case counts.In == 0 && s.OnEmpty == "fail":
		return errors.New("the message has no records; if that is expected, set on_empty")
	case counts.In == 0 && s.OnEmpty == "drop":
		out.Drop("the message has no records")
		return nil
	case counts.In == 0:
		_, err = w.Write([]byte(w.empty))
	case counts.Out == 0:
		out.Drop("the program produced no output for any record")
		return nil
	}
	if old := path.Ext(j.Filename); j.Output != j.Input && slices.Contains([]string{".json", ".jsonl", ".ndjson"}, strings.ToLower(old)) {
		out.Rename(strings.TrimSuffix(j.Filename, old) + w.extension)
	}
	if j.Output != "base64" {
		out.SetFormat(formats.UTF8(w.format))
	}
	return err
}

// detectInput ignores the content, because a file with one line is also a JSON document.
func detectInput(in *sdk.StepInput) string {
	contentType, _, _ := strings.Cut(strings.ToLower(in.ContentType), ";")
	if slices.Contains([]string{"application/x-ndjson", "application/ndjson", "application/jsonl"}, contentType) ||
		slices.Contains([]string{".jsonl", ".ndjson"}, strings.ToLower(path.Ext(in.Name))) {
		return "lines"
	}
	return "document"
}

// output replaces the message's content at the first write, because until then it may be dropped.
type output struct {
	layout
	out         *sdk.StepOutput
	content     io.Writer
	guard       io.Writer // gets a copy of the content
	size, limit int64
	// repeated is the number of bytes to discard because a crashed run has already written them.
	// Every run gives the same output.
	repeated int64
}

func (o *output) Write(b []byte) (int, error) {
	skip := min(o.repeated, int64(len(b)))
	if o.repeated, o.size = o.repeated-skip, o.size+int64(len(b))-skip; o.size > o.limit {
		return 0, fmt.Errorf("the output exceeds the limit of %d bytes; check the program, or raise max_output", o.limit)
	}
	if o.content == nil {
		o.content = io.MultiWriter(o.out.Replace(o.contentType), o.guard)
	}
	n, err := o.content.Write(b[skip:])
	return int(skip) + n, err
}
