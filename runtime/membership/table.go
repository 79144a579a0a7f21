package membership

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/logs"
)

// State is a node's state according to gossip.
type State string

// States of a node.
const (
	Alive State = "alive"
	// Dead means that the node stopped responding without announcing its departure.
	Dead State = "dead"
	// Left means that the node announced its departure.
	Left State = "left"
)

// Member is a node as seen by this one.
type Member struct {
	Name    string
	Address string // gossip address
	State   State
	// Since is when this node first saw the state, by its own clock.
	Since time.Time
	Meta
}

// forgetAfter is how long nodes are kept after they have died or left.
const forgetAfter = 24 * time.Hour

// table holds the nodes that this one has seen. memberlist updates it while holding its own
// lock, so the table's methods never call memberlist.
type table struct {
	log     *slog.Logger
	now     func() time.Time
	repeats logs.Repeats

	mu      sync.Mutex
	members map[string]Member
	subs    map[chan struct{}]bool
	// returned holds the addresses of the dead nodes that are alive again.
	returned []string
	// foreignNodes holds the rejected nodes of other clusters, by gossip address.
	foreignNodes map[string]foreignNode
}

func newTable(log *slog.Logger, now func() time.Time) *table {
	return &table{log: log, now: now, members: map[string]Member{}, subs: map[chan struct{}]bool{}, foreignNodes: map[string]foreignNode{}}
}

// update stores a node's new state. decodeErr is set if the node's metadata could not be decoded.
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
	if ok && was.State == Dead && m.State == Alive && !slices.Contains(t.returned, m.Address) {
		t.returned = append(t.returned, m.Address)
	}
	t.members[m.Name] = m
	if m.State == Alive { // its ledger was reset
		delete(t.foreignNodes, m.Address)
	}
	t.signalLocked()
}

// takeReturned returns the addresses of the nodes that have returned since the last call.
func (t *table) takeReturned() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	returned := t.returned
	t.returned = nil
	return returned
}

func (t *table) conflict(name, one, other string) {
	if _, due := t.repeats.Allow(name+other, repeatEvery, t.now()); due {
		t.log.Error("two nodes have the same name: give each a unique node.name; if the node only changed its address, it will be accepted once the old address is marked dead",
			"node", name, "one", one, "other", other)
	}
}

func (t *table) signalLocked() {
	for sub := range t.subs {
		select {
		case sub <- struct{}{}:
		default: // a signal is already pending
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

// forget removes nodes that died or left more than forgetAfter ago.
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
