package intake

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// offered queues a broker's message or a request.
func (m *Machine) offered(o *adapterpb.Offer) {
	m.source.pushed = true
	m.outage.offered = !o.GetWidens()
	m.window.widens = o.GetWidens() && !m.cfg.Ordered
	m.ExpireAgain(m.removals.dropAll()...)
	item := o.GetItem()
	key := item.GetKey()
	switch {
	case item.GetRequest() != nil:
		m.requested(o)
	case m.needsFormerKey(o):
		m.emit(Send{items.Verdict(m.cfg.Name, key, adapterpb.Verdict_VERDICT_FORMER_KEY, "", nil)})
	default:
		c := items.Candidate{Item: item, Content: o.GetContent(), Kind: items.Pushed, Recalled: m.fates.byKey[key].isRecalled()}
		if fingerprint, _ := oncekey.Parse(key); fingerprint != "" && !o.GetFresh() {
			c.MayRepeat = m.anyFate(key).GetSuspensions() == 0 // otherwise an operator has decided
		}
		m.Enqueue(c)
	}
}

// needsFormerKey reports whether the source must offer an item again under the key that earlier
// versions of its adapter used, because the new key could duplicate the item.
func (m *Machine) needsFormerKey(o *adapterpb.Offer) bool {
	known := func(key string) bool { return m.anyFate(key) != nil || m.flights.has(key) }
	if o.GetFormerKey() == "" || known(o.GetItem().GetKey()) {
		return false
	}
	if v := m.cfg.Version(); v != 0 && v < ledger.VersionOfProgress {
		return true // a node that knows only the former key may take over
	}
	return !o.GetFresh() && known(o.GetFormerKey())
}

// resumeOffer queues the offer that has waited for a delivery or a recall, and reports whether there
// was one.
func (m *Machine) resumeOffer(key string) bool {
	c, ok := m.flights.reoffered[key]
	if !ok || m.flights.has(key) {
		return false
	}
	delete(m.flights.reoffered, key)
	m.waiting.add(c)
	return true
}

// A suspended item is outstanding until its broker confirms a verdict on it. The broker may not have
// had one: an operator stopped the item while no node held it, its node failed, or the dead-letter
// queue refused it. The broker then redelivers the item to any node, and a recall does not find it.
// An operator's decision has to last until that redelivery, so the ledger records this state.

// observeRedeliveries checks whether a redelivery would reach a delivery now.
func (m *Machine) observeRedeliveries(othersStalled bool) {
	slotsFull := !m.hasCapacity() && m.queues.isAnyWaiting()
	windowFull := m.source.pushed && m.isWindowFull()
	backedUp := slotsFull || windowFull || othersStalled
	offline := m.schedule.paused || m.source.connected.IsZero()
	if backedUp || offline {
		m.source.stalled = m.cfg.Now()
	}
}

// isExpected reports whether to keep waiting for an item's redelivery. The wait is short, because
// the broker may have dropped the message, and a new one with its key would be mistaken for it.
func (s *sourceState) isExpected(k *knownItem, now time.Time) bool {
	age := now.Sub(k.since)
	return k.fate.IsOutstanding() && age < PushedGrace && min(age, now.Sub(s.stalled)) < SettledGrace
}

// mayRedeliver reports whether the broker may still redeliver a message that was settled
// at the given time. A broker that crashes loses its latest acknowledgments and redelivers those
// messages when it restarts.
func (s *sourceState) mayRedeliver(settled, now time.Time) bool {
	justReconnected := settled.Before(s.connected) && now.Sub(s.connected) < SettledGrace
	return s.pushed && (s.connected.IsZero() || justReconnected)
}
