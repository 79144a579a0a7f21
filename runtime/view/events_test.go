package view

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

func TestTypedFactsOverrideTheText(t *testing.T) {
	const misleading = "Message x of location other.in was resent as message y"
	e := &pb.Event{Kind: ledger.NoteResent, Text: misleading, Subject: &pb.Subject{Kind: "location", Name: "in", Message: "a", Copy: "b"}}
	if got := eventOf(e).Subject; got != (apitypes.EventSubject{Kind: "location", Name: "in", Message: "a"}) {
		t.Errorf("got the subject %+v", got)
	}
	steps := resendEvents(&pb.State{ItemEvents: []*pb.Event{e}}, "a")
	steps = append(steps, tracking.Entry{Kind: tracking.ResendStarted, Text: misleading, Facts: tracking.Facts{Copy: "b"}})
	if got := resendsIn(steps); len(got) != 1 || got[0].Copy != "b" || !got[0].Confirmed {
		t.Errorf("got the resends %+v", got)
	}
	counted := &tracking.Entry{Kind: tracking.Counted, Text: misleading, Facts: tracking.Facts{Counts: &apitypes.StepCounts{In: 3}}}
	if got := new(View).stepOf(counted).Counts; got == nil || got.In != 3 {
		t.Errorf("got the counts %+v", got)
	}
	if hasGap(&pb.Event{Cause: "policy", Subject: &pb.Subject{DependencyFailed: true}}) {
		t.Error("a move after a failed dependency has a known gap")
	}
}

func TestRecoveryDoesNotRepeatTheOutage(t *testing.T) {
	for want, subject := range map[string]*pb.Subject{
		"port erp is no longer failing":               {Kind: "port", Name: "erp", AlertType: "port-failing"},
		"this alert has cleared: port erp is failing": nil,
		`the alert "token expiring" for cluster edi has cleared (token night)`: {
			Kind: "cluster", Name: "edi", AlertType: "token-expiring", AlertKey: "cluster/edi/token night",
		},
	} {
		if got := eventOf(&pb.Event{Kind: "attention-over", Subject: subject, Text: "port erp is failing"}).Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
