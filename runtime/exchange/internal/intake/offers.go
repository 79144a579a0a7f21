package intake

import (
	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// offered queues a broker's message or a request.
func (m *Machine) offered(o *adapterpb.Offer) {
	m.Source.pushed = true
	m.Backlog.broker.offered++
	m.outage.offered = !o.GetWidens()
	m.window.offered(o)
	m.Expiries.ExpireAgain(m.Removals.dropAll()...)
	item := o.GetItem()
	key := item.GetKey()
	switch {
	case item.GetRequest() != nil:
		m.Requests.requested(o)
	case m.needsFormerKey(o):
		m.effects.emit(Send{items.Verdict(m.cfg.Name, key, adapterpb.Verdict_VERDICT_FORMER_KEY, "", nil)})
	default:
		c := items.Candidate{Item: item, Content: o.GetContent(), Kind: items.Pushed, Fresh: o.GetFresh()}
		c.Replays = m.Fates.replayedBy(item)
		m.Gap.noteOffer(item)
		c.Recalled = !c.Fresh && m.Fates.byKey[key].isRecalled()
		if fingerprint, _ := oncekey.Parse(key); fingerprint != "" && !o.GetFresh() {
			c.MayRepeat = m.Fates.ofAnyNode(key).GetSuspensions() == 0 // otherwise an operator has decided
		}
		m.Enqueuer.Enqueue(c)
	}
}

// needsFormerKey reports whether the source must offer an item again under the key that earlier
// versions of its adapter used, because the new key could duplicate the item.
func (m *Machine) needsFormerKey(o *adapterpb.Offer) bool {
	known := func(key string) bool { return m.Fates.ofAnyNode(key) != nil || m.flights.has(key) }
	if o.GetFormerKey() == "" || known(o.GetItem().GetKey()) {
		return false
	}
	return !o.GetFresh() && known(o.GetFormerKey())
}

// A suspended item is outstanding until its broker confirms a verdict on it. The broker may not have
// had one: an operator stopped the item while no node held it, its node failed, or the dead-letter
// queue refused it. The broker then redelivers the item to any node, and a recall does not find it.
// An operator's decision has to last until that redelivery, so the ledger records this state.

// observeRedeliveries checks whether a redelivery would reach a delivery now.
func (m *Machine) observeRedeliveries(othersStalled bool) {
	slotsFull := !m.hasCapacity() && m.Queues.isAnyWaiting()
	windowFull := m.Source.pushed && m.window.isFull()
	backedUp := slotsFull || windowFull || m.window.mayWithhold() || othersStalled
	offline := m.schedule.paused || m.Source.connected.IsZero()
	if backedUp || offline {
		m.Source.stalled = m.cfg.Now()
	}
}
