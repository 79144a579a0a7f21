package planning

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestMultiNodeCountsPossibleOwners(t *testing.T) {
	for name, c := range map[string]struct {
		other  *pb.Session
		owners []string
		want   bool
	}{
		"two members":            {other: &pb.Session{Node: "b"}, want: true},
		"the standby is down":    {other: &pb.Session{Node: "b", Expired: true}, want: true},
		"one possible owner":     {other: &pb.Session{Node: "b"}, owners: []string{"a"}},
		"a witness":              {other: &pb.Session{Node: "w", Role: "witness"}},
		"a node's earlier start": {other: &pb.Session{Node: "a", Expired: true}},
	} {
		s := &pb.State{Sessions: map[string]*pb.Session{"1": {Node: "a"}, "2": c.other}}
		if got := MultiNode(s, config.Group{PossibleOwners: c.owners}); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
