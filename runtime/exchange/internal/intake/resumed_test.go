package intake

import (
	"fmt"
	"strings"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestResumedItemIsNotReportedAsSuspended(t *testing.T) {
	s := newSimulation(t, true)
	s.cfg.Hold, s.source = true, []string{"/out/1", "/out/2"}
	for _, c := range []struct {
		fate   *pb.Fate
		held   int
		reason string
	}{
		{&pb.Fate{State: pb.Fate_SUSPENDED}, 1, "which is suspended"},
		{&pb.Fate{State: pb.Fate_INTENDED, Recall: true}, 0, "which was resumed"},
		{&pb.Fate{State: pb.Fate_SETTLED}, 0, waitsForTurn.Text},
	} {
		s.SetFate(s.source[0], c.fate, false)
		s.list()
		if held, reasons := s.Status().Held, fmt.Sprint(s.Backlog.summary()); held != c.held || !strings.Contains(reasons, c.reason) {
			t.Errorf("%v: %d held, reasons %s; want %d and %q", c.fate.GetState(), held, reasons, c.held, c.reason)
		}
	}
}
