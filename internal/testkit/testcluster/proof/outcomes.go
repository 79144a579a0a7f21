package proof

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func (c *checker) checkPort(m *apitypes.Message, p *apitypes.PortOutcome) {
	if p.Batch != "" {
		c.checkMember(m, p)
		return
	}
	switch p.Outcome {
	case "":
		if m.Outcome != "" && m.Outcome != apitypes.OutcomeUnknown {
			c.report(FalseOutcome, m, "is %s, but has no outcome at %s", m.Outcome, p.Port)
		}
	case apitypes.OutcomeDelivered:
		c.checkDelivered(m, p)
	case apitypes.OutcomeUnknown:
		if !c.mayBeInDoubt(p.Port) {
			c.report(FalseOutcome, m, "is unknown at %s without a crash or an outage", p.Port)
		}
	case apitypes.OutcomeReplaced:
		if !c.mayBeInDoubt(p.Port) {
			c.checkAbsent(m, p)
		}
	case apitypes.OutcomeDiscarded, apitypes.OutcomeFilteredOut:
		c.checkAbsent(m, p)
	case apitypes.OutcomePartlyDelivered: // of an item with parts, which have their own outcomes
	default:
		c.report(FalseOutcome, m, "has the undefined outcome %q at %s", p.Outcome, p.Port)
	}
}

// checkDelivered looks for the items themselves, because a crash can lose the receipt.
func (c *checker) checkDelivered(m *apitypes.Message, p *apitypes.PortOutcome) {
	items, destinations := c.ItemsOf(m), c.observed(p.Port, 0)
	mayHave := func(d *Destination) bool { return d.Overwrites || len(d.with(items)) > 0 }
	if items != nil && destinations != nil && !slices.ContainsFunc(destinations, mayHave) {
		c.report(FalseOutcome, m, "is delivered at %s, but %v did not arrive", p.Port, items)
	}
}

// checkAbsent accepts an arrival that has the receipt of another message, such as a sender's repeat.
func (c *checker) checkAbsent(m *apitypes.Message, p *apitypes.PortOutcome) {
	if len(p.Receipts) > 0 && p.Outcome != apitypes.OutcomeReplaced {
		c.report(FalseOutcome, m, "is %s at %s, but has a receipt", p.Outcome, p.Port)
		return
	}
	for _, d := range c.observed(p.Port, 0) {
		for _, a := range d.with(c.ItemsOf(m)) {
			if !c.proven[a] && !a.Untracked && !c.Restored && !c.mayHaveLostSuccessor(m) {
				c.report(FalseOutcome, m, "is %s at %s, but %v arrived", p.Outcome, p.Port, a.Items)
			}
		}
	}
}

// checkMember requires a message in a batch to share the outcome of the batch's message.
func (c *checker) checkMember(m *apitypes.Message, p *apitypes.PortOutcome) {
	i := slices.IndexFunc(c.list.Messages, func(batch apitypes.Message) bool { return batch.ID == p.BatchMessage })
	switch {
	case i >= 0:
		batch := &c.list.Messages[i]
		if batch.Batch != p.Batch || batch.Outcome != p.Outcome {
			c.report(FalseOutcome, m, "is %q in batch %s, but message %s is %q and delivers batch %q", p.Outcome, p.Batch, batch.ID, batch.Outcome, batch.Batch)
		}
	case !c.Busy && !c.list.Coverage.IsIncomplete():
		c.report(Unproven, m, "is %q in batch %s, but does not lead to the batch's message", p.Outcome, p.Batch)
	}
	if p.Outcome == apitypes.OutcomeDelivered && i < 0 {
		c.checkDelivered(m, p)
	}
}

func (c *checker) checkMessage(m *apitypes.Message) {
	var have, lack, unknown int
	for _, p := range m.Ports {
		switch {
		case p.Outcome == apitypes.OutcomeUnknown:
			unknown++
		case p.Outcome == apitypes.OutcomeDiscarded, p.Outcome == apitypes.OutcomeFilteredOut, p.Outcome == apitypes.OutcomeReplaced:
			lack++
		case c.TakesFailures(p.Port):
		case p.Outcome == apitypes.OutcomeDelivered:
			have++
		case p.Outcome == apitypes.OutcomePartlyDelivered:
			have, lack = have+1, lack+1
		}
	}
	consistent := true
	switch m.Outcome {
	case "":
		if m.State == apitypes.MessageNotSent {
			c.checkNotSent(m)
		} else if !c.Busy {
			c.report(FalseOutcome, m, "is %s and has no outcome, although no delivery is pending", m.State)
		}
		return
	case apitypes.OutcomeUnknown:
		if !c.Crashed && unknown == 0 && len(m.Ports) > 0 && !c.hasUnknownResult(m) {
			c.report(FalseOutcome, m, "is unknown without a crash")
		}
		return
	case apitypes.OutcomeDelivered:
		consistent = have > 0 && lack+unknown == 0
	case apitypes.OutcomePartlyDelivered:
		consistent = have > 0 && (lack+unknown > 0 || mayHaveDescendants(m))
	case apitypes.OutcomeDiscarded, apitypes.OutcomeFilteredOut, apitypes.OutcomeReplaced:
		consistent = have+unknown == 0
	}
	if !consistent && len(m.Ports) > 0 { // an item's parts have its ports
		c.report(FalseOutcome, m, "is %s, but its ports are %s", m.Outcome, describePorts(m))
	}
	if want := c.OutcomeOf(m); want != "" && want != m.Outcome && !c.hasSuccessor(m) {
		c.report(FalseOutcome, m, "is %s, want %s; its ports are %s", m.Outcome, want, describePorts(m))
	}
}

// checkNotSent requires that no file at a destination is named after an interrupted attempt.
func (c *checker) checkNotSent(m *apitypes.Message) {
	for name, d := range c.Destinations {
		if slices.ContainsFunc(d.arrivals, func(a *Arrival) bool { return strings.Contains(a.Name, m.ID) }) {
			c.report(FalseOutcome, m, "is not sent, but has arrived at %s", name)
		}
	}
}

// hasSuccessor reports whether a message was given up, and its content became another message.
func (c *checker) hasSuccessor(m *apitypes.Message) bool {
	// A request that times out after a lookup is partly delivered, because the lookup's result is discarded with it.
	afterLookup := m.Outcome == apitypes.OutcomePartlyDelivered && m.State == apitypes.MessageDiscarded && mayHaveDescendants(m)
	refused := (m.Outcome == apitypes.OutcomeDiscarded || afterLookup) && c.IsRequest(m)
	if !refused && m.Outcome != apitypes.OutcomeReplaced {
		return false
	}
	return c.mayHaveLostSuccessor(m) || slices.ContainsFunc(c.list.Messages, func(other apitypes.Message) bool {
		return other.ID != m.ID && other.Location == m.Location && slices.Equal(other.Parts, m.Parts)
	})
}

func (c *checker) mayHaveLostSuccessor(m *apitypes.Message) bool {
	return c.Crashed && c.list.Coverage.IsIncomplete() && (c.IsRequest(m) || m.Outcome == apitypes.OutcomeReplaced)
}

// hasUnknownResult reports whether a message has made a call, and another message, which may be its result, is
// unknown at a port.
func (c *checker) hasUnknownResult(m *apitypes.Message) bool {
	isUnknown := func(p apitypes.PortOutcome) bool { return p.Outcome == apitypes.OutcomeUnknown }
	return mayHaveDescendants(m) && slices.ContainsFunc(c.list.Messages, func(other apitypes.Message) bool {
		return other.Location == m.Location && slices.ContainsFunc(other.Ports, isUnknown)
	})
}

// mayHaveDescendants reports whether a part or a call's result can have failed without reaching a port. An
// item with parts has no receipts of its own.
func mayHaveDescendants(m *apitypes.Message) bool {
	var receipts []apitypes.DeliveryReceipt
	for _, p := range m.Ports {
		receipts = append(receipts, p.Receipts...)
	}
	return receipts == nil || slices.ContainsFunc(receipts, func(r apitypes.DeliveryReceipt) bool { return r.Response != nil })
}

func describePorts(m *apitypes.Message) (ports []string) {
	for _, p := range m.Ports {
		ports = append(ports, p.Port+":"+p.Outcome)
	}
	return ports
}
