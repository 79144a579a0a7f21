package apitypes

import (
	"cmp"
	"strings"
	"time"
)

// Outcomes of a message, and of a message at one port.
const (
	// OutcomeDelivered means that every port has the message.
	OutcomeDelivered = "delivered"
	// OutcomePartlyDelivered means that some ports, parts or results were delivered, and others never will be.
	OutcomePartlyDelivered = "partly delivered"
	// OutcomeDiscarded means that the message was given up: by an operator, by a refusal to its sender, or
	// for a failed_to port.
	OutcomeDiscarded = "discarded"
	// OutcomeFilteredOut means that a step dropped the message.
	OutcomeFilteredOut = "filtered out"
	// OutcomeReplaced means that a correction or a newer version took the message's place, or that another
	// port took this port's place.
	OutcomeReplaced = "replaced"
	// OutcomeUnknown means that nothing proves whether the message arrived.
	OutcomeUnknown = "unknown"
)

// Outcomes lists the outcomes.
var Outcomes = []string{
	OutcomeDelivered, OutcomePartlyDelivered, OutcomeDiscarded, OutcomeFilteredOut, OutcomeReplaced, OutcomeUnknown,
}

// PortOutcome is what became of a message at one send port.
type PortOutcome struct {
	Port string `json:"port"`
	// RenamedTo is the port's current name, if it has changed. Filters accept both.
	RenamedTo string `json:"renamed_to,omitempty"`
	// Outcome is one of Outcomes. It is omitted while the message waits for the port, or for its batch.
	Outcome string `json:"outcome,omitempty"`
	// Detail explains the outcome, for display.
	Detail string `json:"detail,omitempty"`
	// Batch is the ID of the batch to which the port added the message, or one of its parts. The outcome is then
	// that of the batch.
	Batch string `json:"batch,omitempty"`
	// BatchMessage is the ID of the message that delivers the batch, once it has closed.
	BatchMessage string `json:"batch_message,omitempty"`
	// PickedUpAs has the IDs of the messages that locations picked up from the port's embedded queue. It is
	// set only with the message's Journey.
	PickedUpAs []string `json:"picked_up_as,omitempty"`
	// Receipts has one entry for each time that the port was sent the message, oldest first.
	Receipts []DeliveryReceipt `json:"receipts,omitempty"`
}

// HasName reports whether the port has or had a name.
func (p *PortOutcome) HasName(name string) bool {
	return name != "" && (p.Port == name || p.RenamedTo == name)
}

// Status returns the outcome, or what the message is waiting for at this port.
func (p *PortOutcome) Status() string {
	if p.Outcome == "" && p.Batch != "" {
		return "in batch"
	}
	return cmp.Or(p.Outcome, "pending")
}

// PortSummary returns the status at each port, such as "crm: discarded, erp: delivered".
func (m *Message) PortSummary() string {
	all := make([]string, len(m.Ports))
	for i := range m.Ports {
		all[i] = m.Ports[i].Port + ": " + m.Ports[i].Status()
	}
	return strings.Join(all, ", ")
}

// OutcomeAt returns the message's outcome at a port, or its own if port is "".
func (m *Message) OutcomeAt(port string) string {
	if port == "" {
		return m.Outcome
	}
	for i := range m.Ports {
		if m.Ports[i].HasName(port) {
			return m.Ports[i].Outcome
		}
	}
	return ""
}

// Values of DeliveryReceipt.Evidence.
const (
	// EvidenceAnswered means that the destination confirmed the send.
	EvidenceAnswered = "answered"
	// EvidenceProbed means that a send was interrupted, and a later check found or completed it.
	EvidenceProbed = "probed"
	// EvidenceInferred means that the message was not seen at the destination, but a marker shows that a
	// consumer has taken it.
	EvidenceInferred = "inferred"
	// EvidenceBatched means that the message was only added to a batch, which has a receipt of its own.
	EvidenceBatched = "batched"
)

// DeliveryReceipt records one delivery to a send port. An old receipt may have only the
// time, node and name.
type DeliveryReceipt struct {
	// At is when the delivery was confirmed, and Node is the node that made it.
	At   time.Time `json:"at,omitzero"`
	Node string    `json:"node,omitempty"`
	// Deployment is the version of the deployment that configured the port.
	Deployment uint64 `json:"deployment,omitempty"`
	// Address is the server, URL, queue or recipient that got the message, if the adapter reports it.
	Address string `json:"address,omitempty"`
	// Name is the final name at the destination, such as a file's path.
	Name string `json:"name,omitempty"`
	// Answer is what the destination answered, such as a status, a queue ID or a stream sequence.
	Answer string `json:"answer,omitempty"`
	// Parts describes the bytes that the adapter was given, after all steps: first the body, and then up to
	// 31 attachments.
	Parts []Checksum `json:"parts,omitempty"`
	// Response describes the body of the response to a call.
	Response *Checksum `json:"response,omitempty"`
	// Evidence is answered, probed, inferred or batched.
	Evidence string `json:"evidence,omitempty"`
	// Repeat means that the destination may also have the message from an earlier attempt.
	Repeat bool `json:"repeat,omitempty"`
}

// Checksum identifies content.
type Checksum struct {
	// Size is in bytes.
	Size int64 `json:"size"`
	// SHA256 is in hexadecimal. It is omitted if the adapter that read the content did not compute it.
	SHA256 string `json:"sha256,omitempty"`
}

// Body returns the checksum of the message's body, or the zero value if none was recorded.
func (r *DeliveryReceipt) Body() Checksum {
	if len(r.Parts) == 0 {
		return Checksum{}
	}
	return r.Parts[0]
}
