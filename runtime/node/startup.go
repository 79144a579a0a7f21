package node

import (
	"context"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A node loads the adapters of the cluster's deployment before it registers, because placement reads
// them from its session. It loads the others once its hosts run, or earlier when something needs them.

const (
	// catchUpWithin limits how long a node waits for its replica before it registers anyway. It then
	// loads adapters as the deployments arrive.
	catchUpWithin = 10 * time.Second
	// leaderCheckEvery is how often a starting node tries to reach the leader.
	leaderCheckEvery = 20 * time.Millisecond
	// hostsStartWithin limits how long the remaining adapters wait for the node's hosts.
	hostsStartWithin = 30 * time.Second
	// restDelay lets the first messages, or the first deployment of a new cluster, go ahead of the
	// remaining adapters.
	restDelay = 3 * time.Second
)

// prepareToRegister loads the adapters that the node must have when it registers. It returns false if
// ctx ends first.
func (n *Node) prepareToRegister(ctx context.Context) bool {
	if !n.catchUp(ctx) {
		return false
	}
	wanted := n.deployedAdapters()
	if names := n.adapters.Pending(wanted); len(names) > 0 {
		n.log.Info("loading adapters before starting hosts", "adapters", strings.Join(names, ", "))
	}
	n.awaitedAdapters.Store(&wanted)
	defer n.awaitedAdapters.Store(nil)
	if n.adapters.Load(ctx, wanted) != nil {
		return false
	}
	n.distributor.LoadStored(ctx)
	close(n.prepared)
	return true
}

// catchUp waits for a leader, which registering needs too, and then for the replica to have what that
// leader has committed. It returns false if ctx ends first.
func (n *Node) catchUp(ctx context.Context) bool {
	n.log.Info("waiting for the ledger's leader to learn which adapters the deployment needs")
	for n.ledger.Leader() == "" {
		if !pause.For(ctx, leaderCheckEvery) {
			return false
		}
	}
	within, cancel := context.WithTimeout(ctx, catchUpWithin)
	defer cancel()
	for failures := 0; ; failures++ {
		// An empty grant changes nothing, in any version of the ledger.
		err := n.peers.ProposeAndApply(within, &pb.Command{Kind: &pb.Command_Grant{Grant: &pb.Grant{}}})
		if err == nil || !pause.For(within, pause.Doubling(leaderCheckEvery, time.Second/4, failures)) {
			return ctx.Err() == nil
		}
	}
}

// deployment returns the replica's current deployment, or nil.
func (n *Node) deployment() (now *deployed.Version) {
	n.deployed.View(func(s *pb.State) { now = n.deployed.Now(s) })
	return now
}

func (n *Node) deployedAdapters() adapterinfo.Selector {
	return adapterinfo.UsedBy(n.deployment().Applications()...)
}

// startupWait returns what keeps the node from registering as a sentence, or "".
func (n *Node) startupWait() string {
	wanted := n.awaitedAdapters.Load()
	if wanted == nil {
		if n.leaseHolder.Lease().Deadline() == 0 && n.peers.UpgradeBlocker() != nil {
			return "starting: the upgrade is blocked"
		}
		return ""
	}
	names := n.adapters.Pending(*wanted)
	if len(names) == 0 {
		return ""
	}
	return "starting: waiting for these adapters to load: " + strings.Join(names, ", ")
}

// oncePrepared returns a task that starts when the deployment's adapters are loaded.
func (n *Node) oncePrepared(task func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		select {
		case <-n.prepared:
			task(ctx)
		case <-ctx.Done():
		}
	}
}

// loadDeployedAdapters loads the adapters of each new deployment, until none is pending. This lets the
// node take over hosts that it does not run yet.
func (n *Node) loadDeployedAdapters(ctx context.Context) {
	var seen *deployed.Version
	allLoaded := func() bool { return len(n.adapters.Pending(adapterinfo.All)) == 0 }
	for !allLoaded() {
		if n.peers.Await(ctx, func() bool { return n.deployment() != seen || allLoaded() }) != nil {
			return
		}
		seen = n.deployment()
		_ = n.adapters.Load(ctx, adapterinfo.UsedBy(seen.Applications()...)) // fails only if ctx is done
	}
}

// loadRemainingAdapters loads the adapters that no deployment uses, after the node's hosts have started.
func (n *Node) loadRemainingAdapters(ctx context.Context) {
	if now := n.deployment(); now != nil {
		within, cancel := context.WithTimeout(ctx, hostsStartWithin)
		n.awaitApplied(within, now.Number)
		cancel()
	}
	if pause.For(ctx, restDelay) {
		n.adapters.LoadRest(ctx)
	}
}
