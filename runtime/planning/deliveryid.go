package planning

import (
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// IgnoresDeliveryID reports whether a live member has a build of the adapter that predates
// delivery IDs. Only the builds that the pins choose count.
func IgnoresDeliveryID(s *pb.State, adapter string, pins config.Pins) bool {
	for _, session := range s.GetSessions() {
		if session.GetExpired() || session.GetRole() == "witness" {
			continue
		}
		if a := ledger.AdapterOn(session, adapter, pins[adapter].SHA256); a != nil && !a.GetDeliveryIds() {
			return true
		}
	}
	return false
}
