package transform

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// batchRig runs a program in batches and alone.
type batchRig struct {
	t     *testing.T
	step  *step
	outer *steptest.Step
	next  sdk.Step // handles the next message of outer
}

func newBatchRig(t *testing.T, program string) *batchRig {
	r := &batchRig{t: t}
	keep := func(ctx context.Context, s settings, env sdk.StepEnv) (sdk.Step, error) {
		opened, err := openStep(ctx, s, env)
		if err != nil {
			return nil, err
		}
		r.step = opened.(*step)
		t.Cleanup(func() { r.step.Close() })
		return sdk.StepFunc(func(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
			return r.next.Process(ctx, in, out)
		}), nil
	}
	with := map[string]any{
		"program": program, "output": "array", "on_no_output": "skip", "max_output": 1000, "max_memory": 64 << 20, "record_timeout": "300ms",
	}
	var err error
	if r.outer, err = steptest.Open(t, sdk.NewStep(Step().Info(), keep), steptest.Config{With: with}); err != nil {
		t.Fatal(err)
	}
	return r
}

func batchInput(i int, content string) steptest.Input {
	properties := map[string]string{"custom.n": fmt.Sprint(i), "fairlead.received_at": fmt.Sprintf("2026-03-01T23:30:%02dZ", i)}
	return steptest.Input{Name: fmt.Sprint(i, ".jsonl"), Context: properties, Content: []byte(content)}
}

func (r *batchRig) describe(s sdk.Step, in steptest.Input) string {
	r.next = s
	out, err := r.outer.Run(r.t.Context(), in)
	if err != nil {
		return err.Error()
	}
	o := out[0]
	return fmt.Sprintln(o.Name, o.ContentType, o.Format, o.Records, o.Dropped, string(o.Content))
}

// run returns how many inputs a batch has finished, each with the result that it has alone.
func (r *batchRig) run(contents ...string) int {
	var inputs []*sdk.StepInput
	for i, content := range contents {
		in := batchInput(i, content)
		inputs = append(inputs, &sdk.StepInput{Name: in.Name, Context: in.Context, Content: io.NewSectionReader(strings.NewReader(content), 0, int64(len(content)))})
	}
	finished := r.step.Batch(r.t.Context(), inputs)
	for i, s := range finished {
		in := batchInput(i, contents[i])
		if got, want := r.describe(s, in), r.describe(r.step, in); got != want {
			r.t.Errorf("input %q: got %s, want %s", contents[i], got, want)
		}
	}
	return len(finished)
}

// expect repeats a batch that a busy machine has ended early.
func (r *batchRig) expect(want int, contents ...string) {
	r.t.Helper()
	got := r.run(contents...)
	for deadline := time.Now().Add(time.Minute); got < want && time.Now().Before(deadline); {
		got = r.run(contents...)
	}
	if got != want {
		r.t.Errorf("the batch %q has finished %d inputs, want %d", contents, got, want)
	}
}

func TestABatchHasTheResultsOfSingleMessages(t *testing.T) {
	r := newBatchRig(t, `select(. != 0) | {z: ("x" * .), n: $context["custom.n"], file: $filename, $record, at: now}`)
	const dropped, empty, overMaxOutput = "0", "", "2000"
	r.expect(6, "1", "2 0 3", dropped, empty, overMaxOutput, "4")
}

func TestABatchLeavesABadMessageToRunAlone(t *testing.T) {
	r := newBatchRig(t, `if . == 1 then error("no") elif . == 2 then "x" * 1e5 elif . == 3 then until(false; .) elif . == 4 then [repeat("x" * 100000)] end`)
	for content, finished := range map[string]int{"1": 2, "2": 2, "{": 2, "3": 0, "4": 0} {
		r.expect(finished, "0", "0", content, "0")
		r.expect(2, "5", "6")
	}
}
