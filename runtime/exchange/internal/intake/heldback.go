package intake

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// place is an entry of a listing.
type place struct {
	Lane string
	// Name is the same for all versions of the item, unlike Key.
	Name, Key string
}

// heldBack decides which items of an ordered location must wait for an earlier one that the source holds
// back, such as a file that is still being written. Pass it every item in source order, and then call
// EndListing.
//
// A held item does not block items that were ready before it arrived. Otherwise a steady supply
// of uploads that sort first would block the rest of the lane forever.
type heldBack struct {
	listing int
	// current and previous hold the number of the listing that first had an item. An entry without
	// a key is for any version, ready or not.
	current, previous map[place]int
	// oldest holds each lane's longest-held item so far in this listing.
	oldest map[string]blocker
	// stray holds the names of the held items that are unlikely to become ready.
	stray map[string]bool
}

type blocker struct {
	name    string
	arrived int
}

// Held adds an item that is not ready.
func (t *heldBack) Held(item place) {
	arrived := t.firstListed(place{Lane: item.Lane, Name: item.Name})
	if b, ok := t.oldest[item.Lane]; !ok || arrived < b.arrived {
		t.oldest[item.Lane] = blocker{item.Name, arrived}
	}
}

// Ready adds an item that can be read. It returns the name of the item that blocks it, or "".
func (t *heldBack) Ready(item place) string {
	t.firstListed(place{Lane: item.Lane, Name: item.Name}) // it keeps its place if it changes again
	ready := t.firstListed(item)
	if b := t.oldest[item.Lane]; b.arrived <= ready {
		return b.name
	}
	return ""
}

// EndListing forgets the items that the listing did not have.
func (t *heldBack) EndListing() {
	*t = heldBack{listing: t.listing + 1, previous: t.current}
}

func (t *heldBack) firstListed(item place) int {
	if t.current == nil {
		t.current = map[place]int{}
		t.oldest = map[string]blocker{}
		t.stray = map[string]bool{}
	}
	first, ok := t.previous[item]
	if !ok {
		first = t.listing
	}
	t.current[item] = first
	return first
}

// strayAge is the time since its last modification after which a held item counts as abandoned.
const strayAge = 10 * time.Minute

func isOld(item *adapterpb.Item, now time.Time) bool {
	text, _ := itemcontext.Find(item.GetContext(), "modified")
	modified, err := time.Parse(time.RFC3339Nano, text)
	return err == nil && now.Sub(modified) >= strayAge
}

// addHeld records the held-back items that precede the items of a chunk.
func (s *listing) addHeld(l *adapterpb.Listing) {
	// An item that only waits for stable_for becomes ready on its own, however old it is.
	mayBeStuck := len(s.backlog.LeftOut()) > 0
	for _, item := range l.GetHeldBack() {
		if s.cfg.Ordered && !isDecided(s.fates.byKey[item.GetKey()]) {
			at := s.cfg.placeOf(item)
			s.order.Held(at)
			s.order.stray[at.Name] = mayBeStuck && isOld(item, s.backlog.now())
		}
	}
}

// waitsForHeld reports whether a new item must wait for one that is held back, and shows
// that in the status.
func (s *listing) waitsForHeld(item *adapterpb.Item, a items.Action) bool {
	if !s.cfg.Ordered || s.ahead.isInterrupted(item) {
		return false
	}
	// A follower has an intent before its turn.
	f := s.fates.Of(item.GetKey())
	maybeFollower := a == items.DeliverRest && s.cfg.ReadsAhead && f.GetSuspensions() == 0
	if a != items.DeliverNew && !maybeFollower {
		return false
	}
	blocker := s.order.Ready(s.cfg.placeOf(item))
	switch i := s.backlog.items[item.GetKey()]; {
	case i == nil:
	case s.order.stray[blocker]:
		text := "held behind " + blocker + ", which is old and still not ready; complete it, remove it or add it to exclude"
		s.backlog.setReason(i, reasons.Reason{Code: reasons.BehindStray, Text: text})
	case blocker != "":
		s.backlog.setReason(i, reasons.Reason{Code: reasons.BehindUnready, Text: "held behind " + blocker + ", which is not ready yet"})
	default:
		s.backlog.clearReason(i.key, reasons.BehindUnready, reasons.BehindStray)
	}
	return blocker != ""
}

func (c *Config) placeOf(item *adapterpb.Item) place {
	p := place{Name: items.Name(item), Key: item.GetKey()}
	if c.Lane != nil {
		p.Lane, _ = c.Lane(items.Properties(c.Name, item)) // an error is reported when the item is queued
	}
	return p
}
