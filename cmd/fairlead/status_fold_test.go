package main

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestStatusFoldsOnlyHealthyEndpointsOfATable(t *testing.T) {
	s := &api.Status{
		Cluster: api.ClusterStatus{Quorum: true},
		ReceiveLocations: []api.LocationStatus{
			{Name: "in-a", NamePattern: "in-*", State: "idle", Received: 2},
			{Name: "in-b", NamePattern: "in-*", State: "idle", Received: 5, Suspended: 1},
			{Name: "in-c", NamePattern: "in-*", State: "polling", Received: 3},
			{Name: "one", State: "idle"},
			{Name: "two", State: "idle"},
		},
		SendPorts: []api.PortStatus{
			{Name: "ack-a", NamePattern: "ack-*", State: "ready"},
			{Name: "to-a", NamePattern: "to-*", State: "backing-off", Down: true},
			{Name: "to-b", NamePattern: "to-*", State: "ready", Sent: 4},
			{Name: "to-c", NamePattern: "to-*", State: "stopped", Stopped: true},
			{Name: "to-d", NamePattern: "to-*", State: "ready"},
			{Name: "to-e", NamePattern: "to-*", State: "ready", Sent: 1},
			{Name: "to-f", NamePattern: "to-*", State: "ready", Sent: 1},
		},
		Attention: []api.Attention{{Kind: "port", Name: "to-f", Type: "messages-in-doubt"}},
	}
	var got []string
	for _, l := range foldLocations(s) {
		got = append(got, fmt.Sprint(l.Name, " ", l.Received))
	}
	for _, p := range foldPorts(s) {
		got = append(got, fmt.Sprint(p.Name, " ", p.Sent))
	}
	want := []string{"in-*(2) 5", "in-b 5", "one 0", "two 0", "ack-a 0", "to-a 0", "to-*(3) 5", "to-c 0", "to-f 1"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}
