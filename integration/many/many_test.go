package many

import (
	"testing"
	"time"
)

const (
	// recoveryTimeout is how long recovery from one disruption may take on a busy machine.
	recoveryTimeout = time.Minute
	hosts           = 150
)

// 150 hosts on three nodes go through routine disruptions while another process saturates the
// CPUs. No node may lose its lease: its hosts would move to other nodes, and the extra load
// would cost those nodes their leases too.
func TestManyHostsCauseNoLeaseLoss(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the built binaries, and every core for a while")
	}
	w := newWorld(t, 3, hosts)
	w.deploy(t, 2*time.Second)
	burn(t)
	w.awaitActive(t, "deployed for the first time", recoveryTimeout)

	for _, n := range w.Nodes {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range w.Nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	w.awaitActive(t, "cold start of all nodes", recoveryTimeout)

	if err := w.Nodes[0].Kill(); err != nil {
		t.Fatal(err)
	}
	w.awaitActive(t, "death of a node", recoveryTimeout)

	if err := w.Nodes[0].Start(); err != nil {
		t.Fatal(err)
	}
	for _, n := range w.Nodes {
		w.AwaitReady(t, n)
		began := time.Now()
		w.Restart(t, n)
		if took := time.Since(began); took > 2*recoveryTimeout {
			t.Errorf("%s took %v to stop and rejoin", n.Name, took)
		}
	}
	w.awaitActive(t, "rolling restart", recoveryTimeout)

	w.deploy(t, 3*time.Second)
	w.awaitActive(t, "deployment that changes all hosts", recoveryTimeout)

	if lost := w.leasesLost(t); lost > 0 {
		t.Errorf("%d leases were lost", lost)
	}
}
