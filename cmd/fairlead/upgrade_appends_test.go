package main

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestPreviewListsAppendsThatCanFailOver(t *testing.T) {
	port := func(adapter, host, name string) config.SendPort {
		return config.SendPort{Adapter: adapter, Host: host, Endpoint: map[string]any{"if_exists": "append", "name": name}}
	}
	d := &config.Deployment{
		Hosts: map[string]config.Host{"any": {Clustered: true}, "fixed": {Clustered: true, PossibleOwners: []string{"a"}}},
		SendPorts: map[string]config.SendPort{
			"daily":     port("file", "any", "orders.csv"),
			"one-owner": port("file", "fixed", "orders.csv"),
			"own-file":  port("file", "any", "{{fairlead.id}}.csv"),
			"remote":    port("sftp", "any", "orders.csv"),
		},
	}
	nodes := []api.NodeStatus{{Name: "w", Role: "witness"}, {Name: "a"}, {Name: "b"}}
	if got := sharedAppends(d, nodes); len(got) != 1 || !slices.Equal(got[0].Endpoints, []string{"port daily"}) {
		t.Errorf("got %v, want only port daily", got)
	}
	if got := sharedAppends(d, nodes[:2]); len(got) > 0 {
		t.Errorf("one member: got %v", got)
	}
}
