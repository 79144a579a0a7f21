package node

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestCopiedLedgerAlertsUntilResumed(t *testing.T) {
	t.Parallel()
	first := startNodes(t, longLease)[0]
	until(t, "the node is ready", func() bool { return first.backend.Ready(t.Context()) == nil })
	if keys := alertKeys(t, first, "node/node-a/copy"); len(keys) > 0 {
		t.Errorf("a new node has the alerts %v", keys)
	}
	if err := first.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	n := startPrepared(t, func(n *Node) {
		from := os.DirFS(filepath.Join(first.cfg.File.Node.DataDir, "raft"))
		if err := os.CopyFS(filepath.Join(n.cfg.File.Node.DataDir, "raft"), from); err != nil {
			t.Fatal(err)
		}
	}, longLease)[0]
	alerts := func() bool { return slices.Contains(alertKeys(t, n, "node/"), "node/node-a/copy") }
	until(t, "the node reports the copy", func() bool { return n.backend.Ready(t.Context()) == nil && alerts() })
	if _, err := clientOf(t, n).SetNode(t.Context(), "node-a", api.NodeResume); err != nil {
		t.Fatal(err)
	}
	until(t, "the alert ends", func() bool { return !alerts() })
}
