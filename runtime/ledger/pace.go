package ledger

import (
	"math/bits"
	"sync"
	"time"
)

// A leader judges its followers' disks by how soon they store its entries. That needs nothing from
// the followers, so it also works with nodes of older releases.

// paceChecks is the number of recent checks by which a follower is judged.
const paceChecks = 8

// paces holds the results of this leader's recent checks, by node. Safe for concurrent use.
type paces struct {
	mu     sync.Mutex
	byNode map[string]pace
}

// pace has a bit for each recent check, set in the field that matches its result.
type pace struct{ inTime, late uint8 }

func (p *paces) record(node string, inTime bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next := pace{p.byNode[node].inTime << 1, p.byNode[node].late << 1}
	if inTime {
		next.inTime |= 1
	} else {
		next.late |= 1
	}
	if p.byNode == nil {
		p.byNode = map[string]pace{}
	}
	p.byNode[node] = next
}

func (p *paces) count(node string) (inTime, late int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return bits.OnesCount8(p.byNode[node].inTime), bits.OnesCount8(p.byNode[node].late)
}

func (p *paces) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.byNode)
}

// watchFollowers checks whether each follower has stored the entries that this leader had at the
// previous tick. Two ticks make one writeLimit, so a follower with a slow disk fails every check.
func (l *Ledger) watchFollowers() {
	tick := time.NewTicker(max(writeLimit(l.cfg.Timing)/2, time.Millisecond))
	defer tick.Stop()
	var checked, due uint64
	for {
		select {
		case <-l.done:
			return
		case <-tick.C:
		}
		if !l.Leading() {
			l.paces.reset()
		} else if due != checked {
			l.checkFollowers(due)
		}
		checked = due
		due = l.raft.LastIndex()
	}
}

func (l *Ledger) checkFollowers(due uint64) {
	servers, _ := l.Servers() // fails only after raft has shut down
	for _, s := range servers {
		if s.id() != l.self() {
			contact, _ := l.contacts.Latest(s.id())
			l.paces.record(s.Node, contact.LastIndex >= due)
		}
	}
}

// Lags reports whether a follower has recently been too slow to take over from this leader.
func (l *Ledger) Lags(node string) bool {
	_, late := l.paces.count(node)
	return late > paceChecks/2
}

// keepsUp reports whether a follower has proved to be fast. It is stricter than the opposite of Lags,
// so that the leadership does not move between disks that are about equally slow.
func (l *Ledger) keepsUp(node string) bool {
	inTime, _ := l.paces.count(node)
	return inTime >= paceChecks-1
}

// othersAreFast reports whether the other nodes can elect a leader and commit without a slow disk.
// Otherwise a transfer gains nothing, and its election may never finish, because votes are written too.
func (l *Ledger) othersAreFast() bool {
	if next, ok := l.nextVoter(); ok {
		return l.keepsUp(next.Node)
	}
	voters, err := l.Voters()
	if err != nil {
		return false
	}
	fast := 0
	for _, node := range voters {
		if l.keepsUp(node) {
			fast++
		}
	}
	return 2*fast > len(voters)
}
