package intake

import (
	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A broker's message or a sender's request stays outstanding while it waits. A source that supports
// it may make one more offer for each idle delivery, and for each message that the broker redelivered
// here while it waits on another node.

const (
	// maxWindow limits the outstanding offers of a widened source.
	maxWindow = 1000
	// nearlyFull counts as maxWindow, because a slow port always has a few sends that have just begun.
	nearlyFull = maxWindow * 95 / 100
	// maxIdleBytes is the size of the idle deliveries at which the window returns to max_in_flight.
	maxIdleBytes = 32 << 20
	// minLargeBytes is the minimum that a delivery with spool space or parts counts toward
	// maxIdleBytes, because its parts cost more than their content.
	minLargeBytes = 512 << 10
)

// offerWindow is the flow control state of the current handler.
type offerWindow struct {
	cfg     *Config
	holds   *holds
	flights *flights
	records *records
	sharing *sharing
	queues  *queues
	fates   *fateTable
	pace    *pace

	widens   bool // the handler supports Widen
	limited  bool // its redeliveries are not free
	lacksIDs bool // it has offered a message without an ID
	full     bool // the source has reached a limit of its own
	extra    int  // as last sent
}

// gainsFromWidening reports whether further offers like this item could pass those that wait.
func (c *Config) gainsFromWidening(item *adapterpb.Item) bool {
	if c.Ordered {
		return false
	}
	if item.GetRequest() == nil {
		return true
	}
	// A sender waits for all its ports, or for none if its request is stored first.
	return c.Routed && !c.StoresFirst
}

// offered learns from an offer what the source supports.
func (w *offerWindow) offered(o *adapterpb.Offer) {
	w.limited = o.GetWidensWithLimit()
	w.widens = (o.GetWidens() || w.limited) && w.cfg.gainsFromWidening(o.GetItem())
	w.lacksIDs = w.lacksIDs || oncekey.Is(o.GetItem().GetKey())
}

// reset prepares for a new handler.
func (w *offerWindow) reset() {
	w.widens = false
	w.full = false
	w.extra = 0
}

// waitingOffers returns the number of outstanding offers that only wait.
func (w *offerWindow) waitingOffers() int {
	if !w.widens {
		return len(w.queues.yielded) + w.records.offers
	}
	return len(w.queues.yielded) + w.records.offers + len(w.sharing.blocked)
}

// baseOffers returns the limit with which the source was configured.
func (w *offerWindow) baseOffers() int {
	if w.cfg.FixedOffers {
		return w.cfg.MaxInFlight
	}
	return w.cfg.slowInFlight()
}

// extraOffers returns how many offers the source may have outstanding beyond baseOffers.
func (w *offerWindow) extraOffers() int {
	if !w.widens || w.queues.yieldedBytes+w.records.offerBytes >= maxIdleBytes {
		return 0
	}
	base := w.baseOffers()
	paced := max(0, w.pace.limit(w.cfg)-base)
	return max(0, min(paced+w.waitingOffers()-w.unsafeToRedeliver(), maxWindow-base))
}

// unsafeToRedeliver counts the waiting messages that have no ID and go to several ports or in several
// parts. They earn no further offer, because each reconnect would duplicate all that has arrived.
func (w *offerWindow) unsafeToRedeliver() (n int) {
	if !w.lacksIDs {
		return 0
	}
	for key := range w.queues.yielded {
		fate := w.fates.Of(key)
		several := len(fate.GetPending())+len(fate.GetDelivered()) > 1 || fate.GetParts().IsSplit()
		unrecorded := fate == nil && w.cfg.SeveralPorts
		if oncekey.Is(key) && (several || unrecorded) {
			n++
		}
	}
	return n
}

// mayWithhold reports whether the source may keep a redelivery back until the waiting messages are settled.
func (w *offerWindow) mayWithhold() bool {
	return w.limited && (w.waitingOffers() > 0 || w.queues.isAnyWaiting())
}

func (w *offerWindow) needsWiden() bool { return !w.holds.draining && w.extraOffers() != w.extra }

// widen is called from Schedule, which keeps the requests in order and merges rapid changes.
func (w *offerWindow) widen() *adapterpb.ToAdapter {
	w.extra = w.extraOffers()
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Widen{Widen: &adapterpb.Widen{Location: w.cfg.Name, Extra: int32(w.extra)}}}
}

// isFull reports whether idle deliveries keep a pushed source from making another offer.
func (w *offerWindow) isFull() bool {
	atSourceLimit := w.full && len(w.queues.yielded) > 0 && w.allHaveWaited()
	atLimit := w.widens && w.waitingOffers() >= max(nearlyFull, w.cfg.MaxInFlight)
	return atSourceLimit || atLimit || w.waitingOffers() >= w.baseOffers()+w.extraOffers()
}

// allHaveWaited reports whether every delivery waits or is being retried. With many waiting
// messages, there is nearly always a retry in progress.
func (w *offerWindow) allHaveWaited() bool {
	for key := range w.flights.byKey {
		if !w.queues.wasIdle(key) {
			return false
		}
	}
	return true
}
