package ledger

import (
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Nodes of different releases compare digests, so the hash of a fate must never change within a
// ledger version.
func TestFateHashIsStable(t *testing.T) {
	f := &pb.Fate{State: pb.Fate_SUSPENDED, MessageId: "m", Epoch: 3, Pending: []string{"a", "b"}, Delivered: []string{"c"}}
	f.SetDetails(&pb.FateDetails{
		OrderKey: "lane", Name: "name", Waived: []string{"d", "e"}, Likeness: 5, Content: 7, Outstanding: true,
		Progress:   []*pb.Progress{{Port: "a", State: pb.Progress_STAGED, Receipt: "r"}, {Port: "b"}},
		Deliveries: []*pb.Delivery{{Port: "c", Destination: 11}, {Port: "c", Destination: 13}},
		Parts:      &pb.Parts{Serial: 2, Next: 4, Open: []*pb.OpenPart{{}}},
		Seeds:      &pb.DeliverySeeds{Overrides: []*pb.DeliverySeeds_Override{{Port: "a", Seed: "s"}}},
	})
	for _, form := range []string{"plain", "packed"} {
		for version, want := range map[uint32]uint64{6: 0xc00b7f86d324efe9, 7: 0x788a1bb8450718a3} {
			if got := new(fateHasher).hash(version, "in", "key", f); got != want {
				t.Errorf("hash of the %s fate at version %d = %#x, want %#x", form, version, got, want)
			}
		}
		f.PackDetails()
	}
}
