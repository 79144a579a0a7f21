package sdk_test

import (
	"bufio"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type recordSettings struct {
	Separator string `json:"separator" jsonschema:"default=;,minLength=1" jsonschema_description:"Text that ends the first field of a line."`
}

var recordsStep = sdk.NewStep(
	sdk.StepInfo{Name: "records", Summary: "Splits a file into lines.", Context: []string{"records.kind"}, Splits: true},
	func(_ context.Context, s recordSettings, _ sdk.StepEnv) (sdk.Step, error) {
		return recordSplitter{s}, nil
	},
)

type recordSplitter struct{ recordSettings }

func (s recordSplitter) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	lines, number := bufio.NewScanner(in.Content), 0
	for out.Err() == nil && lines.Scan() { // out remembers a failed write, which fails the message
		number++
		part := sdk.StepPart{Position: fmt.Sprintf("line %d", number)}
		if kind, _, found := strings.Cut(lines.Text(), s.Separator); found {
			part.Context = map[string]string{"records.kind": kind}
			fmt.Fprintln(out.Part(part), lines.Text())
		} else {
			fmt.Fprintln(out.BadPart(part, fmt.Errorf("the line has no %q", s.Separator)), lines.Text())
		}
	}
	if number == 0 {
		out.Drop("the file is empty")
	}
	return sdk.At(fmt.Sprintf("line %d", number+1), lines.Err())
}

// This step splits a text file into one message per line, with the line's first field as a property.
func ExampleNewStep() {
	sdk.Serve(sdk.Adapter{Name: "records", Version: "1.0.0", Summary: "Provides the records step.", Steps: []sdk.StepType{recordsStep}})
}

func TestExampleStepConformance(t *testing.T) {
	steptest.Conformance(t, steptest.Case{
		Step:    recordsStep,
		Samples: []steptest.Input{{Name: "orders.txt", Content: []byte("order;17\ninvoice;4\n")}},
		Invalid: []steptest.Input{{Name: "broken.txt", Content: []byte("order;18\nno separator\n")}},
	})
}
