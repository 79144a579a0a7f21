package simulation

import (
	"context"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// checker verifies the rules of package ownership. The world's lock guards it.
type checker struct {
	w     *world
	terms map[string][]term // by group, in order
	acted map[string]term   // the newest term in which the group has acted, by group
	acts  int
	fates map[string]known // by item, as seen by the first replica that applied the change
	// answers and sums are the first replica's results for an entry. All other replicas must
	// have the same results.
	answers map[uint64]string
	sums    map[uint64]uint64
	seen    uint64 // the last index that any replica has applied
	instant instant
	// expiries and assigns count the entries that takeovers needed.
	expiries, assigns int
	// lost is when the voters lost their majority; negative while they have it.
	lost   time.Duration
	healed time.Duration
}

// term is one owner's tenure of a group.
type term struct {
	index, epoch uint64
	incarnation  string
}

// known is the newest known state of an item.
type known struct {
	state pb.Fate_State
	index uint64
}

func newChecker(w *world) *checker {
	return &checker{
		w: w, terms: map[string][]term{}, acted: map[string]term{}, fates: map[string]known{},
		answers: map[uint64]string{}, sums: map[uint64]uint64{}, lost: -1,
	}
}

// sumEvery is the number of entries between two comparisons of whole replicas.
const sumEvery = 64

// applied is called for every entry by every replica, right after the replica has applied
// the entry.
func (c *checker) applied(p *process, index uint64, cmd *pb.Command, err error) {
	answer := answerOf(err)
	p.n.w.mu.Lock()
	l := p.ledger
	p.n.w.mu.Unlock()
	endless := false
	l.View(func(s *pb.State) {
		c.w.mu.Lock()
		defer c.w.mu.Unlock()
		if first := c.sameLocked(p, s, index, answer); !first {
			return
		}
		c.seen, endless = index, c.endlessLocked()
		switch k := cmd.GetKind().(type) {
		case *pb.Command_Grant:
			return
		case *pb.Command_Fates:
			c.fencedLocked(s, index, k.Fates, err)
			return
		case *pb.Command_Expire:
			c.expiries++
		case *pb.Command_Assign:
			c.assigns++
		}
		c.w.noteLocked("entry %d %T: %s", index, cmd.GetKind(), answer)
		c.termsLocked(s, index)
	})
	if endless {
		time.Sleep(time.Millisecond)
	}
}

func answerOf(err error) string {
	if err != nil {
		return err.Error()
	}
	return "done"
}

// replayed checks an entry that a starting node applies from its own log. It must have been committed.
func (c *checker) replayed(p *process, index uint64, err error) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	if c.answers[index] != answerOf(err) {
		c.w.failLocked("%s replayed entry %d as %q, but it was committed as %q", p.name, index, answerOf(err), c.answers[index])
	}
}

// sameLocked compares the results of two replicas for an entry, and reports whether this
// replica is the first.
func (c *checker) sameLocked(p *process, s *pb.State, index uint64, answer string) bool {
	was, seen := c.answers[index]
	switch {
	case !seen && index <= c.seen:
		c.w.failLocked("%s applied entry %d, which another replica does not have", p.name, index)
	case !seen:
		c.answers[index] = answer
	case was != answer:
		c.w.failLocked("entry %d: %s returned %q, another replica %q", index, p.name, answer, was)
	}
	if index%sumEvery == 0 {
		sum := sumOf(s)
		if was, ok := c.sums[index]; ok && was != sum {
			c.w.failLocked("the replica of %s differs at entry %d", p.name, index)
		}
		c.sums[index] = sum
	}
	return !seen
}

func sumOf(s *pb.State) uint64 {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(s)
	if err != nil {
		panic("simulation: " + err.Error())
	}
	h := fnv.New64a()
	h.Write(data)
	return h.Sum64()
}

// instant counts the new entries at one instant. If every commit triggers another, virtual time
// never advances and the schedule never ends.
type instant struct {
	at      time.Duration
	entries int
}

// maxEntriesPerInstant is far more than any schedule needs.
const maxEntriesPerInstant = 1000

// endlessLocked counts a new entry, and reports whether there are too many at one moment.
func (c *checker) endlessLocked() bool {
	if now := c.w.now(); now != c.instant.at {
		c.instant = instant{at: now}
	}
	if c.instant.entries++; c.instant.entries == maxEntriesPerInstant {
		c.w.failLocked("every commit brings another one")
	}
	return c.instant.entries >= maxEntriesPerInstant
}

// termsLocked checks the changes of owner: epochs grow by one and never repeat.
func (c *checker) termsLocked(s *pb.State, index uint64) {
	for _, name := range c.w.groups {
		g := s.GetGroups()[name]
		terms := c.terms[name]
		var last term
		if len(terms) > 0 {
			last = terms[len(terms)-1]
		}
		if g == nil || g.Epoch == last.epoch && g.Incarnation == last.incarnation {
			continue
		}
		if g.Epoch != last.epoch+1 {
			c.w.failLocked("entry %d: %s went from %q under epoch %d to %q under %d", index, name, last.incarnation, last.epoch, g.Incarnation, g.Epoch)
		}
		c.terms[name] = append(terms, term{index, g.Epoch, g.Incarnation})
		c.w.noteLocked("entry %d: %s belongs to %q under %d: %s", index, name, g.Incarnation, g.Epoch, g.Reason)
	}
}

// fencedLocked checks that the owner at that entry committed the fates.
func (c *checker) fencedLocked(s *pb.State, index uint64, b *pb.FateBatch, err error) {
	if err != nil {
		return
	}
	g := s.GetGroups()[b.GetGroup()]
	session := s.GetSessions()[b.GetIncarnation()]
	if g.GetEpoch() != b.GetEpoch() || g.GetIncarnation() != b.GetIncarnation() || session == nil || session.Expired {
		c.w.failLocked("entry %d: fates of %s under epoch %d of %s, which is with %q under %d", index, b.GetGroup(), b.GetEpoch(), b.GetIncarnation(), g.GetIncarnation(), g.GetEpoch())
	}
	for _, change := range b.GetChanges() {
		f := s.GetLocations()[change.GetLocation()].GetFates()[change.GetKey()]
		// The message ID names its creator, whatever the entry says.
		if id := change.GetIntend().GetMessageId(); id != "" && f.GetMessageId() == id && c.fates[change.GetKey()].index == 0 &&
			!strings.HasSuffix(id, by(g.GetIncarnation(), g.GetEpoch())) {
			c.w.failLocked("entry %d: %q is the message of item %s, which is with %q under %d", index, id, change.GetKey(), g.GetIncarnation(), g.GetEpoch())
		}
		if was := c.fates[change.GetKey()]; f != nil && f.State < was.state {
			c.w.failLocked("entry %d: item %s went back from %v to %v", index, change.GetKey(), was.state, f.State)
		}
		c.fates[change.GetKey()] = known{f.GetState(), index}
		if f == nil {
			delete(c.fates, change.GetKey())
		}
	}
}

// committed checks, independently of the ledger, that a node whose fates were reported as
// committed was the owner at that entry.
func (c *checker) committed(k *work, index uint64) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	at := c.termAt(k.tenure.Group, index)
	if at.epoch != k.tenure.Epoch || at.incarnation != k.tenure.Incarnation {
		c.w.failLocked("entry %d took fates of %s from %s under epoch %d, when it was with %q under %d", index, k.tenure.Group, k.tenure.Incarnation, k.tenure.Epoch, at.incarnation, at.epoch)
	}
}

func (c *checker) termAt(group string, index uint64) (at term) {
	for _, t := range c.terms[group] {
		if t.index <= index {
			at = t
		}
	}
	return at
}

// begins checks that a new owner's replica has applied the assignment, and thus all changes
// by earlier owners.
func (c *checker) begins(k *work) {
	k.p.ledger.View(func(s *pb.State) {
		c.w.mu.Lock()
		defer c.w.mu.Unlock()
		c.w.noteLocked("%s begins %s under %d", k.tenure.Incarnation, k.tenure.Group, k.tenure.Epoch)
		if s.GetGroups()[k.tenure.Group].GetEpoch() < k.tenure.Epoch {
			c.w.failLocked("%s acts for %s under epoch %d, of which its replica knows nothing", k.tenure.Incarnation, k.tenure.Group, k.tenure.Epoch)
		}
		for item, f := range c.fates {
			if !belongs(item, k.tenure.Group) || f.index > s.GetIndex() && c.termAt(k.tenure.Group, f.index).epoch > k.tenure.Epoch {
				continue
			}
			if got := s.GetLocations()[location(k.tenure.Group)].GetFates()[item]; got.GetState() < f.state {
				c.w.failLocked("%s begins %s and takes item %s for %v; it is %v since entry %d", k.tenure.Incarnation, k.tenure.Group, item, got.GetState(), f.state, f.index)
			}
		}
		k.n.works = append(k.n.works, k)
		c.exclusiveLocked(k)
	})
}

func belongs(item, group string) bool {
	return len(item) > len(group) && item[:len(group)] == group && item[len(group)] == '/'
}

// exclusiveLocked checks that no other node may act for the group at this moment.
func (c *checker) exclusiveLocked(k *work) {
	if !k.mayActLocked() {
		return
	}
	for _, n := range c.w.nodes {
		for _, other := range n.works {
			if other != k && other.tenure.Group == k.tenure.Group && other.mayActLocked() {
				c.w.failLocked("%s may act for %s under epoch %d, and %s under %d for another %v", k.tenure.Incarnation, k.tenure.Group,
					k.tenure.Epoch, other.tenure.Incarnation, other.tenure.Epoch, other.deadline.Sub(n.clock()))
			}
		}
	}
}

// actsLocked checks one action.
func (c *checker) actsLocked(k *work, what string) {
	c.acts++
	k.acted = c.w.now()
	now := term{epoch: k.tenure.Epoch, incarnation: k.tenure.Incarnation}
	was := c.acted[k.tenure.Group]
	if now.epoch < was.epoch || now.epoch == was.epoch && now.incarnation != was.incarnation {
		c.w.failLocked("%s does a %s for %s under epoch %d after %s has acted under %d", now.incarnation, what, k.tenure.Group, now.epoch, was.incarnation, was.epoch)
	}
	if now.epoch >= was.epoch {
		c.acted[k.tenure.Group] = now
	}
	// The last grant was committed before the majority was lost, and requested even earlier.
	if most := c.w.longest*1000/955 + time.Millisecond; c.lost >= 0 && c.w.now()-c.lost > most {
		c.w.failLocked("%s does a %s for %s, and the majority is lost for %v", now.incarnation, what, k.tenure.Group, c.w.now()-c.lost)
	}
}

// quorumLocked records whether any node can exchange messages with a majority of the voters in
// its own log. It is called after every change to the network, the running nodes, or the voters
// in a log.
func (w *world) quorumLocked() {
	switch {
	case slices.ContainsFunc(w.nodes, w.reachesMajorityLocked):
		w.check.lost = -1
	case w.check.lost < 0:
		w.check.lost = w.now()
	}
}

func (w *world) reachesMajorityLocked(a *node) bool {
	up := func(n *node) bool { return n.p != nil && !n.p.frozen() }
	if !up(a) {
		return false
	}
	reached, voters := 0, a.disk.voters()
	for _, v := range voters {
		name, disk, _ := strings.Cut(string(v), "/")
		b := w.nodes[w.find(name)]
		if up(b) && b.p.disk == disk && (a == b || w.net.blocked[a.id][b.id] == 0 && w.net.blocked[b.id][a.id] == 0) {
			reached++
		}
	}
	return 2*reached > len(voters)
}

// changed logs a change of the cluster and checks the majority again.
func (w *world) changed(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noteLocked(format, args...)
	w.quorumLocked()
}

// commits reports whether a node leads and commits. Leading is not enough: a leader that
// commits nothing grants no lease, assigns no group, and keeps other nodes from leading.
func (w *world) commits() bool {
	return slices.ContainsFunc(w.running(), func(p *process) bool {
		ctx, cancel := context.WithTimeout(p.ctx, ttl/10)
		defer cancel()
		return p.ledger.Leading() && p.ledger.Barrier(ctx) == nil
	})
}

// allRunning reports whether the current owner of every group has acted under the latest epoch
// since the given time. A plugin that has outlived its runtime does not count: it may act until
// its lease expires, and the takeover has yet to happen.
func (w *world) allRunning(since time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, g := range w.groups {
		terms := w.check.terms[g]
		if len(terms) == 0 || !w.heldLocked(g, terms[len(terms)-1], since) {
			return false
		}
	}
	return true
}

// owner returns a node that works for the group, or nil.
func (w *world) owner(group string) *node {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range w.nodes {
		for _, k := range n.works {
			if k.tenure.Group == group && n.p == k.p {
				return n
			}
		}
	}
	return nil
}

func (w *world) heldLocked(group string, t term, since time.Duration) bool {
	for _, n := range w.nodes {
		for _, k := range n.works {
			if k.tenure.Group == group && k.tenure.Epoch == t.epoch && k.tenure.Incarnation == t.incarnation &&
				n.p == k.p && k.mayActLocked() && !k.draining && (w.idle || k.acted >= since) {
				return true
			}
		}
	}
	return false
}

// same checks that all replicas reach the same state.
func (w *world) same() {
	// Raft backs off for up to 10.24 s from a follower that has been unresponsive for a long
	// time, such as one whose replica was stalled for several long leases.
	const catchUp = 12 * time.Second
	first := w.nodes[0].process()
	for _, n := range w.nodes[1:] {
		w.until(catchUp, "a moment at which "+n.name+" has what the first node has", func() (met bool) {
			p := n.process()
			if first == nil || p == nil {
				return false
			}
			first.ledger.View(func(a *pb.State) {
				p.ledger.View(func(b *pb.State) {
					met = a.GetIndex() == b.GetIndex()
					if met && !proto.Equal(a, b) {
						w.fail("the replicas of %s and %s differ at entry %d", first.name, p.name, a.GetIndex())
					}
				})
			})
			return met
		})
	}
}
