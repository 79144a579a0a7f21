package sdk

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// namingBatcher names each message after the method that has handled it.
type namingBatcher struct{ sizes []int }

func naming(name string) StepFunc {
	return func(_ context.Context, _ *StepInput, out *StepOutput) error {
		out.Rename(name)
		return nil
	}
}

func (b *namingBatcher) Process(ctx context.Context, in *StepInput, out *StepOutput) error {
	return naming("alone")(ctx, in, out)
}

func (b *namingBatcher) Batch(ctx context.Context, inputs []*StepInput) (finished []Step) {
	b.sizes = append(b.sizes, len(inputs))
	for _, in := range inputs {
		switch content, _ := io.ReadAll(in.Content); string(content) {
		case "panic":
			panic("bad input")
		case "slow":
			<-ctx.Done()
			return finished
		default:
			finished = append(finished, naming(string(content)))
		}
	}
	return finished
}

func TestBatchesTakeSmallInputsAndLeaveTheRestToProcess(t *testing.T) {
	large, many := strings.Repeat("x", batchInputBytes+1), strings.Repeat("a ", batchInputs+1)
	for _, c := range []struct {
		inputs, want string
		sizes        []int
		took         time.Duration
	}{
		{"a", "alone", nil, 0},
		{"a b " + large + " c d", "a b alone c d", []int{2, 2}, 0},
		{many + "b", many + "b", []int{batchInputs, 2}, 0},
		{"a panic b", "alone alone alone", []int{3}, 0},
		{"a slow b", "a alone alone", []int{3}, batchTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, step, start := newStepRig(t, nil).add(strings.Fields(c.inputs)...), &namingBatcher{}, time.Now()
			r.server.open["1"] = step
			err := r.server.Process(r.request, r)
			var names []string
			for _, result := range slices.Concat(r.responses...) {
				names = append(names, result.GetName())
			}
			if got := strings.Join(names, " "); err != nil || got != c.want || !slices.Equal(step.sizes, c.sizes) || time.Since(start) != c.took {
				t.Errorf("%.20s: got %q, %v in batches of %v after %v", c.inputs, got, err, step.sizes, time.Since(start))
			}
		})
	}
}
