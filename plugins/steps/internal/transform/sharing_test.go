package transform

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestStepsWithOneProgramKeepTheirTablesAndFailures(t *testing.T) {
	const (
		program  = `if . == 0 then until(false; .) else lookup("t"; "k").v end`
		settings = "record_timeout: 300ms, inline_tables: {t: [{key: k, v: "
	)
	first, second := mustOpen(t, program, settings+"1}]}"), mustOpen(t, program, settings+"1}]}")
	other := mustOpen(t, program, settings+"2}]}")
	_, err := run(t, first, "0")
	tooltest.WantFailure(t, err, "record_timeout")
	for range 2 {
		same, _ := run(t, second, "1")
		different, _ := run(t, other, "1")
		if same != "1" || different != "2" {
			t.Errorf("got %q and %q, want each step's own table", same, different)
		}
	}
}

func TestWorkersStopWithTheirLastStep(t *testing.T) {
	var steps [2]*step
	for i := range steps {
		s, err := openStep(t.Context(), settings{Program: ".", MaxProcesses: 1}, sdk.StepEnv{})
		if err != nil {
			t.Fatal(err)
		}
		steps[i] = s.(*step)
	}
	w, err := steps[0].workers.take(false)
	if err != nil {
		t.Fatal(err)
	}
	steps[0].workers.idle.Put(w)
	steps[0].Close()
	if got, _ := steps[1].workers.idle.Take(); got != w {
		t.Fatal("the second step did not get the first one's worker")
	}
	steps[1].workers.idle.Put(w)
	steps[1].Close()
	if w.cmd.ProcessState == nil {
		t.Error("the worker outlived its last step")
	}
}
