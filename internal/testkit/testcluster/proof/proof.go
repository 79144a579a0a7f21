// Package proof compares the receipts and outcomes in a cluster's history with what really arrived.
//
// A suite describes the [Truth] from its own consumers and model, and [Verify] asks every node. The
// package shares no code with the product's rules for outcomes. After a crash, a search may lack
// messages if it says so, but the export of deliveries may not. Nothing may ever be wrong.
package proof

import (
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// The kinds of findings.
const (
	// FalseReceipt is a receipt for bytes that did not arrive, or not under its name.
	FalseReceipt = "receipt"
	// FalseOutcome is an outcome that contradicts the destinations, the receipts or another view.
	FalseOutcome = "outcome"
	// Unproven is an arrival or an item that the history lacks, although it claims to be complete.
	Unproven = "unproven"
)

// Finding is a failed check.
type Finding struct{ Kind, Detail string }

// Truth is what a suite knows without the history. An item is the suite's name for one input.
type Truth struct {
	// Destinations has the destinations that consumers read, by name.
	Destinations map[string]*Destination
	// DestinationsOf returns where a port delivers under a deployment, or under any if that is 0. A name
	// that is not in Destinations cannot be checked.
	DestinationsOf func(port string, deployment uint64) []string
	// TakesFailures reports whether a port is a failed_to port.
	TakesFailures func(port string) bool
	// ItemsOf returns the items in a message, or nil if the suite cannot tell.
	ItemsOf func(*apitypes.Message) []string
	// OutcomeOf returns the outcome that a message must have, or "" if the suite cannot tell.
	OutcomeOf func(*apitypes.Message) string
	// IsRequest reports whether a message has a sender, who repeats it after a refusal.
	IsRequest func(*apitypes.Message) bool
	// Finished lists the items that the history must contain.
	Finished []string
	// Crashed means that a process was killed or lost its lease, or that the cluster was restored.
	Crashed bool
	// Restored means that the ledger has forgotten deliveries, so an operator may have discarded
	// a message that had arrived.
	Restored bool
	// Untracked means that a location has track: none.
	Untracked bool
	// Busy means that messages are still on their way.
	Busy bool
	// ObservedAt is when Destinations were read, if messages may have arrived since.
	ObservedAt time.Time
}

// Check returns everything that is wrong with a list of all messages, including their history.
func (t *Truth) Check(list *apitypes.MessageList) []Finding {
	c := &checker{Truth: t, list: list, proven: map[*Arrival]bool{}, names: map[string]int{}}
	c.countNames()
	c.eachPort(c.checkReceipts)
	c.eachPort(c.checkPort) // needs to know which arrivals have receipts
	for i := range list.Messages {
		c.checkMessage(&list.Messages[i])
	}
	c.checkCoverage()
	return c.found
}

type checker struct {
	*Truth
	list *apitypes.MessageList
	// proven has the arrivals that a receipt accounts for, and names counts the receipts of each name.
	proven map[*Arrival]bool
	names  map[string]int
	found  []Finding
}

func (c *checker) report(kind string, m *apitypes.Message, format string, args ...any) {
	detail := fmt.Sprintf(format, args...)
	if m != nil {
		detail = fmt.Sprintf("message %s (%s of %s) %s", m.ID, m.Name, m.Location, detail)
	}
	c.found = append(c.found, Finding{kind, detail})
}

func (c *checker) countNames() {
	c.eachPort(func(_ *apitypes.Message, p *apitypes.PortOutcome) {
		for _, r := range p.Receipts {
			c.names[r.Name]++
		}
	})
}

func (c *checker) eachPort(do func(*apitypes.Message, *apitypes.PortOutcome)) {
	for i := range c.list.Messages {
		m := &c.list.Messages[i]
		for j := range m.Ports {
			do(m, &m.Ports[j])
		}
	}
}

// observed returns a port's destinations, or nil unless consumers read all of them.
func (c *checker) observed(port string, deployment uint64) (all []*Destination) {
	for _, name := range c.DestinationsOf(port, deployment) {
		if c.Destinations[name] == nil {
			return nil
		}
		all = append(all, c.Destinations[name])
	}
	return all
}

// mayBeInDoubt reports whether anything can have cut off a send of a port.
func (c *checker) mayBeInDoubt(port string) bool {
	return c.Crashed || slices.ContainsFunc(c.DestinationsOf(port, 0), func(name string) bool {
		return c.Destinations[name] != nil && c.Destinations[name].Interrupted
	})
}

// checkCoverage requires a history that claims to be complete to account for everything.
func (c *checker) checkCoverage() {
	switch coverage := c.list.Coverage; {
	case coverage == nil || c.list.Truncated:
		c.report(Unproven, nil, "the list is truncated, or reports no coverage")
		return
	case !coverage.Complete && c.Crashed:
		return
	case !coverage.Complete && !c.Untracked:
		c.report(Unproven, nil, "the history is incomplete without a crash: %s", coverage.Summary())
	}
	c.checkArrivalsHaveReceipts()
	listed := map[string]bool{}
	for i := range c.list.Messages {
		for _, item := range c.ItemsOf(&c.list.Messages[i]) {
			listed[item] = true
		}
	}
	for _, item := range c.Finished {
		if !listed[item] {
			c.report(Unproven, nil, "the history has no message for %s", item)
		}
	}
}
