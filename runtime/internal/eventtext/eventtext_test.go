package eventtext

import (
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestSubjectOfStoredEvents(t *testing.T) {
	for _, c := range []struct {
		kind, text string
		want       [3]string
	}{
		{"port-started", "hr.out, by an operator", [3]string{"port", "hr.out", ""}},
		{"location-released", "host: released", [3]string{"location", "host", ""}},
		{"item-suspended", "location hr.in, message a: port other.out refused it", [3]string{"location", "hr.in", "a"}},
		{"message-resent", "Message a of location in was resent as message b", [3]string{"location", "in", "a"}},
		{"attention-needed", "node n1 is dead", [3]string{"node", "n1", ""}},
		{"group-failed", "host h keeps exiting", [3]string{}},
		{"upgraded", "the ledger is at version 7", [3]string{}},
	} {
		s := SubjectOf(&pb.Event{Kind: c.kind, Text: c.text})
		if got := [3]string{s.Kind, s.Name, s.Message}; got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.kind, got, c.want)
		}
	}
}
