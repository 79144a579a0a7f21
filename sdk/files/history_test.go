package files

import (
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestSendHistoryIsBounded(t *testing.T) {
	var s sendHistory
	for i := range sendHistoryMax + 100 {
		s.begin(&sdk.Message{ID: fmt.Sprint(i)})
	}
	if n := s.known.Len(); n != sendHistoryMax {
		t.Errorf("%d sends are remembered, want %d", n, sendHistoryMax)
	}
}

func TestInFlightMessageIsNotKnownAbsent(t *testing.T) {
	s, m := &sendHistory{}, &sdk.Message{ID: "a"}
	s.begin(m)
	if s.knownAbsent(m) {
		t.Error("a message that is being sent counts as absent")
	}
	s.end(m, false, false)
	if !s.knownAbsent(m) {
		t.Error("a message whose only attempt had no effect is not known to be absent")
	}
	// The entry was evicted during the send, so an earlier attempt may have been forgotten too.
	s.begin(m)
	s.known.Remove(m.ID)
	s.end(m, false, false)
	if s.knownAbsent(m) {
		t.Error("a message whose history was forgotten counts as absent")
	}
}

// The first attempt may have arrived, regardless of later ones.
func TestDoubtSurvivesLaterAttempts(t *testing.T) {
	s, m := &sendHistory{}, &sdk.Message{ID: "a"}
	for _, open := range []bool{true, false} {
		s.begin(m)
		s.end(m, false, open)
		if s.knownAbsent(m) {
			t.Error("the message counts as not arrived")
		}
	}
	redelivered := &sdk.Message{ID: "b", Redelivered: true}
	s.begin(redelivered)
	s.end(redelivered, false, false)
	if s.knownAbsent(redelivered) {
		t.Error("a message that another owner may have sent counts as not arrived")
	}
}
