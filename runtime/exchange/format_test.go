package exchange

import (
	"context"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// needsFormat is a pipeline that fails messages without a format.
type needsFormat struct{ Pipeline }

func (p needsFormat) Run(ctx context.Context, m *Message, o pipeline.Options) (*pipeline.Result, error) {
	if m.GetParts()[0].GetFormat().GetDelimiter() != ";" {
		return nil, &pipeline.Failure{Step: "steps", Reason: "no format"}
	}
	return p.Pipeline.Run(ctx, m, o)
}

func TestPortStepsGetTheFormatAfterAnyFailover(t *testing.T) {
	t.Parallel()
	declaring := func(string) []*adapterpb.StepResult {
		return []*adapterpb.StepResult{{
			Kind: adapterpb.StepResult_PASSED, Format: &adapterpb.Format{Delimiter: ";"},
			Records: &adapterpb.RecordCounts{Read: 3, Written: 2, Skipped: 1},
		}}
	}
	for _, steps := range [][]testStep{{declaring}, {declaring, splitting(","), declaring}} {
		atEveryCut(t, "a", func(w *world, cutAt int, when string) bool {
			w.useSteps(nil, steps...)
			ports := map[string]PortPolicy{"out": {Steps: needsFormat{chainOf(w.t, salting())}}}
			cut := w.term(cutAt, ports)
			w.term(0, ports)
			w.want(when, "out", "a")
			for _, want := range []string{"step 1 (test): records in 3, out 2, skipped 1", "step 1 (test): messages in 1, out 1, skipped 0"} {
				if got := w.eventTexts("counted"); !slices.Contains(got, want) {
					w.t.Errorf("%s: the history has %q, want %q", when, got, want)
				}
			}
			return cut
		})
	}
}
