package planning

import (
	"slices"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestFormerNamesComeFromTheInheritedRecord(t *testing.T) {
	s := &pb.State{Records: map[string]*pb.Record{
		"orders": {Location: "orders-de", Names: []string{"orders", "orders-eu"}},
		"bills":  {Location: "invoices", Names: []string{"bills"}},
	}}
	if got := FormerNames(s, "orders-de"); !slices.Equal(got, []string{"orders", "orders-eu"}) {
		t.Errorf("former names %q, want orders and orders-eu", got)
	}
}

func TestFormerNamesIncludeRemovedPredecessors(t *testing.T) {
	s := &pb.State{Deployments: []*pb.Deployment{{Version: 2}}, Records: map[string]*pb.Record{
		"all": {Location: "all", Deployment: 2, Predecessors: []string{"csv", "xml"}},
		"csv": {Location: "csv", Deployment: 2},
		"xml": {Location: "xml", Deployment: 1, Names: []string{"orders"}},
	}}
	if got := FormerNames(s, "all"); !slices.Equal(got, []string{"orders", "xml"}) {
		t.Errorf("former names %q, want orders and xml; csv is still deployed and keeps its claims", got)
	}
}

func TestFormerPortNamesFollowAnUnsharedDestination(t *testing.T) {
	port := func(destination, deployment uint64) *pb.Port {
		return &pb.Port{Latest: &pb.Destination{Written: destination}, Deployment: deployment}
	}
	s := &pb.State{Deployments: []*pb.Deployment{{Version: 2}}, Ports: map[string]*pb.Port{
		"old": port(1, 1), "new": port(1, 2), "other": port(2, 2),
		"gone": port(3, 1), "twin-a": port(3, 2), "twin-b": port(3, 2),
	}}
	for name, want := range map[string][]string{"new": {"old"}, "other": nil, "twin-a": nil, "unknown": nil} {
		if got := FormerPortNames(s, name); !slices.Equal(got, want) {
			t.Errorf("former names of %s: got %q, want %q", name, got, want)
		}
	}
}
