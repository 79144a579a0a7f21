package commands

import (
	"context"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestSupersededCommandsAreRecognized(t *testing.T) {
	discarded := &pb.Fate{State: pb.Fate_DISCARDED, MessageId: "a"}
	replaced := &pb.Fate{State: pb.Fate_SETTLED, MessageId: "a"}
	replaced.SetDetails(&pb.FateDetails{Correction: &pb.Correction{ReplacedBy: "b"}})
	for _, test := range []struct {
		fate *pb.Fate
		kind pb.OrderItems_Order
		want bool
	}{
		{replaced, pb.OrderItems_RESUME, true},
		{replaced, pb.OrderItems_DISCARD, true},
		{discarded, pb.OrderItems_RESUME, true},
		{discarded, pb.OrderItems_DISCARD, false},
		{&pb.Fate{State: pb.Fate_INTENDED, MessageId: "a"}, pb.OrderItems_DISCARD, true},
		{&pb.Fate{State: pb.Fate_DELIVERED, MessageId: "a"}, pb.OrderItems_DISCARD, true},
		{&pb.Fate{State: pb.Fate_SETTLED, MessageId: "a"}, pb.OrderItems_DISCARD, false},
		{nil, pb.OrderItems_RESUME, false},
	} {
		if reason := whySuperseded(test.fate, "a", test.kind); (reason != "") != test.want {
			t.Errorf("%v of %v: got %q, want superseded=%v", test.kind, test.fate, reason, test.want)
		}
	}
}

// A command may poll a host that cannot start until the command times out.
func TestPollingBacksOff(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		looks := 0
		if err := until(ctx, func() bool { looks++; return false }); err == nil || looks > 300 {
			t.Errorf("all nodes were asked %d times in two minutes: %v", looks, err)
		}
		began := time.Now()
		effective := func() bool { return time.Since(began) >= 200*time.Millisecond }
		if err := until(t.Context(), effective); err != nil || time.Since(began) > 300*time.Millisecond {
			t.Errorf("an effect after 200 ms was seen after %v: %v", time.Since(began), err)
		}
	})
}
