package intake

import (
	"cmp"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// absence is the change to make to an item's fate when it is missing from complete listings.
type absence int

const (
	leaveFate absence = iota
	// settleFate: an earlier owner has settled the item.
	settleFate
	// forgetFate: the item is gone, and every port has the message.
	forgetFate
	// suspendFate: the item is gone, but was not delivered to every port.
	suspendFate
	// noteGone: a suspended item has left its source. noteBack: it has reappeared.
	noteGone
	noteBack
)

// confirmingListings is the number of complete listings that must lack an item.
const confirmingListings = 2

// absent decides what to do about an item that has been missing for the given number of complete
// listings and the given time. One listing is not enough to forget a fate, because the items of
// a briefly unavailable directory must not become new. removes means that settling removes items
// from this source, so a missing delivered item must have been settled.
func absent(f *pb.Fate, removes bool, listings int, since, grace time.Duration) absence {
	confirmed := listings >= confirmingListings
	switch f.GetState() {
	case pb.Fate_DELIVERED, pb.Fate_DISCARDED:
		if removes {
			return settleFate
		}
	case pb.Fate_INTENDED:
		if items.IsEarly(f) {
			grace = 0 // no port has it, so it may become new
			break
		}
		if confirmed {
			return suspendFate
		}
		return leaveFate
	case pb.Fate_SUSPENDED:
		// An operator has to decide, even if the partner removes the file meanwhile.
		gone := confirmed && since >= grace
		if gone && !f.Suspension().HasLeftSource() {
			return noteGone
		}
		return leaveFate
	}
	if confirmed && since >= grace {
		return forgetFate
	}
	return leaveFate
}

// Absent returns the fate changes for items that have left their source and for suspended
// items that have reappeared. CleanedUp must follow.
func (m *Machine) Absent(now time.Time) []*pb.FateChange {
	due := map[string]absence{}
	m.Expiries.forgetting = map[string]bool{}
	longConnected := !m.Source.connected.IsZero() && now.Sub(m.Source.connected) >= PushedGrace
	brokerCaughtUp := m.Source.pushed && longConnected && now.Sub(m.Source.stalled) >= redeliveryWait
	for key, k := range m.Fates.byKey {
		state := k.fate.GetState()
		if m.flights.has(key) || state == pb.Fate_SETTLED {
			continue
		}
		age := now.Sub(k.since)
		switch {
		case state != pb.Fate_SUSPENDED && k.fate.GetRequest() != nil:
			if what := m.abandoned(key, k, age); what != leaveFate {
				due[key] = what
			}
		case items.IsOrphan(key, k.fate):
			if m.redeliveries.isObsolete(key, k.fate, now) {
				due[key] = forgetFate
				m.Expiries.forgetting[key] = true
			}
		case k.absent > 0 && m.Listing.mayBeLeftOut(k.fate):
		case k.absent > 0 && state == pb.Fate_INTENDED && m.cfg.Store.Has(key):
		case k.absent > 0 && m.cfg.isWithdrawable(k.fate) && age < AbsentGrace: // see Withdrawn
		case state == pb.Fate_SUSPENDED && k.fate.GetKeptOn() != "": // the content is on a node's disk, so the source is irrelevant
		case k.absent > 0:
			if what := absent(k.fate, m.Listing.removes, k.absent, age, m.graceOf(k)); what != leaveFate {
				due[key] = what
				m.Expiries.forgetting[key] = items.IsEarly(k.fate) // its temporary files are removed next
			}
		case k.listed && k.fate.Suspension().Unlisted:
			due[key] = noteBack
		case m.Gap.isGone(key, k) && !m.Parking.isParked(key):
			due[key] = suspendFate
		case brokerCaughtUp && state == pb.Fate_DELIVERED && age >= PushedGrace:
			due[key] = forgetFate
		}
	}
	return m.absenceChanges(due)
}

// graceOf returns how long an item must be missing before its fate changes. Noting that a suspended
// item is gone can be undone, so it waits only if the current handler has never listed the item: a
// new handler may still be checking whether the item is stable.
func (m *Machine) graceOf(k *knownItem) time.Duration {
	seenMs := max(k.listedMs, k.fate.GetIntendedAtMs())
	seenByHandler := !m.Source.connected.IsZero() && seenMs >= m.Source.connected.UnixMilli()
	if k.fate.GetState() == pb.Fate_SUSPENDED && seenByHandler {
		return 0
	}
	return AbsentGrace
}

// mayBeLeftOut reports whether a delivered item that is no longer listed may still be at its
// source. Either the location's current settings may exclude it, or an item that replaced it has
// yet to be compared with it. If its fate were forgotten, the item would be resent as soon as it
// was listed again.
func (s *listing) mayBeLeftOut(f *pb.Fate) bool {
	return isDone(f) && (s.replaced != nil || s.source.olderThanSettings(f))
}

// absenceChange returns the fate change for a missing item. why applies to suspensions and
// defaults to items.MissingReason.
func (t *fateTable) absenceChange(key string, what absence, why reasons.Reason) *pb.FateChange {
	change := &pb.FateChange{Location: t.cfg.Record, Key: key}
	k := t.byKey[key]
	switch what {
	case settleFate:
		change.Change = &pb.FateChange_Settled{Settled: &pb.Settled{}}
	case suspendFate:
		why = cmp.Or(why, items.MissingReason(k.fate))
		if why.Code == reasons.Gone && t.source.olderThanSettings(k.fate) {
			why = reasons.Reason{Code: reasons.LeftOut, Text: reasons.LeftOutText}
		}
		t.cfg.Log.Error("item suspended", "item", key, "reason", why.Text)
		s := items.Suspension(why)
		s.Name = k.fate.GetName()
		change.Change = &pb.FateChange_Suspend{Suspend: s}
	case noteGone, noteBack:
		why = k.fate.Suspension()
		why.Unlisted = what == noteGone
		change.Change = &pb.FateChange_Suspend{Suspend: t.resuspension(k.fate, why)}
	default:
		change.Change = &pb.FateChange_Forget{Forget: &pb.Forget{}}
	}
	return change
}

// resuspension returns a suspension that keeps what the fate shows to operators.
func (t *fateTable) resuspension(f *pb.Fate, why reasons.Reason) *pb.Suspend {
	s := items.Suspension(why)
	s.Name = f.GetName()
	s.Context = f.GetContext()
	s.Attempts = f.GetAttempts()
	return s
}

// absenceChanges returns the fate changes for missing items. It leaves out those that rest on an outdated
// fate, because the ledger would reject them together with their whole batch.
func (m *Machine) absenceChanges(due map[string]absence) (changes []*pb.FateChange) {
	for key, what := range due {
		if m.cfg.isShared() && m.Fates.isOutdated(key) {
			m.Refused(key)
		} else {
			changes = append(changes, m.Fates.absenceChange(key, what, reasons.Reason{}))
		}
	}
	return changes
}
