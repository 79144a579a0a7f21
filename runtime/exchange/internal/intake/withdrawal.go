package intake

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// isWithdrawable reports whether only its ports can tell if a missing item was published.
func (c *Config) isWithdrawable(f *pb.Fate) bool {
	return f.GetState() == pb.Fate_INTENDED && c.portsCanTell(f)
}

// portsCanTell reports whether an abort would show if a message has arrived. After a restore, an abort
// does not prove that a message was never sent.
func (c *Config) portsCanTell(f *pb.Fate) bool {
	if c.isShared() || f.GetGap() != pb.FateDetails_NONE {
		return false
	}
	return slices.ContainsFunc(f.GetPending(), func(port string) bool { return f.ProgressAt(port).GetReceipt() != "" })
}

// isHeldBack reports whether a version is suspended only so that the node with its content cannot send it
// after a newer one. That suspension does not wait for a slow port, so the version may have arrived.
func isHeldBack(f *pb.Fate) bool {
	if f.GetState() != pb.Fate_SUSPENDED || f.GetKeptOn() == "" {
		return false
	}
	return items.IsOvertaken(f) && f.Suspension().Code == reasons.Stranded
}

// isNeedlesslyHeldBack reports whether every port has a version that is held back.
func isNeedlesslyHeldBack(f *pb.Fate) bool {
	reachedAllPorts := len(f.GetPending()) == 0 && len(f.GetDelivered()) > 0
	return reachedAllPorts && isHeldBack(f) && !f.GetParts().IsSplit()
}

// Withdrawn returns the fates of the items that were staged and have left their source. None of them
// is picked up, marked or resumed until CleanedUp, which must follow.
func (m *Machine) Withdrawn() map[string]*pb.Fate {
	fates := map[string]*pb.Fate{}
	m.Expiries.forgetting = map[string]bool{}
	for key, k := range m.Fates.byKey {
		if m.isDueForWithdrawal(key, k) && !m.flights.has(key) && !m.overtaken.marking[key] {
			fates[key] = k.fate
			m.Expiries.forgetting[key] = true
		}
	}
	return fates
}

func (m *Machine) isDueForWithdrawal(key string, k *knownItem) bool {
	if isHeldBack(k.fate) {
		recent := m.cfg.Now().Sub(k.since) < AbsentGrace
		return recent && m.cfg.portsCanTell(k.fate) || isNeedlesslyHeldBack(k.fate)
	}
	gone := k.absent >= confirmingListings || k.overtaken && m.overtaken.isStranded(key)
	if !gone || !m.cfg.isWithdrawable(k.fate) {
		return false
	}
	k.withdrawing = true
	return !m.cfg.Store.Has(key)
}

// NeedlesslyHeldBack returns the fate of a suspended version if its withdrawal has found it at every
// port, and nil otherwise. Resuming it sends nothing.
func (m *Machine) NeedlesslyHeldBack(key string) *pb.Fate {
	if f := m.Fates.Of(key); isNeedlesslyHeldBack(f) {
		return f
	}
	return nil
}
