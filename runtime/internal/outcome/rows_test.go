package outcome

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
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

func TestRedirectHasRowsForPartsAndResults(t *testing.T) {
	item := func(port string, waived ...string) *pb.Fate {
		inner := &pb.Fate{State: pb.Fate_INTENDED, Pending: []string{port}}
		inner.SetDetails(&pb.FateDetails{Waived: waived, Progress: []*pb.Progress{{Port: "erp", State: pb.Progress_UNSENT}}})
		f := &pb.Fate{MessageId: "00dc6acf-bba0-7003-ab0e-92969d26a2f9", State: pb.Fate_INTENDED}
		f.SetDetails(&pb.FateDetails{
			Parts:    &pb.Parts{Count: 2, Next: 2, Open: []*pb.OpenPart{{Index: 0}, {Index: 1, Fate: inner}}},
			Progress: []*pb.Progress{{Port: "call", Result: &pb.Result{MessageId: "result", Fate: inner}}},
		})
		return f
	}
	rows := func(decided ledger.DecidedItem) (got []string) {
		for _, row := range CommandRows(decided, time.Now()) {
			d := row.GetDelivery()
			got = append(got, strings.Join([]string{d.GetMessage(), d.GetPort(), d.GetOutcome(), d.GetRedirectedTo(), d.GetBy()}, " "))
		}
		return got
	}
	decided := ledger.DecidedItem{Was: item("erp"), Now: item("spare", "erp"), By: "night"}
	want := []string{pipeline.PartID(decided.Now.GetMessageId(), 1) + " erp replaced spare night", "result erp replaced spare night"}
	if got := rows(decided); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := rows(ledger.DecidedItem{Was: decided.Now, Now: decided.Now}); got != nil {
		t.Errorf("a repeated redirect has the rows %q", got)
	}
	decided.BasicJournal = true
	if got := rows(decided); got != nil {
		t.Errorf("got %q, which a node of 0.8.0 would not store", got)
	}
}
