package eventtext

import "testing"

func TestSubjectOfStoredEvents(t *testing.T) {
	for _, c := range []struct {
		kind, text string
		want       Subject
	}{
		{"port-started", "hr.out, by an operator", Subject{"port", "hr.out", ""}},
		{"location-released", "host: released", Subject{"location", "host", ""}},
		{"item-suspended", "location hr.in, message a: port other.out refused it", Subject{"location", "hr.in", "a"}},
		{"message-resent", "Message a of location in was resent as message b", Subject{"location", "in", "a"}},
		{"attention-needed", "node n1 is dead", Subject{"node", "n1", ""}},
		{"group-failed", "host h keeps exiting", Subject{}},
		{"upgraded", "the ledger is at version 7", Subject{}},
	} {
		if got := SubjectOf(c.kind, c.text); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.kind, got, c.want)
		}
	}
}
