package membership

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/logs"
)

// State is a node's state in the gossip.
type State string

// States of a node.
const (
	Alive State = "alive"
	// Dead: the node does not answer, and has not announced that it leaves.
	Dead State = "dead"
	// Left: the node has announced that it leaves.
	Left State = "left"
)

// Member is a node as seen by this one.
type Member struct {
	Name    string
	Address string // of the node's gossip port
	State   State
	// Since is when this node first saw the state, by its own clock.
	Since time.Time
	Meta
}

// forgetAfter is how long nodes that are gone are kept.
const forgetAfter = 24 * time.Hour

// maxForeign bounds the nodes of other clusters that are remembered.
const maxForeign = 1000

// table holds the nodes that this one has seen. memberlist updates it while holding its own
// lock, so the table's methods never call memberlist.
type table struct {
	log     *slog.Logger
	now     func() time.Time
	repeats logs.Repeats

	mu      sync.Mutex
	members map[string]Member
	subs    map[chan struct{}]bool
	// foreignNodes has the logged nodes of other clusters, with their cluster's ID.
	foreignNodes map[string]string
}

func newTable(log *slog.Logger, now func() time.Time) *table {
	return &table{log: log, now: now, members: map[string]Member{}, subs: map[chan struct{}]bool{}, foreignNodes: map[string]string{}}
}

// update stores a node's new state. unread is the error if the node's metadata could not be
// decoded.
func (t *table) update(m Member, decodeErr error) {
	if decodeErr != nil {
		if _, due := t.repeats.Allow(m.Name, repeatEvery, t.now()); due {
			t.log.Warn("node has metadata that this version cannot read", "node", m.Name, "error", decodeErr)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	was, ok := t.members[m.Name]
	if m.Since = t.now(); ok && was.State == m.State {
		m.Since = was.Since
	}
	if m.State != Alive && decodeErr != nil {
		m.Meta = was.Meta
	}
	t.members[m.Name] = m
	t.signalLocked()
}

func (t *table) conflict(name, one, other string) {
	if _, due := t.repeats.Allow(name+other, repeatEvery, t.now()); due {
		t.log.Error("two nodes have the same name: give each its own node.name; or the node came back under another address, and is taken in when the old one is seen dead",
			"node", name, "one", one, "other", other)
	}
}

// foreign logs a node of another cluster once.
func (t *table) foreign(name, address, its, mine string) {
	t.mu.Lock()
	logged := t.foreignNodes[name] == its
	if len(t.foreignNodes) >= maxForeign {
		clear(t.foreignNodes)
	}
	t.foreignNodes[name] = its
	if !logged {
		t.signalLocked()
	}
	t.mu.Unlock()
	if !logged {
		t.log.Error("a node belongs to another cluster of the same name, and is kept out: give one of the clusters another cluster.name, or give that node an empty folder for the ledger (in its data directory, mv raft raft.lost), so that it joins this cluster",
			"node", name, "address", address, "its_cluster", its, "this_cluster", mine)
	}
}

// clusters returns the IDs of the clusters of rejected nodes.
func (t *table) clusters() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Sorted(maps.Values(t.foreignNodes))
}

func (t *table) signalLocked() {
	for sub := range t.subs {
		select {
		case sub <- struct{}{}:
		default: // a signal is waiting already
		}
	}
}

func (t *table) all() []Member {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := make([]Member, 0, len(t.members))
	for _, m := range t.members {
		list = append(list, m)
	}
	return list
}

func (t *table) get(name string) (Member, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m, ok := t.members[name]
	return m, ok
}

func (t *table) changes() (<-chan struct{}, func()) {
	ch := make(chan struct{}, 1)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.subs[ch] = true
	return ch, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.subs, ch)
	}
}

// forget removes nodes that have been gone for long.
func (t *table) forget() {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	for name, m := range t.members {
		if m.State != Alive && now.Sub(m.Since) > forgetAfter {
			delete(t.members, name)
			t.signalLocked()
		}
	}
}
