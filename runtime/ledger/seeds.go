package ledger

import (
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// VersionOfDeliveryIDs is the first version in which each port gets its own ID for a message.
const VersionOfDeliveryIDs = 6

// changeSeeds changes the seeds of a fate's delivery IDs, unless the fate predates them.
func changeSeeds(f *pb.Fate, change func(*pb.DeliverySeeds)) {
	if f.GetSeeds() != nil {
		changeDetails(f, func(d *pb.FateDetails) { change(d.Seeds) })
	}
}

// moveSeed preserves a delivery's ID when its port is renamed. The names swap seeds, so that a later
// port with the old name gets a different ID.
func moveSeed(f *pb.Fate, from, to string) {
	changeSeeds(f, func(s *pb.DeliverySeeds) {
		used := s.Of(from)
		free := s.Of(to)
		s.Set(to, used)
		s.Set(from, free)
	})
}

// renewSeed gives a port a new delivery ID for a new destination. Under the old ID, a destination
// that shares deduplication state with the old one would drop the message. The new seed is unique,
// because port names cannot contain "+".
func renewSeed(f *pb.Fate, port string) {
	changeSeeds(f, func(s *pb.DeliverySeeds) { s.Set(port, s.Of(port)+"+") })
}
