package node

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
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
