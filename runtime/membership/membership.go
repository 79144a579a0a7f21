// Package membership tracks the cluster's nodes and their metadata through hashicorp/memberlist
// gossip. Gossip is a fast, cheap hint that never decides ownership.
package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// Config configures Start.
type Config struct {
	// Node is this node's name, unique in the cluster.
	Node string
	// Cluster is the cluster's name. Clusters with different names ignore each other's
	// gossip.
	Cluster string
	// Address is the TCP and UDP address to listen on, as host:port.
	Address string
	// Advertise is the address for other nodes, as host:port. Default: Address.
	Advertise string
	// Join lists the seed nodes to contact, as host:port. It may include this node's own address.
	Join []string
	// Key encrypts the gossip; 16, 24 or 32 bytes, or none.
	Key []byte
	// Profile is fast, local, lan or wan.
	Profile string
	// Meta is the node's initial metadata.
	Meta Meta
	Log  *slog.Logger

	// For tests: transport replaces the sockets, and gossipToDead overrides how long memberlist
	// keeps gossiping to dead nodes.
	transport    memberlist.Transport
	gossipToDead time.Duration
}

const (
	// updateTimeout is the timeout for broadcasting new metadata.
	updateTimeout = 2 * time.Second
	// leaveTimeout is the timeout for broadcasting that the node is leaving.
	leaveTimeout = 2 * time.Second
)

// Membership is this node's view of the gossip pool. It is safe for concurrent use.
type Membership struct {
	cfg   Config
	log   *slog.Logger
	list  *memberlist.Memberlist
	table *table
	// conflicts tracks the names that were seen at two addresses.
	conflicts conflicts
	// keyring is nil if gossip is not encrypted.
	keyring *memberlist.Keyring
	ctx     context.Context // canceled when Leave or Stop is called
	cancel  context.CancelFunc
	tasks   sync.WaitGroup

	leaveOnce, stopOnce sync.Once
	leaveErr, stopErr   error

	// updateMu serializes updates: of two concurrent ones, the older could otherwise win. It
	// is held for at most updateTimeout.
	updateMu sync.Mutex

	mu   sync.Mutex
	meta Meta
	// discovered are seeds in addition to cfg.Join.
	discovered []string
}

// Start starts gossiping and looks for the other nodes in the background.
func Start(cfg Config) (*Membership, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if err := cfg.Meta.check(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	m := &Membership{
		cfg: cfg, log: cfg.Log, ctx: ctx, cancel: cancel,
		meta: cfg.Meta, table: newTable(cfg.Log, time.Now),
	}
	c, err := m.config()
	if err != nil {
		cancel()
		return nil, err
	}
	if m.list, err = memberlist.Create(c); err != nil {
		cancel()
		return nil, fmt.Errorf("gossip on %s (listen.gossip): %w", cfg.Address, err)
	}
	m.keyring = c.Keyring
	m.tasks.Go(m.rejoin)
	m.tasks.Go(m.probeClones)
	m.tasks.Go(m.probeForeign)
	return m, nil
}

func (m *Membership) config() (*memberlist.Config, error) {
	t, ok := timings[m.cfg.Profile]
	if !ok {
		return nil, fmt.Errorf("unknown profile %q: must be fast, local, lan or wan", m.cfg.Profile)
	}
	bind, err := net.ResolveTCPAddr("tcp", m.cfg.Address)
	if err != nil {
		return nil, fmt.Errorf("gossip address %q (listen.gossip): %w", m.cfg.Address, err)
	}
	c := t.config()
	c.GossipToTheDeadTime = cmp.Or(m.cfg.gossipToDead, c.GossipToTheDeadTime)
	d := &delegate{m}
	c.Name, c.Label = m.cfg.Node, m.cfg.Cluster
	c.BindAddr, c.BindPort, c.AdvertisePort = bind.IP.String(), bind.Port, bind.Port
	if bind.IP == nil {
		c.BindAddr = "0.0.0.0"
	}
	if m.cfg.Advertise != "" {
		other, err := net.ResolveTCPAddr("tcp", m.cfg.Advertise)
		if err != nil {
			return nil, fmt.Errorf("advertised gossip address %q: %w", m.cfg.Advertise, err)
		}
		c.AdvertiseAddr, c.AdvertisePort = other.IP.String(), other.Port
	}
	c.SecretKey = m.cfg.Key
	c.Transport = m.cfg.transport
	c.Delegate, c.Events, c.Conflict, c.Alive = d, d, d, d
	c.LogOutput = nil
	c.Logger = newLogger(m.log)
	return c, nil
}

// Address returns this node's advertised gossip address.
func (m *Membership) Address() string {
	// Do not use memberlist's LocalNode: memberlist keeps writing to the node that it returns.
	self, _ := m.table.get(m.cfg.Node)
	return self.Address
}

// Members returns all nodes that this one has seen, including itself, sorted by name. Nodes that
// died or left are kept for a day.
func (m *Membership) Members() []Member {
	// A node accepts members of any cluster until it has joined one.
	list := slices.DeleteFunc(m.table.all(), m.currentMeta().isForeign)
	slices.SortFunc(list, func(a, b Member) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// Member returns the named node.
func (m *Membership) Member(name string) (Member, bool) {
	member, known := m.table.get(name)
	if m.currentMeta().isForeign(member) {
		return Member{}, false
	}
	return member, known
}

// Changes returns a channel that is signaled when members or their metadata change, or when a
// node from another cluster is rejected. Signals may be coalesced. Call stop to unsubscribe.
func (m *Membership) Changes() (changes <-chan struct{}, stop func()) { return m.table.changes() }

// Update changes this node's metadata and broadcasts it. If the metadata would be too large,
// Update returns an error and changes nothing. If the broadcast times out, Update also returns
// an error, but the other nodes receive the change later.
func (m *Membership) Update(change func(*Meta)) error {
	m.updateMu.Lock()
	defer m.updateMu.Unlock()
	next := m.currentMeta()
	change(&next)
	if err := next.check(); err != nil {
		return err
	}
	m.mu.Lock()
	m.meta = next
	m.mu.Unlock()
	if err := m.list.UpdateNode(updateTimeout); err != nil {
		return fmt.Errorf("broadcast node metadata: %w", err)
	}
	return nil
}

func (m *Membership) currentMeta() Meta {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.meta
}

// Leave announces that this node is leaving, so that the other nodes do not suspect a failure.
// It may be called repeatedly, and after Stop.
func (m *Membership) Leave(ctx context.Context) error {
	m.leaveOnce.Do(func() {
		m.cancel()
		limit := leaveTimeout
		if d, ok := ctx.Deadline(); ok {
			limit = min(limit, time.Until(d))
		}
		if limit <= 0 || ctx.Err() != nil {
			m.leaveErr = fmt.Errorf("left the gossip pool without notifying the other nodes: %w", cmp.Or(ctx.Err(), context.DeadlineExceeded))
			return
		}
		m.mu.Lock()
		m.meta.leaving = true
		m.mu.Unlock()
		if err := errors.Join(m.list.UpdateNode(limit/2), m.list.Leave(limit/2)); err != nil {
			m.leaveErr = fmt.Errorf("leave the gossip pool: %w", err)
		}
	})
	return m.leaveErr
}

// Stop calls Leave if necessary and shuts down gossip. It may be called repeatedly.
func (m *Membership) Stop(ctx context.Context) error {
	m.stopOnce.Do(func() { m.stopErr = m.stop(ctx) })
	return m.stopErr
}

func (m *Membership) stop(ctx context.Context) error {
	// The announcement only saves the other nodes a probe, so the shutdown is clean without it.
	if err := m.Leave(ctx); err != nil {
		m.log.Info("other nodes may have missed this node's shutdown announcement", "error", err)
	}
	err := m.list.Shutdown()
	// Wait last: a join attempt in progress cannot be canceled, and the other nodes must not
	// have to wait for it to learn that this node has left.
	ended := make(chan struct{})
	go func() { defer close(ended); m.tasks.Wait() }()
	select {
	case <-ended:
		return err
	case <-ctx.Done():
		return errors.Join(err, fmt.Errorf("stop gossip: %w", ctx.Err()))
	}
}

// delegate receives memberlist's callbacks. memberlist holds its own lock while calling them, so
// they only record information.
type delegate struct{ m *Membership }

var (
	_ memberlist.Delegate         = (*delegate)(nil)
	_ memberlist.EventDelegate    = (*delegate)(nil)
	_ memberlist.ConflictDelegate = (*delegate)(nil)
	_ memberlist.AliveDelegate    = (*delegate)(nil)
)

func (d *delegate) NodeMeta(limit int) []byte { return d.m.currentMeta().encode(limit) }

func (d *delegate) NotifyMsg([]byte)                {}
func (d *delegate) GetBroadcasts(int, int) [][]byte { return nil }
func (d *delegate) LocalState(bool) []byte          { return nil }
func (d *delegate) MergeRemoteState([]byte, bool)   {}

func (d *delegate) NotifyJoin(n *memberlist.Node)   { d.update(n, Alive) }
func (d *delegate) NotifyUpdate(n *memberlist.Node) { d.update(n, Alive) }
func (d *delegate) NotifyLeave(n *memberlist.Node)  { d.update(n, Dead) }

func (d *delegate) update(n *memberlist.Node, state State) {
	meta, err := decodeMeta(n.Meta)
	// memberlist distinguishes dead nodes from those that left, but never sets n.State. So a
	// leaving node says so in its metadata.
	if state == Dead && meta.leaving {
		state = Left
	}
	d.m.table.update(Member{Name: n.Name, Address: gossipAddress(n), State: state, Meta: meta}, err)
}

func (d *delegate) NotifyConflict(existing, other *memberlist.Node) {
	d.m.table.conflict(existing.Name, gossipAddress(existing), gossipAddress(other))
	d.m.conflicts.add(existing.Name, gossipAddress(existing), gossipAddress(other))
}

// NotifyAlive rejects nodes of another cluster with the same name and key, because two
// separate clusters must not mix. A node that does not belong to a cluster yet is accepted.
func (d *delegate) NotifyAlive(n *memberlist.Node) error {
	meta, err := decodeMeta(n.Meta)
	if err != nil {
		return nil // a later version may have another format
	}
	mine := d.m.currentMeta()
	other := Member{Name: n.Name, Address: gossipAddress(n), State: Alive, Meta: meta}
	if !mine.isForeign(other) {
		return nil
	}
	d.m.table.addForeign(other, mine.ClusterID)
	return fmt.Errorf("it belongs to cluster %s, but this node belongs to %s", meta.ClusterID, mine.ClusterID)
}

func gossipAddress(n *memberlist.Node) string {
	return net.JoinHostPort(n.Addr.String(), strconv.Itoa(int(n.Port)))
}
