package sdk

import (
	"bytes"
	"context"
	"slices"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// The limits of one call of [BatchStep].Batch.
const (
	batchInputs     = 64
	batchInputBytes = 16 << 10
	batchTimeout    = 500 * time.Millisecond
)

// BatchStep is a pure [Step] that saves time by working on several inputs together, such as in one
// round trip to another process. Most steps do not need it.
type BatchStep interface {
	// Batch gets up to 64 inputs of up to 16 KiB, and ctx ends after half a second at most. It returns
	// a Step with the finished result for each of the leading inputs, and stops at the first input
	// that fails or is slow. The remaining inputs go to the step's own Process.
	Batch(ctx context.Context, inputs []*StepInput) []Step
}

// nextBatch returns the Step that processes each of the next inputs, and at least one.
func (s *stepServer) nextBatch(step Step, call *stepCall, inputs []*adapterpb.Message) []Step {
	batcher, ok := step.(BatchStep)
	if !ok || len(inputs) == 1 || call.request.GetRequest() != nil {
		return []Step{step}
	}
	small := leadingSmallInputs(inputs)
	if len(small) < 2 {
		return []Step{step}
	}
	timeout := time.Duration(call.request.GetTimeoutMs()) * time.Millisecond
	ctx, cancel := context.WithTimeout(call.stream.Context(), min(timeout, batchTimeout))
	defer cancel()
	steps := slices.Repeat([]Step{step}, len(small))
	_ = s.recoverPanic(func() error { // Process then fails only the input that has caused the panic
		copy(steps, batcher.Batch(ctx, small))
		return nil
	})
	return steps
}

func leadingSmallInputs(inputs []*adapterpb.Message) (small []*StepInput) {
	for _, input := range inputs[:min(len(inputs), batchInputs)] {
		parts := input.GetParts()
		if len(parts) != 1 || parts[0].GetSpooled() != "" || parts[0].GetSize() > batchInputBytes {
			break
		}
		small = append(small, newStepInput(input, bytes.NewReader(parts[0].GetInline())))
	}
	return small
}
