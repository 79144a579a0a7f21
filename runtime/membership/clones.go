package membership

import (
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

const (
	// probeClonesEvery is the time between probes of the addresses in a name conflict.
	probeClonesEvery = time.Second
	// maxCloneMisses is the number of consecutive failed probes that ends a conflict.
	maxCloneMisses = 5
	// maxConflicts is the maximum number of conflicts that are tracked.
	maxConflicts = 16
)

// Clone describes two running nodes that have the same name.
type Clone struct {
	Name string
	// Addresses are their gossip addresses, sorted.
	Addresses [2]string
}

// conflicts tracks name conflicts. memberlist also reports one for a node that has restarted with a
// new address, so a conflict counts as a clone only once both addresses have answered to the name.
type conflicts struct {
	mu  sync.Mutex
	all map[Clone]conflictState
}

type conflictState struct {
	confirmed bool
	misses    int
}

func (c *conflicts) add(name, one, other string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil {
		c.all = map[Clone]conflictState{}
	}
	key := Clone{Name: name, Addresses: [2]string{min(one, other), max(one, other)}}
	if _, known := c.all[key]; !known && len(c.all) < maxConflicts {
		c.all[key] = conflictState{}
	}
}

func (c *conflicts) snapshot() map[Clone]conflictState {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.all)
}

// record stores the result of a probe.
func (c *conflicts) record(key Clone, bothAnswer bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch state := c.all[key]; {
	case bothAnswer:
		c.all[key] = conflictState{confirmed: true}
	case state.misses+1 < maxCloneMisses:
		state.misses++
		c.all[key] = state
	default:
		delete(c.all, key)
	}
}

// Clones returns the names that two running nodes use, sorted.
func (m *Membership) Clones() (clones []Clone) {
	for key, state := range m.conflicts.snapshot() {
		if state.confirmed {
			clones = append(clones, key)
		}
	}
	slices.SortFunc(clones, func(a, b Clone) int { return strings.Compare(a.Name, b.Name) })
	return clones
}

func (m *Membership) probeClones() {
	pause.Every(m.ctx, probeClonesEvery, func() {
		for key := range m.conflicts.snapshot() {
			m.conflicts.record(key, m.answers(key.Name, key.Addresses[0]) && m.answers(key.Name, key.Addresses[1]))
		}
	})
}

// answers pings an address. memberlist ignores a ping that is meant for another name.
func (m *Membership) answers(name, address string) bool {
	at, err := netip.ParseAddrPort(address)
	if err != nil || m.ctx.Err() != nil {
		return false
	}
	_, err = m.list.Ping(name, net.UDPAddrFromAddrPort(at))
	return err == nil
}
