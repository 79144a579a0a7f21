package delivery

import (
	"context"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
)

// NewestID is the highest ID among a location's messages that are delivered or suspended. A nil NewestID
// records nothing. Safe for concurrent use.
type NewestID struct {
	mu sync.Mutex
	id string
}

func (n *NewestID) note(id string) {
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.id = max(n.id, id)
}

func (n *NewestID) isAfter(id string) bool {
	if n == nil {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.id > id
}

// renewOvertakenID replaces the ID of a parked follower if a newer message, such as a corrected file, has
// gone before it. Consumers sort by ID, and a file port does not overwrite a message with an older one.
func (d *Delivery) renewOvertakenID(ctx context.Context) error {
	if !items.IsEarly(d.fate.current()) || !d.cfg.Newest.isAfter(d.journal.id) {
		return nil
	}
	var postponed []*leftover // until the ID is out of use
	for _, port := range d.fate.current().GetPending() {
		l := d.caller.leftover(emptyAttempt(port, d.reader.message(nil)))
		if d.cfg.Ports.ifOpen(port) == nil || l.remove(ctx) != nil {
			postponed = append(postponed, l)
		}
	}
	if err := d.sends.forgetEarlyIntent(ctx); err != nil {
		return err
	}
	for _, l := range postponed {
		d.cfg.Ports.Leftovers.add(l)
	}
	id := d.journal.to.NewID()
	d.journal.addEvent(Event{Kind: "settled", Text: "not sent: a newer item went first, so this item is now message " + id})
	d.copy.setID(id)
	return nil
}
