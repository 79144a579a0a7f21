package ledger

import (
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestRemovalIsRememberedUnlessTheNodeHadNoHistory(t *testing.T) {
	for name, test := range map[string]struct {
		before    pb.SetNode_Order
		noHistory bool
		want      int
	}{
		"drained":                 {pb.SetNode_DRAIN, false, 1},
		"drained without history": {pb.SetNode_DRAIN, true, 0},
		"crashed before any of its history was replicated": {pb.SetNode_RESUME, true, 1},
	} {
		m := NewMachine()
		m.s.Nodes = map[string]*pb.Node{"a": {Registered: 1, Order: test.before}}
		remove := &pb.SetNode{Node: "a", Order: pb.SetNode_REMOVE, NoHistory: test.noHistory}
		if err := m.Apply(2, &pb.Command{AtMs: 7, Kind: &pb.Command_SetNode{SetNode: remove}}); err != nil {
			t.Fatal(err)
		}
		got := m.State().GetRemovals()
		if len(got) != test.want || len(got) > 0 && (got[0].AtMs != 7 || got[0].Drained != (test.before == pb.SetNode_DRAIN)) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestRemovedPortHasTheNameOfThePortThatContinuesIt(t *testing.T) {
	ports := Ports{deployment: 9, byName: map[string]*pb.Port{}}
	add := func(name string, first, latest, deployment uint64) {
		ports.byName[name] = &pb.Port{First: ports.id(&pb.Destination{Written: first}), Latest: &pb.Destination{Written: latest}, Deployment: deployment}
	}
	add("oldest", 1, 1, 2)
	add("older", 1, 2, 4) // renamed, and then given another address
	add("current", 2, 3, 9)
	add("gone", 4, 4, 4)
	add("hr.other", 4, 4, 9)
	add("shared", 5, 5, 4)
	add("one", 5, 5, 9)
	add("two", 5, 5, 9)
	for name, want := range map[string]string{"oldest": "current", "older": "current", "current": "", "gone": "", "shared": "", "never": ""} {
		if got := ports.CurrentName(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
		for _, ports := range []Ports{ports, {deployment: 10, byName: ports.byName}} { // which has removed all ports
			if got := ports.LastName(name); got != want {
				t.Errorf("%s: the last name at deployment %d is %q, want %q", name, ports.deployment, got, want)
			}
		}
	}
}
