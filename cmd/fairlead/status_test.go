package main

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func attentionLines(s *api.Status) (lines []string) {
	for _, a := range alerts.With(s, alerts.Facts{}) {
		lines = append(lines, alerts.Line(&a))
	}
	return lines
}

func TestStatusNamesNodeWithOnlyCopy(t *testing.T) {
	s := &api.Status{
		Cluster:          api.ClusterStatus{Quorum: true},
		ReceiveLocations: []api.LocationStatus{{Name: "in", Host: "intake", State: "idle", KeptOn: map[string]int{"node-b": 1, "node-a": 2}}},
	}
	want := []string{
		"location in cannot read 2 undelivered messages: the only copy of the content is on the disk of node node-a; start that node, then move the host to it: fairlead host move intake node-a",
		"location in cannot read 1 undelivered message: the only copy of the content is on the disk of node node-b; start that node, then move the host to it: fairlead host move intake node-b",
	}
	if got := attentionLines(s); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStatusReportsInvalidRunningDeployment(t *testing.T) {
	s := &api.Status{Cluster: api.ClusterStatus{Quorum: true, Findings: []string{"app.yaml:6:3: a name"}}}
	want := []string{"the running deployment is no longer valid: app.yaml:6:3: a name; fix this before the next deployment; to print the current one: fairlead application show"}
	if got := attentionLines(s); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStatusReportsStartingHosts(t *testing.T) {
	s := &api.Status{Cluster: api.ClusterStatus{Quorum: true}, Hosts: []api.HostStatus{
		{Name: "a", State: "running"}, {Name: "b", State: "starting", Reason: "it waits"}, {Name: "c", State: "starting", Reason: "it waits"},
	}}
	if got, want := attentionLines(s), []string{"host b and 1 other host are still starting: it waits; if this persists, see what it is waiting for: fairlead host show b"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAdapterVersionIsOmittedIfSameAsNode(t *testing.T) {
	n := api.NodeStatus{Version: "1.2.0", Adapters: []api.AdapterStatus{{Name: "ftp", Version: "1.2.0"}, {Name: "mine", Version: "0.3.0"}}}
	if got, want := adapterNames(n), "ftp, mine 0.3.0"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
