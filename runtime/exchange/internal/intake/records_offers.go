package intake

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// returnGrace is how long a version keeps its place while its broker could offer it again. No listing
// shows whether another consumer has taken it.
const returnGrace = 2 * time.Minute

func (r *records) countOffer(c *items.Candidate, by int) {
	if c != nil && c.Kind == items.Pushed {
		r.offers += by
		r.offerBytes += int64(by) * max(c.Item.GetSize(), 0)
	}
}

// abandon gives up the place of a message that its broker has taken back. The broker has probably taken
// the later versions too, so they start only if it offers them again.
func (r *records) abandon(key string) {
	v := r.byKey[key]
	if v == nil {
		return
	}
	line := r.lines[v.record]
	later := slices.Clone(line[slices.Index(line, v)+1:])
	for _, next := range slices.Backward(later) {
		if next.waiting == nil || next.waiting.Kind != items.Pushed {
			continue
		}
		r.setWaiting(next, nil)
		r.emit(Send{items.Verdict(r.cfg.Name, next.key, adapterpb.Verdict_VERDICT_RETRY, "", nil)})
		if oncekey.Is(next.key) { // its redelivery has another key
			r.leave(next.key)
		}
	}
	r.setWaiting(v, nil)
	if !r.flights.has(key) {
		r.leave(key)
	}
}

// tickOffers ends the waits for versions that another node or consumer has received.
func (m *Machine) tickOffers(now time.Time) {
	r := m.records
	receiving := !m.schedule.paused && !m.Source.connected.IsZero() && !m.lanes.mayHaveNext()
	for key, v := range r.byKey {
		if m.cfg.isShared() && !m.isActive(key) {
			r.checkReplica(v, now)
		}
		if !receiving || !m.isAway(v) {
			v.awaySince = time.Time{}
			continue
		}
		v.awaySince = cmp.Or(v.awaySince, now)
		if now.Sub(v.awaySince) < returnGrace {
			continue
		}
		if len(r.lines[v.record]) > 1 {
			m.Progress.lastError = fmt.Sprintf("the broker has not redelivered item %q for %v, so newer versions of its record go ahead of it", key, returnGrace)
			m.cfg.Log.Warn("item was not redelivered; newer versions of its record go ahead of it", "item", key)
		}
		r.abandon(key)
	}
}

// checkReplica follows a version at a shared location. An offer that is checked regularly does not become
// stale, because another node's delivery would show.
func (r *records) checkReplica(v *version, now time.Time) {
	fate := r.fates.ofAnyNode(v.key)
	if fate != nil && fate.GetState() != pb.Fate_INTENDED && !isReplayed(fate, v.replays) {
		r.leave(v.key)
	} else if v.waiting != nil && now.Sub(v.waiting.Seen) < StaleAfter {
		v.waiting.Seen = now
	}
}

// isAway reports whether a version waits only for its broker to offer it again.
func (m *Machine) isAway(v *version) bool {
	_, blocked := m.Sharing.blocked[v.key]
	_, reoffered := m.flights.reoffered[v.key]
	if v.waiting != nil || blocked || reoffered || m.records.holds(m.Fates.Of(v.key)) {
		return false
	}
	notRecalledYet := m.Fates.Of(v.key).GetRecall() && m.records.isBehind(v.key)
	return !notRecalledYet && !m.isActive(v.key) && !m.cfg.Store.Has(v.key)
}
