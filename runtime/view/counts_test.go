package view

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

func TestStoredCountsBecomeNumbers(t *testing.T) {
	step := new(View).stepOf(&tracking.Entry{Kind: tracking.Counted, Text: "step 2 (split): records in 9, out 6, skipped 2, failed parts 1"})
	want := apitypes.StepCounts{Step: "step 2 (split)", Unit: "records", In: 9, Out: 6, Skipped: 2, FailedParts: 1}
	if step.Counts == nil || *step.Counts != want {
		t.Errorf("got %+v, want %+v", step.Counts, want)
	}
}

func TestMessagesOfAStoppedLocationStillWait(t *testing.T) {
	for _, c := range []struct {
		state          string
		intended, want int
	}{{"stopped", 0, 3}, {"stopped", 50, 50}, {"outside-window", 50, 50}, {"idle", 50, 0}} {
		st := apitypes.LocationStatus{State: c.state, InFlight: 3}
		countBacklog(&st, ledger.Tally{Intended: c.intended}, noon)
		if st.Undelivered != c.want {
			t.Errorf("%+v: got %d", c, st.Undelivered)
		}
	}
}
