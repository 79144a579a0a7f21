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
