package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// discoverEvery is the interval between searches for missing nodes, and the timeout for each request.
const discoverEvery = 2 * time.Second

// discover adds the ledger's nodes to gossip's seeds. After a restart, gossip knows only
// cluster.join, and the nodes in that list may never return.
func (c *Cluster) discover(ctx context.Context) {
	if c.cfg.GossipAddress == nil {
		return
	}
	pause.Every(ctx, discoverEvery, func() {
		c.cfg.Membership.SetDiscovered(c.askMissing(ctx))
	})
}

// askMissing asks each node that the ledger has, but gossip does not see, for its gossip address.
// The ledger has only cluster addresses, but it has them even without a leader.
func (c *Cluster) askMissing(ctx context.Context) (addresses []string) {
	servers, err := c.cfg.Ledger.Servers()
	if err != nil {
		return nil // the ledger is closing
	}
	ctx, cancel := context.WithTimeout(ctx, discoverEvery)
	defer cancel()
	var mu sync.Mutex
	var requests sync.WaitGroup
	for _, server := range servers {
		if c.Alive(server.Node) {
			continue
		}
		requests.Go(func() {
			address, err := c.cfg.GossipAddress(ctx, server.Address)
			if err != nil || address == "" {
				return // it is down, or runs 0.4.0 or earlier
			}
			mu.Lock()
			defer mu.Unlock()
			addresses = append(addresses, address)
		})
	}
	requests.Wait()
	return addresses
}
