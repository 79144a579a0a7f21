package node

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// A new cluster's first deployment records the sources of its locations, however early it
// arrives. Without the wait, it would be committed while the ledger is still at an older
// version.
func TestFirstDeploymentWaitsForLedgerVersion(t *testing.T) {
	t.Parallel()
	n := startNodes(t, longLease, longLease, longLease)[0]
	until(t, "there is a leader", func() bool { return n.ledger.Leader() != "" })
	if _, err := n.backend.Deploy(t.Context(), api.DeployRequest{Name: "a.yaml", Source: "hosts: {h: {clustered: true}}"}); err != nil {
		t.Fatal(err)
	}
	if v := n.peers.Version(); v != ledger.MachineVersion {
		t.Errorf("deployed at version %d of the ledger, want %d", v, ledger.MachineVersion)
	}
}

// A refused registration never reaches the log, so replicas of every release keep the same state.
func TestLeaderRefusesUnsupportedReleases(t *testing.T) {
	t.Parallel()
	n := startNodes(t, longLease)[0]
	until(t, "the ledger is upgraded", n.peers.Upgraded)
	server := peers.Server{Peers: n.peers, Log: slog.New(slog.DiscardHandler)}
	for version, want := range map[string]error{"0.5.0-dev": ledger.ErrTooOld, "0.7.0-dev": ledger.ErrTooOld, "0.8.0-dev": nil, "0.7.0": nil} {
		session := &pb.Session{Node: "node " + version, Incarnation: version, Version: version, Machine: ledger.MachineVersion}
		command, err := ledger.Encode(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: session}}})
		if err != nil {
			t.Fatal(err)
		}
		reply, err := server.Propose(t.Context(), &peerpb.ProposeRequest{Command: command})
		if err != nil || !errors.Is(ledger.Err(reply), want) || (reply.GetIndex() == 0) != (want != nil) {
			t.Errorf("register version %s: got %v, %v, want %v", version, reply, err, want)
		}
	}
}
