package exchange

import (
	"context"
	"strings"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// listingState assembles the listings of a polled source, and has what they show about the source.
type listingState struct {
	*receiver
	keys     map[string]uint64 // of the listing in progress, with their likeness
	unopened map[string]bool   // listed mails whose parts are not known yet
	partial  []candidate       // of the listing in progress
	keeps    bool              // the listing has items that the source keeps after they are settled
	// removes means that settling removes items from this source. It is false until an item has
	// been listed, so that a missing item is not taken for a settled one too early.
	removes bool
	// replaced has the keys of items that similar items have replaced, by likeness; see
	// lookalike.go.
	replaced map[uint64][]string
}

// addLocked adds a part of a listing.
func (s *listingState) addLocked(l *adapterpb.Listing) {
	if s.keys == nil {
		s.keys, s.unopened = map[string]uint64{}, map[string]bool{}
		s.holds.listed = nil
	}
	s.holds.collectLocked(l)
	for _, item := range l.GetItems() {
		key := item.GetKey()
		s.keys[key] = 0
		if item.GetUnopened() {
			s.unopened[key] = true
			continue
		}
		if item.GetKept() {
			s.keys[key] = likeness(item)
		}
		s.keeps = s.keeps || item.GetKept()
		k := s.fates.byKey[key]
		if k != nil {
			k.absent, k.listed, k.likeness = 0, true, s.keys[key]
			if actionFor(k.fate, item.GetKept(), false) == nothing {
				continue
			}
		}
		if !isDecided(k) {
			s.status.left.add(key, item)
		}
		if s.deliveries.inFlight[key] == nil {
			s.partial = append(s.partial, candidate{item: item})
		}
	}
	if l.GetFinal() {
		s.completeLocked()
	}
}

// completeLocked queues the items of a complete listing.
func (s *listingState) completeLocked() {
	s.replaced = nil
	if s.keeps { // other items replace none, and a busy location has many fates to go through
		s.findReplacedLocked()
	}
	if len(s.keys) > 0 {
		s.removes, s.keeps = !s.keeps, false
	}
	s.schedule.listedLocked()
	s.deliveries.waiting.clear()
	clear(s.kept.queued)
	s.kept.enqueueLocked() // first, because these items are older than the listed ones
	for _, c := range s.partial {
		s.deliveries.enqueueLocked(c)
	}
	s.noteMissingLocked()
	s.holds.completeLocked()
	s.keys, s.partial = nil, nil
}

// noteMissingLocked notes the known items that a complete listing lacks.
func (s *listingState) noteMissingLocked() {
	for key, k := range s.fates.byKey {
		// A settled item is expected to be missing: its grace time counts from the settling.
		if k.fate.GetState() != pb.Fate_SETTLED && !s.hasLocked(key) && s.deliveries.inFlight[key] == nil {
			k.listed = false
			if k.absent++; k.absent == 1 {
				k.since = time.Now()
			}
		}
	}
	for key, d := range s.deliveries.inFlight {
		if !s.hasLocked(key) {
			s.tasks.start(func(context.Context) { d.copy.handleMissing() })
		}
	}
	for key := range s.deliveries.readFailures {
		if _, listed := s.keys[key]; !listed && !s.handler.pushed {
			delete(s.deliveries.readFailures, key)
		}
	}
	if !s.handler.pushed {
		s.status.left.keepOnly(func(key string) bool { _, listed := s.keys[key]; return listed || s.deliveries.inFlight[key] != nil })
		s.status.left.forgetEarlier()
	}
}

// hasLocked reports whether the listing has the item, or has the unopened mail that the item is
// a part of. The fates of a mail's parts must last as long as the mail: if a part's fate were
// forgotten, the part would be delivered again.
func (s *listingState) hasLocked(key string) bool {
	if _, listed := s.keys[key]; listed {
		return true
	}
	end := strings.LastIndexByte(key, '/')
	return end >= 0 && s.unopened[key[:end]]
}
