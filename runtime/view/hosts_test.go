package view

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

func TestStartingHostDoesNotBlameItsLastMove(t *testing.T) {
	const lastMove = "a was shut down; fewest groups (0)"
	d := &config.Deployment{Hosts: map[string]config.Host{"h": {Clustered: true}}}
	state := &pb.State{Groups: map[string]*pb.Group{d.GroupOf("h"): {Owner: "b", Epoch: 2, Reason: lastMove}}}
	for want, reports := range map[string]map[string]Report{
		"waiting for node b, which is not responding": nil,
		"waiting for node b":                          {"b": {}},
		lastMove:                                      {"b": {Hosts: map[string]HostReport{"h": {Epoch: 2}}}},
	} {
		if got := hostStatuses(state, d, placement.Cluster{}, reports)[0]; got.Reason != want {
			t.Errorf("%s host: got %q, want %q", got.State, got.Reason, want)
		}
	}
}

func TestDrainingHostExplainsTheDrain(t *testing.T) {
	d := &config.Deployment{Hosts: map[string]config.Host{"h": {Clustered: true}}}
	reports := map[string]Report{"b": {Hosts: map[string]HostReport{"h": {Epoch: 2, Draining: true}}}}
	for want, g := range map[string]*pb.Group{
		"finishing its messages in flight":                       {},
		"finishing its messages in flight; moved by an operator": {MovingTo: "c", MovingReason: "moved by an operator"},
	} {
		g.Owner, g.Epoch, g.Reason = "b", 2, "fewest groups (0)"
		state := &pb.State{Groups: map[string]*pb.Group{d.GroupOf("h"): g}}
		if got := hostStatuses(state, d, placement.Cluster{}, reports)[0]; got.Reason != want {
			t.Errorf("%s host: got %q, want %q", got.State, got.Reason, want)
		}
	}
}
