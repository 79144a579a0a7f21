package node

import (
	"context"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/internal/distribution"
)

var _ api.AdapterDistributor = (*backend)(nil)

func (n *Node) openDistributor() {
	n.distributor = distribution.New(distribution.Config{
		Node: n.cfg.File.Node, Store: n.adapterStore, Adapters: n.adapters,
		Ledger: n.ledger, Deployed: n.deployed, Peers: n.peers, Dial: n.connTo, Log: n.log,
		Incarnation: func() string {
			if !n.leaseHolder.Lease().Valid() {
				return ""
			}
			return n.leaseHolder.Incarnation()
		},
	})
}

// adaptersOf returns the adapters that describe a host's endpoints.
func (n *Node) adaptersOf(host string) *adapters.Binaries {
	return n.adapters.With(n.deployed.Newest().PinsOf(host))
}

// Adapters implements api.Backend.
func (b *backend) Adapters(ctx context.Context) ([]api.Adapter, error) {
	return b.node.adapters.WithAll(b.node.deployed.Pinned()).Adapters(ctx)
}

// Adapter implements api.Backend.
func (b *backend) Adapter(ctx context.Context, name string) (*api.Adapter, error) {
	if name, sum, exact := strings.Cut(name, "@"); exact {
		return b.node.adapters.AdapterByChecksum(name, sum)
	}
	return b.node.adapters.WithAll(b.node.deployed.Pinned()).Adapter(ctx, name)
}
