package membership

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

const (
	// maxForeign is the maximum number of tracked nodes from other clusters.
	maxForeign = 1000
	// probeForeignEvery is the time between probes of those nodes.
	probeForeignEvery = 2 * time.Second
	// foreignDeadAfter is how long such a node counts as alive after it was last heard of.
	foreignDeadAfter = 15 * time.Second
)

// foreignNode is a node of another cluster with the same name and key.
type foreignNode struct {
	Member
	heard time.Time
}

// isForeign reports whether both nodes belong to a cluster, and not to the same one.
func (m Meta) isForeign(other Member) bool {
	return m.ClusterID != "" && other.ClusterID != "" && m.ClusterID != other.ClusterID
}

// Foreign returns the rejected nodes of other clusters with the same name and key, sorted by address.
// A node that stops responding is listed as dead for a day.
func (m *Membership) Foreign() []Member {
	list := m.table.allForeign()
	slices.SortFunc(list, func(a, b Member) int { return cmp.Compare(a.Address, b.Address) })
	return list
}

// probeForeign pings the rejected nodes, because memberlist probes only members.
func (m *Membership) probeForeign() {
	pause.Every(m.ctx, probeForeignEvery, func() {
		var probes sync.WaitGroup
		for _, node := range m.table.allForeign() {
			probes.Go(func() {
				if m.answers(node.Name, node.Address) {
					m.table.heardForeign(node.Address)
				}
			})
		}
		probes.Wait()
	})
}

// addForeign records a node of another cluster, and logs it once.
func (t *table) addForeign(node Member, mine string) {
	t.mu.Lock()
	logged := t.foreignNodes[node.Address].ClusterID == node.ClusterID
	if len(t.foreignNodes) >= maxForeign {
		clear(t.foreignNodes)
	}
	t.foreignNodes[node.Address] = foreignNode{Member: node, heard: t.now()}
	if was := t.members[node.Name]; was.Address == node.Address && was.ClusterID == "" { // it was accepted while it was empty
		delete(t.members, node.Name)
	}
	if !logged {
		t.signalLocked()
	}
	t.mu.Unlock()
	if !logged {
		t.log.Error("rejecting a node that belongs to another cluster with the same name: compare `fairlead status` on both nodes, then stop the cluster that is not in use or change its cluster.name",
			"node", node.Name, "address", node.Address, "its_cluster", node.ClusterID, "this_cluster", mine)
	}
}

func (t *table) heardForeign(address string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if node, known := t.foreignNodes[address]; known {
		node.heard = t.now()
		t.foreignNodes[address] = node
	}
}

func (t *table) allForeign() (list []Member) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	maps.DeleteFunc(t.foreignNodes, func(_ string, node foreignNode) bool { return now.Sub(node.heard) > forgetAfter })
	for _, node := range t.foreignNodes {
		if now.Sub(node.heard) > foreignDeadAfter {
			node.State = Dead
		}
		list = append(list, node.Member)
	}
	return list
}
