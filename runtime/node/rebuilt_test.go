package node

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

func TestAdapterAddedAtRuntimeIsRegistered(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	n := startPrepared(t, func(n *Node) {
		n.cfg.File.Node.AdapterDirs, n.cfg.File.Node.TakeRebuilt = []string{dir}, true
	}, longLease)[0]
	until(t, "the node has a lease", func() bool { return n.leaseHolder.Lease().Valid() })
	if err := os.Symlink(self, filepath.Join(dir, handler.Prefix+"desk")); err != nil {
		t.Fatal(err)
	}
	until(t, "the status names the adapter with its version", func() bool {
		return slices.Contains(n.nodeStatus(t, n.name).Adapters, api.AdapterStatus{Name: "desk", Version: "1.0.0"})
	})
	reply, err := n.backend.Deploy(t.Context(), api.DeployRequest{Source: desks})
	if err != nil || len(reply.Warnings) != 1 || len(reply.Pending) > 0 { // one host has nothing to do
		t.Errorf("a deployment that needs the adapter: %+v, %v", reply, err)
	}
}
