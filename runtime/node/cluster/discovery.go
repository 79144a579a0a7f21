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
	search := func() { c.cfg.Membership.SetDiscovered(c.askMissing(ctx)) }
	search()
	pause.Every(ctx, discoverEvery, search)
}

// candidates returns the cluster addresses at which nodes that gossip does not see may be running.
// The ledger has addresses even without a leader, but they may all have changed.
func (c *Cluster) candidates() (addresses []string) {
	servers, err := c.cfg.Ledger.Servers()
	if err != nil {
		return nil // the ledger is closing
	}
	for _, server := range servers {
		if !c.Alive(server.Node) {
			addresses = append(addresses, server.Address)
		}
	}
	if len(addresses) > 0 || !c.HasQuorum() {
		addresses = append(addresses, c.cfg.Seeds...)
	}
	return addresses
}

// askMissing asks each candidate for its gossip address.
func (c *Cluster) askMissing(ctx context.Context) (addresses []string) {
	ctx, cancel := context.WithTimeout(ctx, discoverEvery)
	defer cancel()
	var mu sync.Mutex
	var requests sync.WaitGroup
	for _, candidate := range c.candidates() {
		requests.Go(func() {
			address, err := c.cfg.GossipAddress(ctx, candidate)
			if err != nil || address == "" {
				return // it is down
			}
			mu.Lock()
			defer mu.Unlock()
			addresses = append(addresses, address)
		})
	}
	requests.Wait()
	return addresses
}
