// Package filter provides the step that drops unwanted messages.
package filter

import (
	"cmp"
	"context"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/celvars"
	"github.com/fairlead-io/fairlead/sdk"
)

// Step returns the filter step.
func Step() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{Name: "filter", Summary: "Drops the messages that do not match a condition.", Pure: true}, open)
}

type settings struct {
	Keep   string `json:"keep" jsonschema:"required" jsonschema_description:"CEL condition over context, filename and location. A message is dropped if the condition is false, and fails if it cannot be evaluated."`
	Reason string `json:"reason,omitempty" jsonschema:"maxLength=500" jsonschema_description:"Reason to record in the history of a dropped message. Default: the condition."`
}

func (s settings) Validate() error {
	_, err := celvars.Compile[bool]("keep", s.Keep)
	return err
}

func open(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) {
	keep, err := celvars.Compile[bool]("keep", s.Keep)
	if err != nil {
		return nil, err
	}
	reason := cmp.Or(s.Reason, "does not match "+strings.TrimSpace(s.Keep))
	return sdk.StepFunc(func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
		matches, err := keep.Eval(in)
		if err == nil && !matches {
			out.Drop(reason)
		}
		return err
	}), nil
}
