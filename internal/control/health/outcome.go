package health

import (
	"cmp"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

var inBatch = Health{Off, "in batch"}

// OfOutcome returns the health of one of apitypes.Outcomes. Only a delivery is OK.
func OfOutcome(outcome string) Health {
	switch outcome {
	case apitypes.OutcomeDelivered:
		return Health{OK, outcome}
	case apitypes.OutcomeDiscarded, apitypes.OutcomeFilteredOut, apitypes.OutcomeReplaced:
		return Health{Off, outcome}
	}
	return Health{Warning, outcome}
}

// OfMessage returns a message's outcome, or its state while it has none.
func OfMessage(m *apitypes.Message) Health {
	if m.Outcome != "" {
		return OfOutcome(m.Outcome)
	}
	leftSource := m.State == apitypes.MessageSettled || m.State == apitypes.MessageDelivered
	if leftSource && slices.ContainsFunc(m.Ports, func(p apitypes.PortOutcome) bool { return p.Batch != "" && p.Outcome == "" }) {
		return inBatch
	}
	state := OfState(m.State)
	state.Level = max(state.Level, Off) // no state proves a delivery
	return state
}

// AtPort is a message's health at one port.
type AtPort struct {
	apitypes.PortOutcome
	Health
}

// OfPorts returns a message's health at each of its ports, in name order.
func OfPorts(m *apitypes.Message) (all []AtPort) {
	ports := slices.Clone(m.Ports)
	for _, name := range slices.Concat(m.Pending, m.Delivered) { // an older node reports only these
		if !slices.ContainsFunc(ports, func(p apitypes.PortOutcome) bool { return p.Port == name }) {
			ports = append(ports, apitypes.PortOutcome{Port: name})
		}
	}
	slices.SortFunc(ports, func(a, b apitypes.PortOutcome) int { return cmp.Compare(a.Port, b.Port) })
	for _, p := range ports {
		h := OfMessage(m)
		switch {
		case p.Outcome != "":
			h = OfOutcome(p.Outcome)
		case p.Batch != "":
			h = inBatch
		case slices.Contains(m.Delivered, p.Port):
			h = Health{Off, "finished"} // its steps may have dropped the message
		case m.Outcome != "":
			h = OfOutcome(apitypes.OutcomeUnknown)
		}
		all = append(all, AtPort{p, h})
	}
	return all
}
