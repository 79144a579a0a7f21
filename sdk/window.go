package sdk

import (
	"context"
	"sync"

	"golang.org/x/sync/semaphore"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Widener is a PushedSource that can have more than max_in_flight items in flight. Items that wait
// for a port or a retry then do not block the others. An ordered location is never widened.
// If redeliveries count toward a limit, the source needs the method LimitsRedelivery() bool.
//
// Deprecated: For Fairlead's own use. Other adapters use [UnlimitedRedelivery].
type Widener interface {
	PushedSource
	// Widen reports that deliver now admits extra items beyond max_in_flight, at most 1,000. The
	// source should prefetch that many more, and keep the items it has when the number falls. Widen
	// may be called at any time and must not block. See also [Env.ReportFull].
	Widen(extra int)
}

// widenerOf returns the function that notifies a source of extra slots, or nil if it gets none.
func widenerOf(src PushedSource) func(extra int) {
	if w, ok := implementation(src).(interface{ Widen(extra int) }); ok {
		return w.Widen
	}
	if p, ok := src.(*pulled); ok && p.widens {
		return func(int) {} // its Run waits for the slots themselves
	}
	return nil
}

// limitsRedelivery reports whether a Widener declares that redeliveries count toward a limit.
func limitsRedelivery(src PushedSource) bool {
	s, ok := implementation(src).(RedeliveryLimiter)
	return ok && s.LimitsRedelivery()
}

// newOffer returns an offer without content.
func (l *pushed) newOffer(key string, item Item) *adapterpb.Offer {
	offer := &adapterpb.Offer{Location: l.name, Item: wireItem(key, item)}
	offer.Item.ExactSize = item.SizeIs == Exact
	if l.widener != nil {
		offer.WidensWithLimit = limitsRedelivery(l.src)
		offer.Widens = !offer.WidensWithLimit
	}
	return offer
}

// ReportFull is for a source that may exceed max_in_flight; see [UnlimitedRedelivery]. It
// reports whether the source cannot receive until an item is settled, because of its own
// limit or its broker's. The runtime raises an alert if waiting items then block other routes. Call
// it about once a second; the SDK forwards only changes.
func (e Env) ReportFull(full bool) {
	if e.reportFull != nil {
		e.reportFull(full)
	}
}

func (e *endpoint) reportFull(full bool) {
	e.reportMu.Lock()
	defer e.reportMu.Unlock()
	if full == e.full || !e.widened.Load() {
		return
	}
	report := &adapterpb.SourceFull{Location: e.name, Full: full}
	if e.s.out.tryPut(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_SourceFull{SourceFull: report}}) {
		e.full = full // otherwise the next call retries
	}
}

func (s *session) widen(m *adapterpb.Widen) {
	l, ok := s.location(m.GetLocation()).(*pushed)
	if !ok || l.ordered {
		return
	}
	extra := min(max(int(m.GetExtra()), 0), maxExtraOffers)
	l.widened.Store(true)
	l.window.setExtra(extra)
	if l.widener == nil {
		return
	}
	_ = l.recoverPanic("widen", func() error { // a panic is logged
		l.widener(extra)
		return nil
	})
}

// maxExtraOffers is the protocol's limit on Widen.extra.
const maxExtraOffers = 1000

// offerWindow is a resizable semaphore that limits a location's outstanding offers.
type offerWindow struct {
	// A semaphore cannot be resized, so slots has the maximum size, and the window itself acquires
	// the extra slots that the runtime has not granted.
	slots *semaphore.Weighted

	mu    sync.Mutex
	extra int
	owed  int // slots that were revoked while in use
}

func newOfferWindow(size int) *offerWindow {
	w := &offerWindow{slots: semaphore.NewWeighted(int64(size + maxExtraOffers))}
	w.slots.TryAcquire(maxExtraOffers)
	return w
}

func (w *offerWindow) tryAcquire() bool { return w.slots.TryAcquire(1) }

func (w *offerWindow) acquire(ctx context.Context) (release func(), err error) {
	if _, err := acquire(ctx, w.slots); err != nil {
		return nil, err
	}
	return w.release, nil
}

func (w *offerWindow) release() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.releaseLocked()
}

func (w *offerWindow) releaseLocked() {
	if w.owed > 0 {
		w.owed--
	} else {
		w.slots.Release(1)
	}
}

func (w *offerWindow) setExtra(extra int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for ; w.extra < extra; w.extra++ {
		w.releaseLocked()
	}
	for ; w.extra > extra; w.extra-- {
		if !w.tryAcquire() {
			w.owed++
		}
	}
}
