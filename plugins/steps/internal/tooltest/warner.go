package tooltest

import (
	"context"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// OpenWarner opens a step whose warnings change as it runs. steptest has only those from the start.
func OpenWarner[P any](t *testing.T, info sdk.StepInfo, open func(context.Context, P, sdk.StepEnv) (sdk.Step, error), with map[string]any) (*steptest.Step, sdk.StepWarner) {
	t.Helper()
	openedCh := make(chan sdk.Step, 1)
	stepType := sdk.NewStep(info, func(ctx context.Context, p P, env sdk.StepEnv) (sdk.Step, error) {
		step, err := open(ctx, p, env)
		openedCh <- step
		return step, err
	})
	step, err := steptest.Open(t, stepType, steptest.Config{With: with})
	if err != nil {
		t.Fatal(err)
	}
	warner, ok := (<-openedCh).(sdk.StepWarner)
	if !ok {
		t.Fatalf("step %s does not implement sdk.StepWarner", info.Name)
	}
	return step, warner
}
