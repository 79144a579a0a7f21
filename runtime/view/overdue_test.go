package view

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/expect"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestNewExpectationIsDueInItsFirstWholePeriod(t *testing.T) {
	rule, err := expect.Parse(expect.Spec{By: "06:00", Days: "Mon-Fri"})
	if err != nil {
		t.Fatal(err)
	}
	monday := time.Date(2026, 3, 9, 6, 0, 0, 0, time.UTC)
	for _, hour := range []int{5, 12} {
		friday := time.Date(2026, 3, 6, hour, 0, 0, 0, time.UTC)
		known := &pb.Expecting{ByText: map[string]*pb.Expected{"rule": {SinceMs: friday.UnixMilli()}}}
		got := checkExpectations([]deployed.Expectation{{Text: "rule", Rule: rule}}, known, friday)[0]
		if got.Missing || !got.Due.Equal(monday) {
			t.Errorf("missing is %t and it is due at %v, want it due at %v", got.Missing, got.Due, monday)
		}
	}
}
