// Package cluster bootstraps a new cluster or joins an existing one, and tracks whether the
// cluster has a quorum.
package cluster

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

// Config configures a node's Cluster.
type Config struct {
	// Node is this node's name.
	Node       string
	Ledger     *ledger.Ledger
	Membership *membership.Membership
	Transport  *transport.Transport
	// Founders is the number of nodes that bootstrap the cluster; 0 means that this node joins
	// an existing one.
	Founders int
	// Incarnation returns the node's current incarnation.
	Incarnation func() string
	// LeaderChanged is called after each leader change. It must not block.
	LeaderChanged func()
	// Peers, if not nil, receives the other nodes' cluster addresses after each change, the
	// leader's first. It must not block.
	Peers func(addresses []string)
	// Seeds are cluster addresses at which to look for nodes, in addition to those in the ledger.
	Seeds []string
	// GossipAddress, if not nil, asks the node at a cluster address for its gossip address.
	GossipAddress func(ctx context.Context, clusterAddress string) (string, error)
	// Lifetime is canceled when the node stops.
	Lifetime context.Context //nolint:containedctx // the node's own
	Log      *slog.Logger
}

// Cluster is a node's view of the cluster. Safe for concurrent use.
type Cluster struct {
	cfg        Config
	began      time.Time
	registered atomic.Bool // see hasRegistered
}

// New returns a Cluster. Call Run to bootstrap or join it.
func New(cfg Config) *Cluster { return &Cluster{cfg: cfg, began: time.Now()} }

// Run bootstraps the cluster or waits to be added to it, manages the voters while this node is
// the leader, and tracks leader changes, until ctx is done.
func (c *Cluster) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	tasks.Go(func() { c.cfg.Ledger.KeepVoters(ctx, c.others) })
	tasks.Go(func() { c.bootstrap(ctx) })
	tasks.Go(func() { c.discover(ctx) })
	tasks.Go(func() { c.followLeader(ctx) })
	tasks.Wait()
}

// others returns the known nodes, excluding removed ones.
func (c *Cluster) others() []ledger.Peer {
	var all []ledger.Peer
	revoked := c.revoked()
	for _, m := range c.cfg.Membership.Members() {
		if revoked[m.Name] {
			continue
		}
		all = append(all, ledger.Peer{
			Node: m.Name, Disk: m.Disk, Address: m.ClusterAddress, Witness: m.Role == "witness",
			Alive: m.State == membership.Alive, Left: m.State == membership.Left,
			Expect: m.Expect, HasState: m.HasState, ClusterID: m.ClusterID,
		})
	}
	return all
}

// revoked returns the nodes that were removed, with their certificates revoked, and have not
// rejoined.
func (c *Cluster) revoked() map[string]bool {
	names := map[string]bool{}
	c.cfg.Ledger.View(func(s *pb.State) {
		for name := range s.GetRevokedMs() {
			names[name] = s.GetNodes()[name].GetOrder() == pb.SetNode_REMOVE
		}
	})
	return names
}

// bootstrapEvery is how often the node checks whether all founding nodes are present.
const bootstrapEvery = 50 * time.Millisecond

// bootstrap creates the cluster once the expected number of nodes is present and none of them
// has belonged to a cluster before.
func (c *Cluster) bootstrap(ctx context.Context) {
	for logged := false; ; {
		if has, err := c.cfg.Ledger.HasState(); err == nil && has {
			c.announce()
			return
		}
		if servers := ledger.FirstVoters(c.others(), c.cfg.Founders); servers != nil {
			if err := c.cfg.Ledger.Bootstrap(servers); err != nil {
				c.cfg.Log.Error("cannot bootstrap the cluster", "error", err)
			} else {
				c.cfg.Log.Info("bootstrapped a new cluster", "voters", len(servers))
			}
		} else if !logged && ctx.Err() == nil {
			logged = true
			log := c.cfg.Log
			if c.cfg.Founders > 0 { // a node with a token or a shared secret only joins
				log = log.With("bootstrap_expect", c.cfg.Founders)
			}
			log.Info("waiting for other nodes to bootstrap or join a cluster")
		}
		if !pause.For(ctx, bootstrapEvery) {
			return
		}
	}
}

// announce gossips that this node belongs to a cluster, so that nodes waiting to bootstrap join
// it instead.
func (c *Cluster) announce() {
	err := c.cfg.Membership.Update(func(m *membership.Meta) { m.HasState, m.ClusterID = true, c.cfg.Ledger.ClusterID() })
	if err != nil {
		c.cfg.Log.Debug("cannot gossip the cluster state yet", "error", err)
	}
}

// peersEvery is how often the guardian's peer list is refreshed, in addition to leader changes.
const peersEvery = time.Second

// followLeader triggers an immediate lease renewal after a leader change, because the new leader
// has not heard from any node yet. It also keeps the guardian's peer list up to date.
func (c *Cluster) followLeader(ctx context.Context) {
	changes, stop := c.cfg.Ledger.LeaderChanges()
	defer stop()
	tick := time.NewTicker(peersEvery)
	defer tick.Stop()
	lastPeers, cluster := []string(nil), ""
	for {
		if id := c.cfg.Ledger.ClusterID(); id != cluster {
			cluster = id
			c.announce()
		}
		if addresses := c.addresses(); c.cfg.Peers != nil && !slices.Equal(addresses, lastPeers) {
			lastPeers = addresses
			c.cfg.Peers(addresses)
		}
		select {
		case <-ctx.Done():
			return
		case <-changes:
			c.cfg.LeaderChanged()
		case <-tick.C:
		}
	}
}

// addresses returns the cluster addresses of the other live nodes, the leader's first.
func (c *Cluster) addresses() []string {
	var addresses []string
	leader := c.cfg.Ledger.Leader()
	for _, m := range c.cfg.Membership.Members() {
		switch {
		case m.Name == c.cfg.Node || m.ClusterAddress == "" || m.State != membership.Alive:
		case m.Name == leader:
			addresses = slices.Insert(addresses, 0, m.ClusterAddress)
		default:
			addresses = append(addresses, m.ClusterAddress)
		}
	}
	return addresses
}

// Alive reports whether a node is alive according to gossip.
func (c *Cluster) Alive(node string) bool {
	m, ok := c.cfg.Membership.Member(node)
	return ok && m.State == membership.Alive
}

// quorum is Quorum with liveness taken from gossip.
func (c *Cluster) quorum() (ledger.Quorum, error) { return c.Quorum(c.Alive) }

// Quorum returns the state of the quorum as seen by this node. alive reports whether another
// node is reachable.
func (c *Cluster) Quorum(alive func(node string) bool) (ledger.Quorum, error) {
	q, err := c.cfg.Ledger.Quorum(alive)
	if err != nil || q.OK {
		return q, err
	}
	others, err := c.trustOfPeers()
	if err == nil {
		explain(&q, c.cfg.Node, others)
	}
	return q, err
}

// HasQuorum implements api.QuorumChecker.
func (c *Cluster) HasQuorum() bool { return c.cfg.Ledger.Leader() != "" }

// NoLeader returns the error for an operation that needs a leader when there is none.
func (c *Cluster) NoLeader() error {
	if q, err := c.quorum(); err == nil && q.Text != "" {
		return errors.New(q.Text)
	}
	return peers.ErrNoLeader
}

const (
	// leaderEvery is the polling interval of AwaitLeader.
	leaderEvery = 20 * time.Millisecond
	// findWithin is how long a node may take to discover the others after it starts.
	findWithin = 5 * time.Second
)

// lacksMajority reports whether electing a leader is currently impossible, as far as this node
// knows.
func (c *Cluster) lacksMajority() bool {
	q, err := c.quorum()
	if err != nil {
		return true
	}
	// With no voters yet, the node is waiting for a new cluster to form.
	return q.Voters > 0 && 2*q.Reachable <= q.Voters && time.Since(c.began) >= findWithin
}

// AwaitLeader implements api.LeaderAwaiter. After startup it also waits until this node's
// replica has applied the node's own registration. Until then, the replica may be missing hosts
// and messages.
func (c *Cluster) AwaitLeader(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.cfg.Lifetime, cancel)()
	for {
		if !c.HasQuorum() {
			if c.lacksMajority() {
				return
			}
		} else if c.hasRegistered() {
			return
		}
		if !pause.For(ctx, leaderEvery) {
			return
		}
	}
}

// hasRegistered reports whether the replica has applied this incarnation's registration.
func (c *Cluster) hasRegistered() bool {
	if !c.registered.Load() {
		incarnation := c.cfg.Incarnation()
		c.cfg.Ledger.View(func(s *pb.State) { c.registered.Store(s.GetSessions()[incarnation] != nil) })
	}
	return c.registered.Load()
}
