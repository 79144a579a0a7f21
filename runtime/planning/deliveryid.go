package planning

import (
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// IgnoresDeliveryID reports whether a live member has a build of the adapter that predates
// delivery IDs.
func IgnoresDeliveryID(s *pb.State, adapter string) bool {
	isOld := func(a *pb.AdapterInfo) bool { return a.GetName() == adapter && !a.GetDeliveryIds() }
	for _, session := range s.GetSessions() {
		if !session.GetExpired() && session.GetRole() != "witness" && slices.ContainsFunc(session.GetAdapters(), isOld) {
			return true
		}
	}
	return false
}
