package main

import (
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
)

func TestOnlyTheRefusedMessagesClearTheirAlert(t *testing.T) {
	a := newAlerts(slog.New(slog.DiscardHandler))
	a.refused("ACME", "1", "first")
	a.refused("ACME", "2", "second")
	for _, step := range []struct{ accepted, want string }{{"3", "second"}, {"2", "first"}, {"1", ""}} {
		a.accepted("ACME", step.accepted)
		if at, got := pastevent.Parse(a.text()); got != step.want || got != "" && at.IsZero() {
			t.Errorf("after message %s: got %q, want %q", step.accepted, got, step.want)
		}
	}
}
