package delivery

import (
	"context"
	"crypto/sha256"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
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
	for _, port := range d.fate.current().GetPending() {
		if err := d.sends.removeUnrecordedUpload(ctx, &d.reader, port); err != nil && ctx.Err() == nil {
			d.journal.log().Info("cannot check for an interrupted upload; a temporary file may remain", "port", port, "error", err)
		}
	}
	if err := d.sends.forgetEarlyIntent(ctx); err != nil {
		return err
	}
	id := d.journal.to.NewID()
	d.journal.addEvent(Event{Kind: "settled", Text: "not sent: a newer item went first, so this item is now message " + id})
	d.copy.setID(id)
	return nil
}

// removeUnrecordedUpload removes anything that a crashed owner staged without committing the receipt.
// Only another attempt with the same ID finds such an upload, so it stages an empty message and aborts
// it. That receipt is never committed, and therefore never published.
func (f *fanOut) removeUnrecordedUpload(ctx context.Context, r *reader, name string) error {
	ctx, cancel := context.WithTimeout(ctx, cleanUpTimeout)
	defer cancel()
	// The extra attempt must not use up a rate limit, or connect outside the port's window.
	port := f.ports.ifOpen(name)
	unrestricted := port != nil && !port.Policy().HasRate
	if !unrestricted || !f.ports.Caller.Capabilities(ctx, name).Stages {
		return nil
	}
	sum := sha256.Sum256(nil)
	m := r.message(&adapterpb.Content{Parts: []*adapterpb.Part{{Content: &adapterpb.Part_Inline{}, Sha256: sum[:]}}})
	m.Attempted = true
	m.Staging = &adapterpb.Staging{InSequence: true}
	reply, err := f.caller.call(ctx, ports.Request{Op: ports.OpStage, Port: name, Message: m, Withdraw: f.halt.closed})
	if err != nil {
		return err
	}
	_, err = f.caller.call(ctx, ports.Request{Op: ports.OpAbort, Port: name, Message: &Message{Id: m.GetId()}, Receipt: reply.Receipt})
	return err
}
