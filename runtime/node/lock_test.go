package node

import (
	"context"
	"errors"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/datadir"
)

func TestEmbeddedNodeLocksItsDirectoryUntilItStops(t *testing.T) {
	t.Parallel()
	first := startNodes(t, "local")[0]
	second, err := New(first.cfg)
	if err != nil {
		t.Fatal(err)
	}
	noWait, cancel := context.WithCancel(t.Context())
	cancel()
	err = second.Start(noWait)
	if _, held := errors.AsType[*datadir.HeldError](err); !held {
		t.Fatalf("second node on the same directory: got %v, want a held lock", err)
	}

	if err := first.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	stop := startNode(t.Context(), t, first.cfg.File)
	stop()
}

func TestProgramMayHoldTheLockWithoutPassingIt(t *testing.T) {
	t.Parallel()
	n := startPrepared(t, func(n *Node) {
		lock, err := datadir.Open(t.Context(), n.cfg.File.Node.DataDir)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { lock.Close() })
	}, "local")[0]
	if err := n.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if !datadir.HeldByProgram(n.cfg.File.Node.DataDir) {
		t.Error("the node released the program's lock")
	}
}
