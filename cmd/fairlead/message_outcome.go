package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// hasEnded reports whether a message has an outcome, or will get that of its batch.
func hasEnded(m api.Message) bool {
	return m.Outcome != "" || isInBatch(&m)
}

func isInBatch(m *api.Message) bool {
	return len(m.Pending) == 0 && slices.ContainsFunc(m.Ports, func(p apitypes.PortOutcome) bool { return p.Batch != "" })
}

// outcomeCell returns a message's outcome, with those of its ports where they differ.
func outcomeCell(m *api.Message) cell {
	if !hasEnded(*m) {
		return cell{}
	}
	text := cmp.Or(m.Outcome, "in batch")
	if slices.ContainsFunc(m.Ports, func(p apitypes.PortOutcome) bool { return p.Status() != text }) {
		text += " (" + m.PortSummary() + ")"
	}
	return cell{text, outcomeStyle(m.Outcome)}
}

func outcomeStyle(outcome string) style {
	switch outcome {
	case apitypes.OutcomeDelivered:
		return good
	case apitypes.OutcomePartlyDelivered, apitypes.OutcomeDiscarded, apitypes.OutcomeUnknown:
		return warn
	}
	return bold
}

// renderReceipts shows the outcome and the receipts at each port.
func renderReceipts(p *page, m *api.Message) {
	for i := range m.Ports {
		port := &m.Ports[i]
		p.linef(plain, "")
		p.linef(outcomeStyle(port.Outcome), "PORT %s: %s", port.Port, port.Status())
		if port.Detail != "" {
			p.linef(plain, "%s", port.Detail)
		}
		if port.BatchMessage != "" {
			p.linef(dim, "Batch:    fairlead message show %s", port.BatchMessage)
		}
		for _, id := range port.PickedUpAs {
			p.linef(dim, "Next:     fairlead message show %s", id)
		}
		for j := range port.Receipts {
			p.facts(receiptFacts(&port.Receipts[j]))
		}
	}
}

func receiptFacts(r *apitypes.DeliveryReceipt) []fact {
	sent := localTime(&r.At) + " by " + r.Node
	if r.Deployment != 0 {
		sent += fmt.Sprintf(", deployment %d", r.Deployment)
	}
	all := []fact{{"sent", sent}, {"address", r.Address}, {"written as", r.Name}}
	if r.Evidence == apitypes.EvidenceBatched {
		all = []fact{{"added", sent}}
	}
	if len(r.Parts) > 0 {
		all = append(all, fact{"size", fmt.Sprintf("%d B", r.Body().Size)}, fact{"sha256", checksumsOf(r.Parts)})
	}
	all = append(all, fact{"answer", r.Answer}, fact{"evidence", evidenceTexts[r.Evidence]})
	if r.Repeat {
		all = append(all, fact{"repeat", "the destination may also have it from an earlier attempt"})
	}
	return slices.DeleteFunc(all, func(f fact) bool { return f.value == "" })
}

var evidenceTexts = map[string]string{
	apitypes.EvidenceProbed:   "probed: the send was interrupted, and a later check confirmed it",
	apitypes.EvidenceInferred: "inferred: a consumer had already taken the message, so only its marker was seen",
}

func checksumsOf(parts []apitypes.Checksum) string {
	sums := make([]string, len(parts))
	for i := range parts {
		sums[i] = parts[i].SHA256
	}
	return strings.Join(sums, " ")
}
