package intake

import (
	"strings"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// listing assembles the listings of a polled source and tracks what they reveal about it.
type listing struct {
	// These describe the listing in progress.
	keys       map[string]uint64 // with their metadata hashes
	unopened   map[string]bool   // mails whose parts are not known yet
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
	versions versions
}

func (s *listing) end() {
	s.keys = nil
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
func (s *listing) has(key string, fates *fateTable) bool {
	if s.hasKey(key) {
		return true
	}
	end := strings.LastIndexByte(key, '/')
	if end < 0 {
		return false
	}
	mail := key[:end]
	whole := fates.of(mail)
	unread := whole == nil || whole.GetState() == pb.Fate_SUSPENDED
	return s.unopened[mail] || s.hasKey(mail) && unread
}

// listed adds one chunk of a listing.
func (m *Machine) listed(l *adapterpb.Listing) {
	s := &m.listing
	if s.keys == nil {
		s.keys = map[string]uint64{}
		s.unopened = map[string]bool{}
		s.order.EndListing() // the previous one, which may have been cut short
		s.versions = versions{}
		if m.cfg.Replaces != nil && m.cfg.Replaces(m.cfg.Ports) {
			s.versions = versions{first: map[uint64]string{}, behind: map[string][]items.Candidate{}}
		}
	}
	m.addHeld(l)
	if m.IsRestored() {
		s.surveyed = appendSurvey(s.surveyed, l)
	}
	for _, item := range l.GetItems() {
		s.keys[item.GetKey()] = 0
		switch {
		case m.cfg.HoldsClaims:
			m.backlog.setReason(m.backlog.add(item.GetKey(), item), "no claim has arrived for these files")
		case item.GetUnopened():
			s.unopened[item.GetKey()] = true
		default:
			m.listedItem(item)
		}
	}
	if !l.GetFinal() {
		return
	}
	defer s.end()
	m.status.pollCompleted = true
	if m.cfg.HoldsClaims {
		if !l.GetTruncated() {
			m.trimBacklog()
		}
		return
	}
	m.queueListing()
	has := func(key string) bool { return s.has(key, &m.fates) }
	m.parking.listed(m.queues.yielded, has)
	if l.GetTruncated() { // it says nothing about the items that it lacks
		m.ExpireAgain(m.removals.trim(has, m.cfg.Now())...)
		return
	}
	m.noteMissing(has)
	m.ExpireAgain(m.removals.listed(has, m.cfg.Now())...)
	if m.IsRestored() {
		m.emit(Surveyed{s.surveyed})
	}
}

func (m *Machine) listedItem(item *adapterpb.Item) {
	s := &m.listing
	key := item.GetKey()
	c := items.Candidate{Item: item}
	if item.GetKept() {
		s.keys[key] = items.MetadataHash(item)
		s.itemsStay = true
	}
	k := m.fates.byKey[key]
	if k != nil {
		k.absent = 0
		k.listed = true
		k.metadataHash = s.keys[key]
	}
	var wanted, undelivered bool
	var action items.Action
	if m.isShared() {
		v := m.cfg.View(key)
		c.Seen = m.cfg.Now()
		m.sharing.relisting = false
		wanted = m.isWanted(c, v)
		undelivered = v.Fate == nil || v.Fate.GetState() == pb.Fate_INTENDED
		if !wanted {
			m.backlog.remove(key)
		}
	} else {
		action = m.NextAction(c, m.fates.of(key))
		wanted = action != items.NoAction
		undelivered = !isDecided(k) && action != items.CheckRemoval
	}
	if !wanted {
		return
	}
	if undelivered {
		m.backlog.add(key, item)
		m.noteVersion(item)
	}
	if m.waitsForHeld(item, action) {
		return
	}
	hasTurn := m.flights.has(key) && !m.ahead.has(key)
	if !hasTurn && !m.isParked(key) {
		s.candidates = append(s.candidates, c)
	}
}

// queueListing replaces the queue with the items of a listing.
func (m *Machine) queueListing() {
	s := &m.listing
	s.replaced = nil
	if s.itemsStay { // only kept items can replace others, and scanning a busy location's fates is expensive
		s.findReplaced(&m.fates)
	}
	if len(s.keys) > 0 {
		s.removes = !s.itemsStay
		s.itemsStay = false
	}
	m.schedule.listed()
	if m.cfg.Timetable.Next != nil {
		m.emit(Reschedule{}) // to record the poll
	}
	m.clearQueue()
	m.enqueueAllStored() // first, because these items are older than the listed ones
	if m.cfg.Ordered {
		m.interruptedFirst(s.candidates)
	}
	for _, c := range s.candidates {
		if c.Item.GetMutable() && m.isTaken(c.Key()) {
			continue
		}
		if m.fates.of(c.Key()) != nil || !s.versions.follows(c) {
			m.Enqueue(c)
		}
	}
}

// noteMissing records which known items are missing from a complete listing.
func (m *Machine) noteMissing(has func(key string) bool) {
	for key, k := range m.fates.byKey {
		// A settled item is expected to be missing. Its grace period starts when it is settled.
		if k.fate.GetState() == pb.Fate_SETTLED {
			continue
		}
		if !has(key) && !m.flights.has(key) {
			k.listed = false
			k.left = isDone(k.fate) && !m.olderThanSettings(k.fate)
			k.absent++
			if k.absent == 1 {
				k.since = m.cfg.Now()
			}
		}
	}
	for key := range m.flights.byKey {
		if !has(key) && !m.ahead.has(key) { // a follower that has been withdrawn is not sent
			m.fates.noteVanished(key, m.cfg.Now())
			m.emit(Missing{key})
		}
	}
	if m.source.pushed {
		return
	}
	for key := range m.reads {
		if !m.listing.hasKey(key) {
			delete(m.reads, key)
		}
	}
	m.trimBacklog()
}

func (m *Machine) trimBacklog() {
	m.backlog.dropMissing(func(key string) bool { return m.listing.hasKey(key) || m.flights.has(key) })
	m.backlog.forgetEarlier()
}
