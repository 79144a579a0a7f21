package intake

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestMessageThatIsNotRedeliveredIsLate(t *testing.T) {
	s := newSimulation(t, false)
	wantAfter := func(d time.Duration, want int) {
		t.Helper()
		s.tickFor(d)
		got := 0
		for _, left := range s.Status().Left {
			if left.Code == reasons.NotRedelivered && left.Late {
				got += left.Count
			}
		}
		if got != want {
			t.Fatalf("%d messages are reported, want %d", got, want)
		}
	}
	for _, key := range []string{"1a", "1b", "1c", "1d"} {
		s.SetFate(key, &pb.Fate{State: pb.Fate_INTENDED}, true)
	}
	s.stateChanged(&adapterpb.EndpointState{State: adapterpb.EndpointState_BACKING_OFF})
	wantAfter(time.Hour, 0)
	s.stateChanged(&adapterpb.EndpointState{State: adapterpb.EndpointState_IDLE})
	s.offerVersions("1a")
	wantAfter(returnGrace-TickInterval, 0)
	wantAfter(TickInterval, 3)
	s.offerVersions("1b", "1c") // the second has to wait for a slot
	wantAfter(TickInterval, 1)
	wantAfter(2*PushedGrace, 1)
	s.SetFate("1d", &pb.Fate{State: pb.Fate_DISCARDED}, false)
	wantAfter(TickInterval, 0)
}
