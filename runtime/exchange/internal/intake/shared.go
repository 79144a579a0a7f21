package intake

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Every node runs a shared location, and takes an item's lock in the ledger before it starts a
// delivery; ledger/shared.go has the invariants. Once the replica shows the lock, it also has every
// earlier change to the item. The delivery then continues from that fate like a new owner, and from
// there on it is the same as at any other location. The replica is otherwise only a hint that saves
// commits.
//
// The fate table holds the fates of the items that this node locked last. Another node can take an idle
// item at any time, so the table may be out of date. That is safe, because the ledger then rejects
// this node's changes.

// StaleAfter is how long a listing or offer proves that an item without a fate is new. After
// SettledGrace, another node may have delivered and forgotten it.
const StaleAfter = SettledGrace / 2

// sharing coordinates a location with the other nodes that run it.
type sharing struct {
	cfg   *Config
	emit  func(Effect)
	holds *holds

	locking map[string]items.Candidate // items whose locks are being taken; they count against max_in_flight
	// blocked holds the offers of items that another node has locked. They stay unanswered, because
	// returning them would count against the broker's delivery limit.
	blocked map[string]items.Candidate
	// reclaimed means that the broker has taken back blocked offers; see outageHold.
	reclaimed bool
	// relisting means that a new listing has been requested because the last one is stale.
	relisting bool
}

func (s *sharing) isLocking(key string) bool {
	_, ok := s.locking[key]
	return ok
}

// ItemView is the replica's state of an item.
type ItemView struct {
	Fate *pb.Fate
	// Token is that of this node's lock, or 0.
	Token uint64
	// Unavailable means that another node has the lock, or that the location is not shared right now.
	Unavailable bool
	// Ours means that this node was the last to lock the item.
	Ours bool
}

// isWanted reports whether a candidate seems to need this node, so that it is worth locking. Only its
// lock holder checks a settled item that is listed again.
func (m *Machine) isWanted(c items.Candidate, v ItemView) bool {
	if v.Fate != nil && !v.Ours && m.Fates.replacementOf(c.Item, v.Fate) == nil {
		resumedWithResponse := v.Fate.GetRecall() && v.Fate.GetResponseOn() != ""
		if resumedWithResponse && !c.IsOffer() { // this node would only suspend it again
			return false
		}
		return items.ActionFor(v.Fate, c.Item.GetKept(), c.IsOffer()) != items.NoAction
	}
	return m.NextAction(c, v.Fate) != items.NoAction
}

// lock asks for a candidate's lock if it is wanted and available.
func (m *Machine) lock(c items.Candidate) {
	if c.IsOffer() {
		delete(m.Sharing.blocked, c.Key()) // the newer offer replaces it
	}
	switch v := m.cfg.View(c.Key()); {
	case v.Unavailable:
		m.Sharing.block(c)
	case !m.isWanted(c, v), v.Fate == nil && m.Sharing.dropStale(c):
	default:
		m.Sharing.locking[c.Key()] = c
		m.effects.emit(Lock{c})
	}
}

// Locked ends a Lock. token is 0 if this node did not get the lock. sameHandler means that no handler
// has attached since. The caller must release the lock unless a delivery has started.
func (m *Machine) Locked(key string, token uint64, sameHandler bool) (started bool) {
	c := m.Sharing.locking[key]
	delete(m.Sharing.locking, key)
	if again, ok := m.flights.reoffered[key]; ok { // the newer offer replaces this one
		delete(m.flights.reoffered, key)
		c = again
		sameHandler = true
	}
	var fate *pb.Fate
	c.Token = token
	if token != 0 {
		fate = m.refresh(key)
	}
	switch onlyStored := c.Kind == items.Stored || c.Kind == items.Accepted; {
	case !sameHandler:
	case token == 0, !m.Holds.isOpenFor(c):
		m.Sharing.block(c)
	case fate == nil && m.Sharing.dropStale(c):
	case fate == nil && onlyStored && !m.cfg.Store.Has(key):
	default:
		return m.begin(c)
	}
	return false
}

// dropStale reports whether a candidate without a fate has waited for too long, and makes the source
// show the item again if it still has it. A waiting sender is proof enough.
func (s *sharing) dropStale(c items.Candidate) bool {
	switch {
	case c.Kind == items.Awaited || s.cfg.Now().Sub(c.Seen) < StaleAfter:
		return false
	case c.Kind == items.Pushed:
		s.emit(Send{items.Verdict(s.cfg.Name, c.Key(), adapterpb.Verdict_VERDICT_RETRY, "", nil)})
	case c.Kind == items.Listed && !s.relisting:
		s.relisting = true
		s.emit(Send{items.Poll(s.cfg.Name)})
	}
	return true
}

// block makes an offer wait for the item's lock. Other candidates are queued again anyway.
func (s *sharing) block(c items.Candidate) {
	if refused := c.Kind == items.Awaited && s.holds.draining; c.IsOffer() && !refused {
		s.blocked[c.Key()] = c
	}
}

// RetryBlocked queues the offers whose locks have become available.
func (m *Machine) RetryBlocked() {
	s := m.Sharing
	for key, c := range s.blocked {
		switch {
		case c.Kind == items.Awaited && !m.cfg.Now().Before(c.Deadline):
			m.Requests.refuse(c, "another node may still be delivering a request with this key")
		case m.cfg.View(key).Unavailable || !m.Holds.isOpen(), m.Sharing.isAnyLocked(m.redeliveries.originalsOf(c)):
			continue
		case c.Reclaimed:
		default:
			m.lanes.add(c)
		}
		delete(s.blocked, key)
	}
	if s.reclaimed && len(s.blocked) == 0 {
		s.reclaimed = false
		m.effects.emit(Reschedule{})
	}
}

func (t *fateTable) isOutdated(key string) bool {
	v := t.cfg.View(key)
	f := t.Of(key)
	return !v.Ours || f.GetMessageId() != v.Fate.GetMessageId() || f.GetState() != v.Fate.GetState()
}

// RefreshIdle rereads an item's fate from the replica, unless this node is working on it.
func (m *Machine) RefreshIdle(key string) {
	if !m.flights.has(key) && !m.Sharing.isLocking(key) {
		m.refresh(key)
	}
}

// Refused handles a rejected change to an idle item. If this node still keeps the item, it tries again.
func (m *Machine) Refused(key string) {
	m.RefreshIdle(key)
	m.Expiries.ExpireAgain(key)
}

// refresh replaces an item's fate in the table with the replica's, and returns it. It removes
// the item, and returns nil, unless this node is its lock holder.
func (m *Machine) refresh(key string) *pb.Fate {
	v := m.cfg.View(key)
	k := m.Fates.byKey[key]
	state := v.Fate.GetState()
	was := m.Fates.Of(key)
	superseded := was.GetMessageId() != v.Fate.GetMessageId() || was.GetSuspensions() != v.Fate.GetSuspensions()
	outdated := !v.Ours || superseded
	if k != nil && outdated {
		m.SetFate(key, nil, false) // this node's observations no longer apply
		delete(m.Removals.byKey, key)
		m.flights.resumeOffer(key)
		k = nil
	}
	switch {
	case !v.Ours:
		return nil
	case k != nil && k.fate.GetState() == state:
		k.fate = v.Fate
		k.inDoubt = state == pb.Fate_INTENDED
		k.unsent = k.inDoubt && !v.Fate.HasUnconfirmedSend()
		m.Fates.counts.update(key, k)
		return v.Fate
	case k != nil && k.fate.GetState() == pb.Fate_SUSPENDED: // by an operator's command
		k.recalled = time.Time{}
		k.recall = recallUnanswered
		delete(m.reads, key)
	case k == nil && isRemoved(v.Fate) && !m.Source.pushed:
		m.Removals.Removed(key, v.Fate.GetContent())
	}
	m.SetFate(key, v.Fate, state == pb.Fate_INTENDED)
	return v.Fate
}

// SetLookalikes gives an offer that is being locked the keys of the replica's fates that have its
// fingerprint. Other nodes may keep them.
func (s *sharing) SetLookalikes(key string, lookalikes []string) {
	c := s.locking[key]
	c.Lookalikes = lookalikes
	s.locking[key] = c
}

// isAnyLocked reports whether another node is working on one of the items.
func (s *sharing) isAnyLocked(keys []string) bool {
	return s.cfg.isShared() && slices.ContainsFunc(keys, func(key string) bool { return s.cfg.View(key).Unavailable })
}
