package delivery

import "context"

// LoopGuard follows the messages of a location that may read its own output. In each method,
// properties are those of the item at the source.
type LoopGuard interface {
	// Check returns an error if the item must not go to these ports.
	Check(properties map[string]string, ports []string) error
	// Sending is called before a port gets the item's content.
	Sending(properties map[string]string, port, deliveryID string)
	// Wrote is called when a port reports where it has stored the item.
	Wrote(properties map[string]string, port, written string)
}

// responseGuard is a LoopGuard that also follows responses.
type responseGuard interface {
	// Responded is called before a port's response to a message becomes an item.
	Responded(properties map[string]string, port, messageID string)
}

// stopLoop suspends a message that the guard refuses, and then returns an error. The message does not
// go to a failed_to port, which may be part of the loop. Resuming it sends it once more.
func (d *Delivery) stopLoop(ctx context.Context, ports []string) error {
	guard := d.journal.to.Loops
	if guard == nil || d.fate.wasResumed() {
		return nil
	}
	if err := guard.Check(d.journal.sourceItem.GetContext(), d.cfg.Ports.Reachable(ports)); err != nil {
		return d.suspendFor(ctx, err.Error())
	}
	return nil
}

// wasResumed reports whether the item, or the item that this part belongs to, was suspended before.
func (f *itemFate) wasResumed() bool {
	fate := f.current()
	if f.part != nil {
		fate = f.part.log.item.current()
	}
	return fate.GetSuspensions() > 0
}
