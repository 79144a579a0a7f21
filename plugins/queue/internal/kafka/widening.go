package kafka

import (
	"time"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// An offset cannot be committed past a message that waits. The settled messages behind it are deferred:
// they make room for further ones, and the ledger remembers them until their offsets are committed.

// deferAfter is how long a partition's oldest message may be in flight before those behind it are deferred.
const deferAfter = time.Second

var _ mq.Widener = (*receiver)(nil)

// Widen implements mq.Widener.
func (r *receiver) Widen(extra int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.extra = extra
	signal(r.roomCh)
}

// IsFull implements mq.Widener.
func (r *receiver) IsFull() bool { return !r.hasRoom() }

func (r *receiver) hasRoom() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.hasRoomLocked()
}

func (r *receiver) hasRoomLocked() bool {
	limit := r.limit + r.extra + r.deferred
	if r.batch != nil {
		return r.held < min(limit, batchLimit) && r.heldBytes < maxHeldBytes
	}
	if r.heldBytes >= maxHeldBytes {
		limit = r.limit
	}
	return r.held < min(limit, aloneLimit)
}

// tryDefer defers a settled message if an earlier one is waiting, and reports whether it did.
func (r *receiver) tryDefer(m *message) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	behind := m.settled && !m.released && m.last >= m.part.next
	if r.extra == 0 || !behind {
		return false
	}
	if oldest := m.part.open[0]; time.Since(oldest.offeredAt) < deferAfter {
		return false
	}
	if !m.deferred {
		m.deferred = true
		r.deferred++
		signal(r.roomCh)
	}
	return true
}
