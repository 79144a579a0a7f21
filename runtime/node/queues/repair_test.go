package queues

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestRepairNeedsWholeCopiesOnTheOthers(t *testing.T) {
	type servers = map[string]*api.QueueServer
	for name, change := range map[string]func(servers){
		"":                     func(servers) {},
		"one other server":     func(s servers) { delete(s, "c") },
		"another is damaged":   func(s servers) { s["c"] = &api.QueueServer{State: "failed", Damaged: true} },
		"another is starting":  func(s servers) { s["c"].State = "starting" },
		"another is copying":   func(s servers) { s["b"].Queues[0].Missing = []string{"a", "c"} },
		"another was replaced": func(s servers) { s["b"].Servers = 4 },
		"no leader":            func(s servers) { s["b"].Queues[0].Unavailable = true },
		"not listed yet":       func(s servers) { s["b"].Queues = nil },
		"only one replica":     func(s servers) { s["b"].Queues[0].Holders = []string{"a"} },
	} {
		others := servers{
			"b": {State: "running", Servers: 3, Queues: []api.Queue{{Name: "orders", Holders: []string{"a", "b", "c"}, Missing: []string{"a"}}}},
			"c": {State: "running", Servers: 3},
		}
		change(others)
		if err := checkOtherCopies("a", []string{"orders"}, others); (err == nil) != (name == "") {
			t.Errorf("%q: got %v", name, err)
		}
	}
}

func TestSecondDamagedNodeIsNamedBeforeTheIntactOne(t *testing.T) {
	others := map[string]*api.QueueServer{"a": {State: "starting"}, "b": {State: "failed", Damaged: true}}
	if err := checkOtherCopies("c", nil, others); err == nil || !strings.Contains(err.Error(), "node b is damaged") {
		t.Errorf("got %v", err)
	}
}
