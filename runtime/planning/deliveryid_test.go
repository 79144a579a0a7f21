package planning

import (
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestDeliveryIDsWaitForEveryMembersAdapter(t *testing.T) {
	old := []*pb.AdapterInfo{{Name: "ftp"}}
	s := &pb.State{Sessions: map[string]*pb.Session{
		"upgraded": {Adapters: []*pb.AdapterInfo{{Name: "ftp", DeliveryIds: true}, {Name: "custom"}}},
		"expired":  {Adapters: old, Expired: true},
		"witness":  {Adapters: old, Role: "witness"},
	}}
	if IgnoresDeliveryID(s, "ftp", nil) {
		t.Error("an adapter that cannot run the port disables delivery IDs")
	}
	s.Sessions["behind"] = &pb.Session{Adapters: old}
	if !IgnoresDeliveryID(s, "ftp", nil) {
		t.Error("delivery IDs are enabled although a member has an old adapter")
	}
}
