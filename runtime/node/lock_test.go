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
