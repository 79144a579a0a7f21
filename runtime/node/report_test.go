package node

import "testing"

func TestNodeReportsItsStartAndShutdown(t *testing.T) {
	n := startNodes(t, "lan")[0]
	if got := n.transition(n.created); got != "starting" {
		t.Errorf("at first: got %q, want starting", got)
	}
	later := n.created.Add(startGrace)
	if got := n.transition(later); got != "" {
		t.Errorf("after %v: got %q, want no transition", startGrace, got)
	}
	if err := n.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := n.transition(later); got != "shutting down" {
		t.Errorf("after Stop: got %q, want shutting down", got)
	}
}
