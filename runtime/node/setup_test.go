package node

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestMissingAdaptersAndRefusedDeployFileAreAlerts(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "app.yaml")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(desks)
	n := startPrepared(t, func(n *Node) { n.cfg.File.Deploy, n.thresholds.Look = file, 100*time.Millisecond }, longLease)[0]
	alertsAre := func(keys ...string) func() bool {
		return func() bool { return slices.Equal(alertKeys(t, n, ""), keys) }
	}
	until(t, "both alerts are raised", alertsAre("node/node-a/adapters", "node/node-a/deploy file"))
	write("hosts: {intake: {clustered: true}}\n")
	until(t, "fixing the file clears its alert", alertsAre("node/node-a/adapters"))
	until(t, "the leader exports the risks", func() bool {
		return strings.Contains(metricsOf(t, n), `fairlead_node_failover_risks{kind="quorum",node="node-a"} 1`)
	})
}
