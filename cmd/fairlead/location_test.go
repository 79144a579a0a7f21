package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// The error can also come from a step that is open, and waits for a server.
func TestAWaitingStepIsNotReportedAsUnopened(t *testing.T) {
	p := &page{}
	renderStepProblems(p, &api.StepsStatus{Node: "edi1", Error: "the schema registry is unavailable"})
	if want := "the steps cannot run on edi1: the schema registry is unavailable"; !strings.Contains(p.String(), want) {
		t.Errorf("got %q, want %q", p.String(), want)
	}
}
