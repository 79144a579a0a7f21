package view

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
)

func TestCauseIsSharedByAPortButNotByAStepsName(t *testing.T) {
	refused := func(text string) reasons.Reason {
		return reasons.Reason{Code: reasons.SendFailed, Subject: "erp", Text: text}
	}
	if a, b := causeOf(refused("a.xml: denied"), "orders"), causeOf(refused("b.xml: denied"), "invoices"); a != b {
		t.Errorf("one port has the causes %s and %s", a, b)
	}
	for _, why := range []reasons.Reason{{Code: reasons.StepFailed, Subject: "transform"}, {Code: reasons.NoRoute}} {
		if cause := causeOf(why, "orders"); cause == causeOf(why, "invoices") {
			t.Errorf("two locations share the cause %s", cause)
		}
	}
}
