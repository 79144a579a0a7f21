// Package outcome defines what became of a message, at each port and as a whole.
//
// The owner records each decision in the history when it makes it: a receipt, a filter, a redirect, and
// finally the message's end, which [OfFate] reads from the fate. [Of] only collects these records, and
// concludes nothing from a missing one. The decisions that are committed are also rows of the journal
// (rows.go), from which a [Proof] restores what the history has lost.
//
// Batches (batches.go) and the results of calls (results.go) make one message's outcome depend on another's.
// The caller fetches those messages, and this package has the rules.
package outcome

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

const (
	delivered = apitypes.OutcomeDelivered
	partly    = apitypes.OutcomePartlyDelivered
	discarded = apitypes.OutcomeDiscarded
	filtered  = apitypes.OutcomeFilteredOut
	replaced  = apitypes.OutcomeReplaced
	unknown   = apitypes.OutcomeUnknown
)

// CarriedOver is the detail of a delivery that another message's receipt proves. Histories store this text.
const CarriedOver = "an earlier location has already delivered the item there"

// Message is what the records say about one message.
type Message struct {
	// end is the message's tracking.Decision.End, or "" if none is recorded.
	end        string
	incomplete bool
	// routed means that the steps name all of the message's ports.
	routed bool
	ports  map[string]*port
	// The ports' outcomes cover the parts that were counted, and those that were left at the end.
	parts, counted, left int
	// kinds has the kinds of the steps that concern no port.
	kinds map[string]bool
	// finished is set if the end names the ports that were done with the message.
	finished map[string]bool
}

type port struct {
	apitypes.PortOutcome
	batches []string
	// replaces is the port whose place this one took.
	replaces          string
	failedTo, awaited bool
	// tried means that an attempt has failed, in a history that does not say whether it may have arrived.
	tried bool
	// lastError is the text of the latest failed attempt.
	lastError string
	// final means that the port itself has finished the message with this outcome.
	final bool
	// suspended means that the message was suspended after it was routed here.
	suspended bool
}

// Of collects the decisions in a message's steps, which are sorted by time. current is the decision that
// its fate in the ledger implies, or nil.
func Of(steps []tracking.Entry, current *tracking.Decision) *Message {
	m := &Message{ports: map[string]*port{}, kinds: map[string]bool{}}
	for i := range steps {
		m.addStep(&steps[i])
	}
	if current != nil {
		m.decide(current, "")
	}
	return m
}

func (m *Message) port(name string) *port {
	if m.ports[name] == nil {
		m.ports[name] = &port{PortOutcome: apitypes.PortOutcome{Port: name}}
	}
	return m.ports[name]
}

func (m *Message) addStep(step *tracking.Entry) {
	d := step.Decision
	if d == nil {
		d = m.implied(step)
	}
	if step.Port == "" {
		m.kinds[step.Kind] = true
	}
	detail := step.Text
	switch step.Kind {
	case tracking.Sent:
		m.port(step.Port).addReceipt(step)
	case tracking.Routed:
		m.routed = true
		if d.Renamed {
			m.rename(d.Replaces, step.Port)
		} else if m.port(step.Port).replaces = d.Replaces; d.Replaces != "" {
			detail = "the message went to port " + step.Port + " instead"
		}
	case tracking.Failed:
		if p := m.ports[step.Port]; p != nil {
			p.lastError = step.Text
		}
	case tracking.Suspended:
		for _, p := range m.ports {
			p.suspended = true
		}
	case tracking.Settled, tracking.Finished:
		detail = ""
	}
	m.decide(d, detail)
}

func (m *Message) rename(from, to string) {
	p := m.port(to)
	if was := m.ports[from]; was != nil && from != to {
		p.Receipts = append(was.Receipts, p.Receipts...)
		p.replaces = was.replaces
		p.failedTo = was.failedTo
		p.batches = was.batches
		delete(m.ports, from)
	}
}

func (m *Message) decide(d *tracking.Decision, detail string) {
	m.end = slices.MaxFunc([]string{m.end, d.End}, func(a, b string) int { return endRanks[a] - endRanks[b] })
	m.incomplete = m.incomplete || d.Incomplete
	m.parts = cmp.Or(d.Parts, m.parts)
	m.counted += d.Counted
	m.left = max(m.left, d.Left)
	for _, name := range d.Finished {
		if m.finished == nil {
			m.finished = map[string]bool{}
		}
		m.finished[name] = true
		if p := m.port(name); p.Outcome == replaced && !p.final { // the message has returned to it
			p.Outcome, p.Detail = "", ""
		}
	}
	for name, outcome := range d.Ports {
		p := m.port(name)
		if d.Parts > 0 {
			outcome = Combine(p.Outcome, outcome)
		}
		if p.Outcome != outcome && !p.final {
			p.Outcome, p.Detail = outcome, detail
		}
		p.final = p.final || d.End == "" && slices.Contains(d.Finished, name)
	}
	for name, batches := range d.Batches {
		m.port(name).batches = append(m.port(name).batches, batches...)
	}
	for _, name := range d.Withdrawn {
		delete(m.ports, name)
	}
	for _, name := range d.FailedTo {
		m.port(name).failedTo = true
	}
}

// endRanks orders the ends that one message can have. For example, a replaced message is also discarded.
var endRanks = map[string]int{unknown: 1, delivered: 2, filtered: 3, discarded: 4, replaced: 5}

// Combine returns a port's outcome for a message from its outcomes for two sets of parts. a may be "".
func Combine(a, b string) string {
	switch {
	case a == "", a == b:
		return b
	case a == partly, b == partly:
		return partly
	case a == unknown, b == unknown:
		return unknown
	case a == delivered, b == delivered:
		return partly
	}
	return discarded
}

// addReceipt adds the receipt of a sent step, unless it only confirms the previous one.
func (p *port) addReceipt(step *tracking.Entry) {
	var r apitypes.DeliveryReceipt
	if step.Receipt != nil {
		r = *step.Receipt
	}
	r.At = step.At.UTC()
	r.Node = step.Node
	if name, named := strings.CutPrefix(step.Text, tracking.WrittenPrefix); named {
		r.Name = name
	}
	if batch := batchconfig.Joined(r.Name); batch != "" {
		p.batches = []string{batch}
		r.Evidence = apitypes.EvidenceBatched
	}
	if n := len(p.Receipts); n > 0 && step.Confirms {
		if r.Body().SHA256 == "" || r.Body() == p.Receipts[n-1].Body() {
			return
		}
	}
	p.Receipts = append(p.Receipts, r)
}

// Await notes the ports for which the ledger has no confirmation yet. They have no outcome, even if the
// history is ahead.
func (m *Message) Await(ports []string) {
	for _, name := range ports {
		m.port(name).awaited = true
	}
}

// HasEnded reports whether the message's end is recorded, or every one of its ports is done with it.
func (m *Message) HasEnded() bool {
	if m.end != "" {
		return true
	}
	for _, p := range m.ports {
		if p.Outcome == "" && len(p.Receipts) == 0 {
			return false
		}
	}
	return (m.routed || m.counted > 0) && m.coversAllParts()
}

func (m *Message) coversAllParts() bool { return m.counted+m.left >= m.parts }

// Batches returns the batches to which one of the message's ports has added it, or its parts.
func (m *Message) Batches(port string) []string { return m.ports[port].batches }

// IsSplit reports whether the message's parts were sent in its place.
func (m *Message) IsSplit() bool { return m.parts > 0 }

// Ports returns the outcome at each port, in name order. A port without one is waiting for the message,
// unless the message has ended.
func (m *Message) Ports(ended bool) []apitypes.PortOutcome {
	var all []apitypes.PortOutcome
	for _, name := range slices.Sorted(maps.Keys(m.ports)) {
		p := m.ports[name]
		if m.isFormer(p) {
			continue
		}
		shown := p.PortOutcome
		shown.Outcome = m.outcomeAt(p, ended)
		if shown.Outcome != p.Outcome || len(p.Receipts) > 0 {
			shown.Detail = ""
		}
		switch {
		case shown.Outcome == unknown:
			shown.Detail = m.whyUnknownAt(p)
		case shown.Outcome != delivered, m.parts > 0, shown.Detail == CarriedOver:
		case p.failedTo:
			shown.Detail = "as a failed message"
		case len(p.Receipts) == 0:
			shown.Detail = "inferred from the ledger; the history has no receipt"
		}
		all = append(all, shown)
	}
	return all
}

// isFormer reports whether a port stopped being one of the message's own while the message was suspended.
// The ledger does that without a step: it follows a renamed port, and returns from a backup to its primary.
func (m *Message) isFormer(p *port) bool {
	undecided := p.Outcome == "" && len(p.Receipts) == 0
	return undecided && p.suspended && m.end == delivered && m.finished != nil && !m.finished[p.Port]
}

func (m *Message) outcomeAt(p *port, ended bool) string {
	switch {
	case p.awaited && !ended:
		return ""
	case len(p.Receipts) > 0:
		return delivered
	case m.parts > 0:
		return m.outcomeOfParts(p, ended)
	case p.Outcome == discarded && m.end == replaced:
		return replaced
	case p.Outcome != "", !ended:
		return p.Outcome
	}
	return unknown
}

func (m *Message) outcomeOfParts(p *port, ended bool) string {
	switch {
	case !ended:
		return ""
	case p.Outcome == partly:
		return partly
	case p.Outcome == "", !m.coversAllParts():
		return unknown
	case p.Outcome == delivered && m.left > 0: // the parts that were left may have been for it
		return partly
	}
	return p.Outcome
}

// Summary returns the outcome of a message that has ended, from those that Ports returned. It is "" if one
// of them is.
func (m *Message) Summary(ports []apitypes.PortOutcome) string {
	count := map[string]int{}
	lacks := m.incomplete
	for i := range ports {
		if outcome := ports[i].Outcome; m.ports[ports[i].Port].failedTo && outcome != "" {
			count[discarded]++ // it does not stand in for the port that failed
		} else {
			count[outcome]++
		}
	}
	if !m.coversAllParts() || !m.HasEnded() {
		count[unknown]++
	}
	lacks = lacks || count[discarded]+count[filtered]+count[replaced] > 0
	switch {
	case count[""] > 0:
		return ""
	case count[partly] > 0, count[delivered] > 0 && lacks:
		return partly
	case count[unknown] > 0:
		return unknown
	case count[delivered] > 0:
		return delivered
	case m.end != delivered && m.end != "":
		return m.end
	case count[discarded] > 0, m.incomplete:
		return discarded
	case count[replaced] > 0 && count[filtered] == 0:
		return replaced
	case count[filtered] > 0, m.parts > 0:
		return filtered
	case m.kinds[tracking.Replied]: // a response that only goes to the sender of a request
		return delivered
	case m.kinds[tracking.Dropped] && m.end == delivered && len(ports) == 0 && !m.kinds[tracking.Suspended]:
		// That sender has left, or an earlier version has recorded a filter.
		return filtered
	}
	return unknown
}
