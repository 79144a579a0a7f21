package intake

import (
	"cmp"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var reasonNotRedelivered = reasons.Reason{
	Code: reasons.NotRedelivered,
	Text: "not redelivered by the broker; check its dead-letter queue, its expiry settings and other consumers",
}

// findUnreturned reports the unfinished messages that their broker has had time to offer again. They
// are not suspended, so that a late offer still continues their delivery.
func (m *Machine) findUnreturned(now time.Time) {
	if m.Progress.HasPolled() {
		return
	}
	queued := m.lanes.keys()
	isMissing := func(key string) bool { return !queued[key] && m.needsRedelivery(key) }
	for key, i := range m.Backlog.items {
		if i.why == reasonNotRedelivered && !isMissing(key) {
			m.Backlog.remove(key)
		}
	}
	if !m.Gap.brokerHad(returnGrace) {
		return
	}
	for key, k := range m.Fates.byKey {
		overdue := !isDecided(k) && now.Sub(k.since) >= returnGrace
		if !overdue || !isMissing(key) {
			continue
		}
		i := m.Backlog.add(key, nil)
		if now.Sub(i.failed) >= returnGrace { // otherwise it was offered recently
			i.name = cmp.Or(k.fate.GetName(), "message "+k.fate.GetMessageId())
			i.failed = now
			m.Backlog.setReason(i, reasonNotRedelivered)
		}
	}
}

// needsRedelivery reports whether only a new offer can continue an item's delivery.
func (m *Machine) needsRedelivery(key string) bool {
	f := m.Fates.Of(key)
	switch {
	case f.GetState() != pb.Fate_INTENDED, f.IsRequest(), f.GetRecall():
		return false
	case oncekey.Is(key): // its redelivery has another key
		return false
	case m.cfg.isShared() && m.Fates.isOutdated(key):
		return false
	case m.Parking.isParked(key):
		return false
	}
	return m.isAway(cmp.Or(m.records.byKey[key], &version{key: key}))
}
