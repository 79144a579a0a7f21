package view

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestMutedAlertsAreNotCounted(t *testing.T) {
	s := &pb.State{Concerns: map[string]*pb.Concern{
		"port/bank/down": {Kind: "port", Name: "bank", Muted: true},
		"port/erp/down":  {Kind: "port", Name: "erp"},
	}}
	all := func(*apitypes.Audience) bool { return true }
	if got := alertSamples(s, all); len(got) != 1 || got[0].Name != "erp" {
		t.Errorf("got %v, want only port erp", got)
	}
}
