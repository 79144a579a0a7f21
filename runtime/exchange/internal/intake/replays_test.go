package intake

import (
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestReplayedVersionKeepsItsPlaceWhenItsOriginalExpires(t *testing.T) {
	s := newSimulation(t, false)
	s.source = []string{"1a", "2a", "3a"}
	rewound := s.now.UnixMilli()
	for _, key := range s.source {
		s.SetFate(key, &pb.Fate{State: pb.Fate_SETTLED, MessageId: key, IntendedAtMs: rewound - 1}, false)
		s.offered(&adapterpb.Offer{Item: &adapterpb.Item{Key: key, Record: "a", RewoundMs: rewound}})
		s.wantRunning("1a")
	}
	s.SetFate("2a", nil, false)
	s.finish("1a", acknowledged)
	s.wantRunning("2a")
}
