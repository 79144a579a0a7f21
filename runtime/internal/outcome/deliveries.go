package outcome

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// IsEndState reports whether a message in the state has an outcome.
func IsEndState(state string) bool {
	return slices.Contains([]string{apitypes.MessageSettled, apitypes.MessageDelivered, apitypes.MessageDiscarded, apitypes.MessageUnknown}, state)
}

// Deliveries returns a delivery for each receipt of a message. Once the message has ended, each port without
// one gets a delivery at the given time. A member of a batch is delivered with that, and the parts of a split
// message have their own deliveries, so it appears only where they fall short.
func Deliveries(m *apitypes.Message, last time.Time) (all []apitypes.Delivery) {
	batched := false
	for _, p := range m.Ports {
		switch {
		case p.Batch != "":
			batched = true
		case len(p.Receipts) > 0:
			p.Outcome = delivered // the ledger may not have it yet
			for i := range p.Receipts {
				all = append(all, apitypes.Delivery{At: p.Receipts[i].At, Message: m, Port: p, Receipt: &p.Receipts[i]})
			}
		case IsEndState(m.State) && (!m.Split || p.Outcome != delivered):
			all = append(all, apitypes.Delivery{At: last, Message: m, Port: p})
		}
	}
	fellShort := m.Split && !batched && len(all) == 0 && m.Outcome != delivered
	if m.Outcome != "" && (len(m.Ports) == 0 || fellShort) {
		all = append(all, apitypes.Delivery{At: last, Message: m, Port: apitypes.PortOutcome{Outcome: m.Outcome}})
	}
	return all
}
