package node

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/internal/distribution"
)

var _ api.AdapterDistributor = (*backend)(nil)

// openAdapters opens the store of programs and lists the installed adapters, without loading any.
func (n *Node) openAdapters(budget *datadir.Budget) error {
	node := n.cfg.File.Node
	dir, err := filepath.Abs(node.DataDir)
	if err != nil {
		return err
	}
	// Release 0.5.0 kept the copies of the installed programs apart, and makes them again at each start.
	if err := os.RemoveAll(filepath.Join(dir, "adapter-copies")); err != nil {
		n.log.Warn("cannot remove the copies of earlier adapters; retrying at the next start", "error", err)
	}
	n.programs = bincopy.New(filepath.Join(dir, "adapter-store"), n.log)
	n.programs.UseBudget(budget)
	n.onStop(func(context.Context) error { n.programs.Close(); return nil })
	// With take_rebuilt the node follows the installed files, so it needs no copies.
	if !node.TakeRebuilt {
		n.copies = n.programs
	}
	n.adapters = adapters.Find(withoutMissingDefault(node.AdapterDirs, "/usr/lib/fairlead/adapters"), n.copies, n.log)
	return nil
}

// withoutMissingDefault drops the default directory, which only packages create, if others follow it.
func withoutMissingDefault(dirs []string, packaged string) []string {
	if _, err := os.Stat(packaged); os.IsNotExist(err) && len(dirs) > 1 && dirs[0] == packaged {
		return dirs[1:]
	}
	return dirs
}

func (n *Node) openDistributor() {
	n.distributor = distribution.New(distribution.Config{
		Node: n.cfg.File.Node, Store: n.programs, Adapters: n.adapters,
		Ledger: n.ledger, Deployed: n.deployed, Peers: n.peers, Dial: n.connTo, Log: n.log,
		Incarnation: func() string { return n.leaseHolder.Incarnation() },
		HasLease:    func() bool { return n.leaseHolder.Lease().Valid() },
	})
}

// adaptersOf returns the adapters that describe a host's endpoints.
func (n *Node) adaptersOf(host string) *adapters.Binaries {
	return n.adapters.With(n.deployed.Newest().PinsOf(host))
}

// loadAdapters loads the installed adapters that a request needs.
func (n *Node) loadAdapters(ctx context.Context, wanted adapterinfo.Selector) error {
	if err := n.adapters.Load(ctx, wanted); err != nil {
		return api.Unavailable("node %s is starting, and %v; try again", n.name, err)
	}
	return nil
}

// Adapters implements api.Backend.
func (b *backend) Adapters(ctx context.Context) ([]api.Adapter, error) {
	if err := b.node.loadAdapters(ctx, adapterinfo.All); err != nil {
		return nil, err
	}
	return b.node.adapters.WithAll(b.node.deployed.Pinned()).Adapters(ctx)
}

// Adapter implements api.Backend.
func (b *backend) Adapter(ctx context.Context, name string) (*api.Adapter, error) {
	name, sum, exact := strings.Cut(name, "@")
	if err := b.node.loadAdapters(ctx, adapterinfo.Named(name)); err != nil {
		return nil, err
	}
	if exact {
		return b.node.adapters.AdapterByChecksum(name, sum)
	}
	return b.node.adapters.WithAll(b.node.deployed.Pinned()).Adapter(ctx, name)
}
