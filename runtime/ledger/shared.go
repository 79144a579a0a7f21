package ledger

import (
	"fmt"
	"maps"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A shared location is one whose host is not clustered, so every node runs it. The ledger fences its
// items one by one instead of by group, with these invariants:
//
//  1. An item has at most one lock, and a node reads, sends or settles an item only under its lock.
//     The lock ends when its node releases it or the node's session ends. So two nodes never act for
//     one item at the same time, by the same argument as for a group (see package ownership).
//  2. A change under a lock applies only while the lock with that token is held. A late or repeated
//     proposal therefore cannot affect a later delivery, even on the same node.
//  3. An item's last lock holder expires its fate, and recalls the item (requests it from the source
//     again) after an operator has resumed or discarded it. A change without a lock applies only if
//     the proposer is still the last lock holder and the item is not locked.
//  4. Items are locked only while the location is deployed as shared. It passes to a group only once
//     it has no locks, and becomes shared only once its group has yielded it.
//
// Fate.epoch identifies the last lock holder, by the index at which its session was registered. A
// fate from a clustered host has a group's epoch there. If that happens to match a session, that node
// counts as the last lock holder, unless it is a witness. A live node may be unable to run the
// location, so any node may take over an unlocked fate that waits for a recall.

// Shared stands for the group of a shared location, in State.holders and Deployment.locations. It is
// not a valid group name.
const Shared = "*"

// VersionOfSharing is the first version with shared locations.
const VersionOfSharing = 5

// LockOf returns the lock on an item, or nil.
func LockOf(s *pb.State, record, key string) *pb.ItemLock {
	if l := s.GetLocks()[record].GetByKey()[key]; l != nil && KeeperID(s, l.Incarnation) != 0 {
		return l
	}
	return nil // a restored backup may have the locks of ended sessions
}

// KeeperID returns an incarnation's lock holder ID, or 0 if it is not live. That ID is the
// Fate.epoch of the items that the incarnation was the last to lock.
func KeeperID(s *pb.State, incarnation string) uint64 {
	if session := s.GetSessions()[incarnation]; !session.GetExpired() {
		return session.GetRegistered()
	}
	return 0
}

// Keepers returns the live nodes that can hold item locks, by lock holder ID (see [KeeperID]).
// Witnesses lock no items.
func Keepers(s *pb.State) map[uint64]string {
	nodes := map[uint64]string{}
	for _, session := range s.GetSessions() {
		if !session.Expired && session.Role != "witness" {
			nodes[session.Registered] = session.Node
		}
	}
	return nodes
}

// MayLock reports whether nodes may lock the items of a record.
func MayLock(s *pb.State, record string) bool {
	location, former := LocationOf(s, record)
	if former || s.GetHolders()[location] != Shared {
		return false
	}
	// A location that is moving to a group gets no new locks, so that the existing ones drain.
	ds := s.GetDeployments()
	return ds[len(ds)-1].GetLocations()[location] == Shared
}

// sharedBatch collects the effects of a node's batch, so that a rejected batch has none.
type sharedBatch struct {
	*Machine
	incarnation string
	lockHolder  uint64            // the proposer's lock holder ID
	live        map[uint64]string // live nodes by lock holder ID; nil until it is needed
	changed     map[item]*sharedItem
}

type sharedItem struct {
	fate *pb.Fate
	lock *pb.ItemLock
}

// sharedFates applies a node's changes to the items of shared locations atomically.
func (m *Machine) sharedFates(in *pb.FateBatch) error {
	b := sharedBatch{Machine: m, incarnation: in.GetIncarnation(), lockHolder: KeeperID(m.s, in.GetIncarnation()), changed: map[item]*sharedItem{}}
	if b.lockHolder == 0 {
		return fmt.Errorf("update fates as incarnation %s, which has ended: %w", b.incarnation, ErrFenced)
	}
	for _, c := range in.GetChanges() {
		if err := m.checkRun(c); err != nil {
			return err
		}
		for key, messageID := range runItems(c) {
			id := item{c.GetLocation(), key}
			i := b.changed[id]
			if i == nil {
				i = &sharedItem{m.s.Locations[id.record].GetFates()[id.key], LockOf(m.s, id.record, id.key)}
				b.changed[id] = i
			}
			if c.GetLocking() != pb.Locking_LOCKING_UNSPECIFIED {
				b.changeLock(i, c)
			} else if err := b.changeFate(i, forMessage(c, messageID)); err != nil {
				return fmt.Errorf("location %q, item %q: %w", m.locationOf(id.record), id.key, err)
			}
		}
	}
	// leaving is set if a location that is no longer shared has lost its last lock.
	leaving := false
	for id, i := range b.changed { // the order has no effect on the state
		if i.fate != m.s.Locations[id.record].GetFates()[id.key] {
			m.setFate(id.record, id.key, i.fate)
		}
		m.setLock(id, i.lock)
		if m.s.Locks[id.record] == nil && !MayLock(m.s, id.record) {
			leaving = true
		}
	}
	m.recordEffects(&pb.Group{}, in.GetChanges())
	if leaving {
		m.handOverShared()
	}
	return nil
}

func (b *sharedBatch) holds(i *sharedItem, token uint64) bool {
	return i.lock.GetIncarnation() == b.incarnation && i.lock.GetToken() == token
}

// changeLock applies a change to an item's lock. Losing the race for an item is not an error: the
// proposer sees the outcome in its replica.
func (b *sharedBatch) changeLock(i *sharedItem, c *pb.FateChange) {
	switch c.GetLocking() {
	case pb.Locking_LOCK:
		b.lock(i, c)
	case pb.Locking_UNLOCK:
		if b.holds(i, c.GetToken()) {
			i.lock = nil
		}
	case pb.Locking_INHERIT:
		b.inherit(i, c)
	}
}

// lock gives the proposer the item's lock, if it is free or the proposer has it under an older token.
func (b *sharedBatch) lock(i *sharedItem, c *pb.FateChange) {
	replacesOwn := i.lock.GetIncarnation() == b.incarnation && i.lock.GetToken() < c.GetToken()
	if i.lock != nil && !replacesOwn {
		return
	}
	if c.GetToken() == 0 || !MayLock(b.s, c.GetLocation()) {
		return
	}
	i.lock = &pb.ItemLock{Incarnation: b.incarnation, Token: c.GetToken()}
	b.setLockHolder(i)
}

// inherit makes the proposer the last lock holder of an unlocked item, if the previous one is gone
// or the item waits for a recall.
func (b *sharedBatch) inherit(i *sharedItem, c *pb.FateChange) {
	if b.live == nil {
		b.live = Keepers(b.s)
	}
	holderIsLive := b.live[i.fate.GetEpoch()] != ""
	if holderIsLive && !i.fate.GetRecall() {
		return
	}
	if i.lock == nil && MayLock(b.s, c.GetLocation()) {
		b.setLockHolder(i)
	}
}

// setLockHolder records the proposer as the item's last lock holder.
func (b *sharedBatch) setLockHolder(i *sharedItem) {
	if i.fate != nil && i.fate.Epoch != b.lockHolder {
		i.fate = clone(i.fate)
		i.fate.Epoch = b.lockHolder
	}
}

func (b *sharedBatch) changeFate(i *sharedItem, c *pb.FateChange) error {
	alreadySettled := c.GetSettled() != nil && i.fate.GetState() == pb.Fate_SETTLED
	switch {
	case c.GetNotice() != nil:
		return nil // a notice changes no fate, so it needs no lock
	case alreadySettled && !b.holds(i, c.GetToken()):
		return nil // a retry; the first attempt released the lock
	case c.GetForget() != nil && i.fate == nil:
		return nil // already forgotten
	case c.GetTakeOver() != nil, c.GetPoll() != nil, c.GetCheckpoint() != nil:
		return fmt.Errorf("%w: a shared location has no change of kind %T", ErrIllegal, c.GetChange())
	}
	if err := b.checkMayChange(i, c); err != nil {
		return err
	}
	next, err := NextFate(i.fate, b.withoutNewFields(i.fate, c), b.lockHolder, b.at)
	if err != nil {
		return err
	}
	if next != i.fate {
		i.fate = next
		b.setLockHolder(i)
	}
	if c.GetSettled() != nil {
		i.lock = nil // saves a separate unlock for each message
	}
	return nil
}

// checkMayChange returns an error unless the proposer may change the item's fate.
func (b *sharedBatch) checkMayChange(i *sharedItem, c *pb.FateChange) error {
	switch {
	case c.GetToken() != 0 && !b.holds(i, c.GetToken()):
		return fmt.Errorf("%w: its lock has been released", ErrIllegal)
	case c.GetToken() != 0:
	case i.lock != nil:
		return fmt.Errorf("%w: a node is working on it", ErrIllegal)
	case !MayLock(b.s, c.GetLocation()):
		return fmt.Errorf("%w: the location no longer runs on every node", ErrIllegal)
	case c.GetAdopt() != nil && b.s.Held[c.GetLocation()] == nil:
		// Adopt marks an item as delivered without sending it. After the hold, the item may be new.
		return fmt.Errorf("%w: the location has been released", ErrIllegal)
	case c.GetAdopt() == nil && i.fate.GetEpoch() != b.lockHolder:
		return fmt.Errorf("%w: another node has taken it over", ErrIllegal)
	}
	return nil
}

// setLock stores an item's lock; nil removes it.
func (m *Machine) setLock(id item, l *pb.ItemLock) {
	locks := m.s.Locks[id.record]
	if l == nil {
		delete(locks.GetByKey(), id.key)
		if len(locks.GetByKey()) == 0 {
			delete(m.s.Locks, id.record)
		}
		return
	}
	if m.s.Locks == nil {
		m.s.Locks = map[string]*pb.ItemLocks{}
	}
	if locks == nil {
		locks = &pb.ItemLocks{ByKey: map[string]*pb.ItemLock{}}
		m.s.Locks[id.record] = locks
	}
	locks.ByKey[id.key] = l
}

// dropEndedLocks removes the locks of the sessions that have ended, and calls handOverShared.
func (m *Machine) dropEndedLocks() {
	for record, locks := range m.s.Locks {
		maps.DeleteFunc(locks.ByKey, func(key string, _ *pb.ItemLock) bool { return LockOf(m.s, record, key) == nil })
		if len(locks.ByKey) == 0 {
			delete(m.s.Locks, record)
		}
	}
	m.handOverShared()
}

// handOverShared hands over the locations that are no longer shared and have no locks.
func (m *Machine) handOverShared() { m.transferLocations(Shared) }

// hasLocks reports whether an item of any of a location's records is locked.
func (m *Machine) hasLocks(location string) bool {
	for record, locks := range m.s.Locks {
		for key := range locks.GetByKey() {
			if m.locationOf(record) == location && LockOf(m.s, record, key) != nil {
				return true
			}
		}
	}
	return false
}

func movedText(location, from, to string) string {
	switch {
	case from == Shared:
		return fmt.Sprintf("location %s moved from every node to group %s", location, to)
	case to == Shared:
		return fmt.Sprintf("location %s moved from group %s to every node", location, from)
	}
	return fmt.Sprintf("location %s moved from group %s to %s", location, from, to)
}
