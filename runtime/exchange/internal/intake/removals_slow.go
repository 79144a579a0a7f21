package intake

import "fmt"

// An adapter retries a failed removal for as long as it takes. The item stays in flight meanwhile, and
// keeps its place in order, but holds no slot.

// These limit the items that wait for removal without a slot. Each costs the source regular attempts.
const (
	maxSlowRemovals     = 1000
	maxSlowRemovalBytes = 64 << 20
)

// slowRemovals tracks the items in flight that only wait for their source to remove them.
type slowRemovals struct {
	sizes map[string]int64 // by key
	bytes int64
}

// RemovalIsSlow frees the slot of a delivered item that still holds this many bytes of memory.
func (m *Machine) RemovalIsSlow(key string, bytes int64) {
	m.removing.sizes[key] = bytes
	m.removing.bytes += bytes
	m.effects.emit(CountActive{-1})
}

// endRemoval reverses RemovalIsSlow, if that was called.
func (m *Machine) endRemoval(key string) {
	if bytes, ok := m.removing.sizes[key]; ok {
		delete(m.removing.sizes, key)
		m.removing.bytes -= bytes
		m.effects.emit(CountActive{1})
	}
}

func (r *slowRemovals) isFull() bool {
	return len(r.sizes) >= maxSlowRemovals || r.bytes >= maxSlowRemovalBytes
}

// removalHold returns what to add to the source's error if other items wait for removals, or "".
func (m *Machine) removalHold() string {
	switch n := len(m.removing.sizes); {
	case m.removing.isFull():
		return fmt.Sprintf("; no further items are picked up, because %d delivered items are waiting for removal", n)
	case n > 0 && m.cfg.Ordered:
		return "; the location is ordered, so later items wait for the removal"
	}
	return ""
}
