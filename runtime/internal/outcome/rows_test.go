package outcome

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestDiscardHasARowForAPortThatMayHaveTheMessage(t *testing.T) {
	was := &pb.Fate{MessageId: "m", State: pb.Fate_SUSPENDED, Pending: []string{"in-doubt", "refusing"}}
	now := &pb.Fate{MessageId: "m", State: pb.Fate_DISCARDED, Recall: true}
	for _, f := range []*pb.Fate{was, now} {
		f.SetDetails(&pb.FateDetails{Progress: []*pb.Progress{{Port: "refusing", State: pb.Progress_UNSENT}}})
	}
	var got []string
	for _, row := range CommandRows(ledger.DecidedItem{Location: "in", Was: was, Now: now}, time.Now()) {
		got = append(got, row.GetDelivery().GetPort()+": "+row.GetDelivery().GetOutcome())
	}
	if want := []string{"in-doubt: unknown", "refusing: discarded"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRedirectToAPortThatHasTheMessageHasARowForThePortThatRefused(t *testing.T) {
	was := &pb.Fate{MessageId: "m", State: pb.Fate_SUSPENDED, Pending: []string{"erp"}, Delivered: []string{"archive"}}
	was.SetDetails(&pb.FateDetails{Progress: []*pb.Progress{{Port: "erp", State: pb.Progress_UNSENT}}})
	now := &pb.Fate{MessageId: "m", State: pb.Fate_DELIVERED, Delivered: []string{"archive"}}
	now.SetDetails(&pb.FateDetails{Waived: []string{"erp"}})
	rows := CommandRows(ledger.DecidedItem{Location: "in", Was: was, Now: now}, time.Now())
	if len(rows) != 1 || rows[0].GetDelivery().GetPort() != "erp" || rows[0].GetDelivery().GetOutcome() != replaced {
		t.Errorf("got %v, want erp to be replaced", rows)
	}
}
