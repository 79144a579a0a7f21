package files

import (
	"errors"
	"fmt"
	"testing"
)

var errNoEffect = errors.New("refused")

func TestRecordsAreBounded(t *testing.T) {
	var p port
	p.listings.started.Add(1)
	for i := range lruMax + 100 {
		p.setLeftovers(fmt.Sprint(i), true)
	}
	if n := p.records.entries.Len(); n != lruMax {
		t.Errorf("%d sends are remembered, want %d", n, lruMax)
	}
	if p.listings.outdated.Load() != 1 {
		t.Error("a listing can still be reused after an eviction")
	}
}

func TestInFlightMessageIsNotKnownAbsent(t *testing.T) {
	var r record
	for range 2 {
		r.begin(false)
		if r.absent {
			t.Error("a message that is being sent counts as absent")
		}
		r.end(errNoEffect)
		if !r.absent {
			t.Error("a message whose attempts had no effect is not known to be absent")
		}
	}
}

// The first attempt may have arrived, regardless of later ones.
func TestDoubtSurvivesLaterAttempts(t *testing.T) {
	var unanswered, redelivered, evicted record
	unanswered.begin(false)
	unanswered.end(inDoubt(errors.New("no reply")))
	redelivered.begin(true)
	redelivered.end(errNoEffect)
	evicted.end(errNoEffect)
	for name, r := range map[string]record{"unanswered": unanswered, "redelivered": redelivered, "evicted": evicted} {
		before := r.absent
		r.begin(false)
		r.end(errNoEffect)
		if before || r.absent {
			t.Errorf("%s: the message counts as not arrived", name)
		}
	}
}
