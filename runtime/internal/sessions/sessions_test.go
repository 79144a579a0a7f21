package sessions

import (
	"strconv"
	"testing"
	"time"
)

func TestSessionsEnd(t *testing.T) {
	var s Store[string]
	now := time.Now()
	first := s.Begin("anna", now)
	if got, ok := s.Lookup(first, now.Add(Lifetime-time.Second)); got != "anna" || !ok || !IsID(first) {
		t.Errorf("open session %s: got %q, %v", first, got, ok)
	}
	if _, ok := s.Lookup(first, now.Add(Lifetime)); ok {
		t.Error("the session outlives its lifetime")
	}
	// Begin scans all sessions, so fill most of the table directly.
	for i := range maxSessions - 3 {
		s.open[strconv.Itoa(i)] = session[string]{"bo", now.Add(time.Second + Lifetime)}
	}
	for range 3 {
		s.Begin("bo", now.Add(time.Second))
	}
	if _, ok := s.Lookup(first, now); ok || len(s.open) != maxSessions {
		t.Errorf("%d sessions are open, the oldest among them: %v", len(s.open), ok)
	}
}
