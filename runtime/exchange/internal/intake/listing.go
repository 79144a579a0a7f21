package intake

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// listing assembles the listings of a polled source and tracks what they reveal about it.
type listing struct {
	cfg     *Config
	source  *sourceState
	backlog *backlog
	fates   *fateTable
	flights *flights
	ahead   *lookahead

	// These describe the listing in progress.
	keys       map[string]uint64 // with their metadata hashes
	unopened   map[string]bool   // mails whose parts are not known yet
	unstable   map[string]bool   // items that are present, but cannot be picked up yet
	candidates []items.Candidate
	released   map[string]bool // mutable items that were settled after an earlier chunk had listed them
	surveyed   []SourceItem
	itemsStay  bool // it has items that the source keeps after they are settled

	// removes means that settling removes items from this source. It is false until an item has
	// been listed, so that a missing item is not prematurely treated as settled.
	removes bool
	// replaced holds the keys of items that were replaced by similar items, by metadata hash.
	replaced map[uint64][]string
	order    heldBack
}

func (s *listing) end() {
	s.keys = nil
	s.unstable = nil
	s.candidates = nil
	s.surveyed = nil
	s.released = nil
}

func (s *listing) hasKey(key string) bool {
	_, listed := s.keys[key]
	return listed
}

// has reports whether the listing contains the item, or the unopened or unreadable mail that
// the item is part of. The fates of a mail's parts must last as long as the mail, because a part
// whose fate was forgotten would be delivered again.
func (s *listing) has(key string) bool {
	if s.hasKey(key) || s.unstable[key] {
		return true
	}
	end := strings.LastIndexByte(key, '/')
	if end < 0 {
		return false
	}
	mail := key[:end]
	whole := s.fates.Of(mail)
	unread := whole == nil || whole.GetState() == pb.Fate_SUSPENDED
	return s.unopened[mail] || s.hasKey(mail) && unread
}

// listed adds one chunk of a listing.
func (m *Machine) listed(l *adapterpb.Listing) {
	if l.GetConfirming() {
		m.Expiries.expireNext(m.Removals.confirmed(l))
		return
	}
	s := m.Listing
	if s.keys == nil {
		s.keys = map[string]uint64{}
		s.unopened = map[string]bool{}
		s.unstable = map[string]bool{}
		s.order.EndListing() // the previous one, which may have been cut short
	}
	for _, key := range l.GetUnstableKeys() {
		s.unstable[key] = true
	}
	m.Listing.addHeld(l)
	if m.Holds.IsRestored() {
		s.surveyed = appendSurvey(s.surveyed, l)
	}
	for _, item := range l.GetItems() {
		s.keys[item.GetKey()] = 0
		switch {
		case m.cfg.HoldsClaims:
			m.Backlog.setReason(m.Backlog.add(item.GetKey(), item), reasons.Reason{Code: reasons.NoClaim, Text: "no claim has arrived for these files"})
		case item.GetUnopened():
			s.unopened[item.GetKey()] = true
		default:
			m.listedItem(item)
		}
	}
	m.Gap.listed(l, len(s.unopened) > 0)
	if !l.GetFinal() {
		return
	}
	defer s.end()
	m.Progress.pollCompleted = true
	m.Backlog.unmatched.baseline.listed(m.cfg.Now())
	m.Progress.listedAll = !l.GetTruncated() && !l.GetMore() && len(s.unopened) == 0
	if m.cfg.HoldsClaims {
		if !l.GetTruncated() {
			m.Listing.trimBacklog()
		}
		return
	}
	m.queueListing()
	m.Parking.listed(s.has, s.candidates)
	if l.GetTruncated() { // it says nothing about the items that it lacks
		m.Expiries.ExpireAgain(m.Removals.trim(s.has, m.cfg.Now())...)
		return
	}
	m.noteMissing()
	m.Expiries.expireNext(m.Removals.listed(s.has, m.cfg.Now()))
	if m.Holds.IsRestored() {
		m.effects.emit(Surveyed{s.surveyed})
	}
}

func (m *Machine) listedItem(item *adapterpb.Item) {
	s := m.Listing
	key := item.GetKey()
	c := items.Candidate{Item: item}
	if item.GetKept() {
		s.keys[key] = items.MetadataHash(item)
		s.itemsStay = true
	}
	k := m.Fates.byKey[key]
	if k != nil {
		k.absent = 0
		k.listed = true
		k.metadataHash = s.keys[key]
		if k.fate.GetState() == pb.Fate_SUSPENDED {
			k.listedMs = m.cfg.Now().UnixMilli()
		}
		m.Fates.rememberEntry(item)
		if replacement := m.Fates.replacementOf(item, k.fate); replacement != nil {
			replacement.absent = 0 // its fate is the evidence until this file is picked up
		}
	}
	if skipped := m.Fates.skippedAs(key); skipped != "" {
		s.addSkipped(skipped)
		m.Backlog.remove(key)
		return
	}
	var wanted, undelivered bool
	var action items.Action
	if m.cfg.isShared() {
		v := m.cfg.View(key)
		c.Seen = m.cfg.Now()
		m.Sharing.relisting = false
		wanted = m.isWanted(c, v)
		undelivered = v.Fate == nil || v.Fate.GetState() == pb.Fate_INTENDED
		if !wanted {
			m.Backlog.remove(key)
		}
	} else {
		action = m.NextAction(c, m.Fates.Of(key))
		wanted = action != items.NoAction
		undelivered = !isDecided(k) && action != items.CheckRemoval
	}
	if !wanted {
		return
	}
	if undelivered {
		m.Backlog.add(key, item)
	}
	if m.Listing.waitsForHeld(item, action) {
		return
	}
	hasTurn := m.flights.has(key) && !m.ahead.has(key)
	if !hasTurn && !m.Parking.isParked(key) {
		s.candidates = append(s.candidates, c)
	}
}

// queueListing replaces the queue with the items of a listing.
func (m *Machine) queueListing() {
	s := m.Listing
	s.replaced = nil
	if s.itemsStay { // only kept items can replace others, and scanning a busy location's fates is expensive
		s.findReplaced()
	}
	if len(s.keys) > 0 {
		s.removes = !s.itemsStay
		s.itemsStay = false
	}
	m.schedule.listed()
	if m.cfg.Timetable.Next != nil {
		m.effects.emit(Reschedule{}) // to record the poll
	}
	m.clearQueue()
	m.trimLines(s.has)
	m.Store.enqueueAll() // first, because these items are older than the listed ones
	if m.cfg.Ordered {
		if m.ahead.anyUnfinished(s.unstable) {
			return
		}
		m.ahead.interruptedFirst(s.candidates)
	}
	for _, c := range s.candidates {
		if c.Item.GetMutable() && m.isTaken(c.Key()) {
			continue
		}
		m.Enqueuer.Enqueue(c)
	}
}

// noteMissing records which known items are missing from a complete listing.
func (m *Machine) noteMissing() {
	for key, k := range m.Fates.byKey {
		// A settled item is expected to be missing. Its grace period starts when it is settled.
		if k.fate.GetState() == pb.Fate_SETTLED {
			continue
		}
		k.spare = isStoredOriginal(k.fate) && m.Listing.has(key)
		if !m.Listing.has(key) && !m.flights.has(key) {
			k.listed = false
			k.left = isDone(k.fate) && !m.Source.olderThanSettings(k.fate)
			k.absent++
			if k.absent == 1 {
				k.since = m.cfg.Now()
			}
		}
	}
	for key := range m.flights.byKey {
		if !m.Listing.has(key) && !m.ahead.has(key) { // a follower that has been withdrawn is not sent
			m.effects.emit(Missing{key})
		}
	}
	if m.Source.pushed {
		return
	}
	for key := range m.reads {
		if !m.Listing.hasKey(key) {
			delete(m.reads, key)
		}
	}
	m.Listing.trimBacklog()
}

func (s *listing) trimBacklog() {
	s.backlog.dropMissing(func(key string) bool {
		return s.hasKey(key) || s.flights.has(key) || s.cfg.Store.Has(key)
	})
	if len(s.unstable) == 0 {
		clear(s.backlog.earlier) // entries that only a previous owner saw are gone
	}
}
