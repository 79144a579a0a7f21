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
