package view

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestOneNodesEventDoesNotHideANewerOne(t *testing.T) {
	older, newer := pastevent.Warning(time.Unix(1, 0), "refused"), pastevent.Warning(time.Unix(2, 0), "refused")
	var a, b Report
	a.AddWarning("out", false, "", "a condition"+pastevent.Separator+older)
	b.AddWarning("out", false, "", newer)
	if text, _ := warningOf(map[string]Report{"a": a, "b": b}, "out", false); !strings.Contains(text, newer) || !strings.Contains(text, "a condition") {
		t.Errorf("got %q, want the warnings of both nodes", text)
	}
	steps := func(text string) api.PortStatus {
		return api.PortStatus{Steps: &api.StepsStatus{WarningDetails: []apitypes.StepWarning{{Text: text}}}}
	}
	for _, sum := range []api.PortStatus{addPort(steps(older), steps(newer)), addPort(steps(newer), steps(older))} {
		if got := sum.Steps.WarningDetails[0].Text; got != newer {
			t.Errorf("got the step warning %q, want %q", got, newer)
		}
	}
}
