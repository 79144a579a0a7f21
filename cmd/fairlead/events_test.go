package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Text output hides the names of internal secrets. JSON output keeps them for scripts.
func TestKeyRotationIsShownAsOneEvent(t *testing.T) {
	steps := []string{".credentials", ".authority", ".credentials", ".credentials"}
	node := &fakeNode{events: []api.Event{{Index: 1, Kind: "secret-set", Text: "bank, by an operator", By: "anna on node-a"}}}
	for i, name := range steps {
		node.events = append(node.events, api.Event{Index: uint64(i + 2), Kind: "secret-set", Text: name + ", by an operator", By: "anna on node-a"})
	}
	address := serve(t, node)
	r := fairlead(t, "events", "--address", address)
	if strings.Count(r.out, "\n") != 2 || !strings.Contains(r.out, "bank") || !strings.Contains(r.out, "cluster rotate-keys") ||
		!strings.Contains(r.out, "(anna on node-a)") || strings.Contains(r.out, ".authority") {
		t.Errorf("text: %d %s %s", r.code, r.out, r.err)
	}
	r = fairlead(t, "events", "--address", address, "-o", "json")
	if strings.Count(r.out, ".credentials, by an operator") != 3 || strings.Count(r.out, ".authority, by an operator") != 1 {
		t.Errorf("JSON: %d %s %s", r.code, r.out, r.err)
	}
}
