package tracking

import (
	"encoding/json"
	"maps"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Facts is what a step proves about a message. Steps from version 0.6.0 or earlier have none.
type Facts struct {
	// Parts describes the content of a received step.
	Parts []apitypes.Checksum `json:"parts,omitempty"`
	// VersionOf belongs to a received step, and identifies the file, row or key that the message is a version of.
	VersionOf string `json:"of,omitempty"`
	// Receipt belongs to a sent step, which has its time, node and name.
	Receipt *apitypes.DeliveryReceipt `json:"receipt,omitempty"`
	// Confirms means that the receipt may be for an earlier attempt, and adds no copy to it.
	Confirms bool `json:"confirms,omitempty"`
	// Decision is set if the step decides an outcome.
	Decision *Decision `json:"decision,omitempty"`
	// Counts belongs to a counted step.
	Counts *apitypes.StepCounts `json:"counts,omitempty"`
	// Copy is the ID of the message that a resend creates.
	Copy string `json:"copy,omitempty"`
	// Actor is the user who has resent or corrected the message.
	Actor string `json:"actor,omitempty"`
}

// Decision is what a step has decided about a message. Its values are [apitypes.Outcomes].
type Decision struct {
	// End is set if the step ends the message. Delivered means only that no port needs it anymore.
	End string `json:"end,omitempty"`
	// Ports has the outcomes at the ports that the step knows about.
	Ports map[string]string `json:"ports,omitempty"`
	// Finished lists the ports that are done with the message. A step may have dropped it there.
	Finished []string `json:"finished,omitempty"`
	// FailedTo lists the ports that get the message because it has failed elsewhere.
	FailedTo []string `json:"failed_to,omitempty"`
	// Replaces is the port whose place the step's port takes. Renamed means that they are the same port.
	Replaces string `json:"replaces,omitempty"`
	Renamed  bool   `json:"renamed,omitempty"`
	// Withdrawn lists the ports that the message was routed to in advance, before its routes changed.
	Withdrawn []string `json:"withdrawn,omitempty"`
	// Result is the ID of the message that the response of the step's port has become.
	Result string `json:"result,omitempty"`
	// Incomplete means that a part or a result of the message has not reached its ports, and never will.
	Incomplete bool `json:"incomplete,omitempty"`
	// Parts is the number of parts of a split message. Ports then accounts for the Counted parts that
	// were just finished, or for those that are Left at its end, and other steps for the rest.
	Parts   int `json:"parts,omitempty"`
	Counted int `json:"counted,omitempty"`
	Left    int `json:"left,omitempty"`
	// Untried is the number of parts that have not been started yet.
	Untried int `json:"untried,omitempty"`
	// Batches has the batches that the counted parts were added to, by port.
	Batches map[string][]string `json:"batches,omitempty"`
}

const (
	// factsKey is the property in which a frame stores the facts, as JSON. Earlier versions replicate
	// these frames, and would take a new field for damage.
	factsKey = "(facts)"
	// maxFacts is the part of maxContext that the facts may use.
	maxFacts = 7 << 10
	// MaxChecksums is the maximum number of a message's parts that a step describes.
	MaxChecksums = 32
)

func (f *Facts) isEmpty() bool {
	return f.Parts == nil && f.Receipt == nil && f.Decision == nil && f.Counts == nil && f.Copy+f.VersionOf+f.Actor == ""
}

// encode returns nil if there are no facts. If they are too large, it omits the variable-length fields.
func (f *Facts) encode() []byte {
	if f.isEmpty() {
		return nil
	}
	data, _ := json.Marshal(*f) // its types cannot fail
	if len(data) <= maxFacts {
		return data
	}
	brief := Facts{VersionOf: f.VersionOf}
	if r := f.Receipt; r != nil {
		brief.Receipt = &apitypes.DeliveryReceipt{Deployment: r.Deployment, Parts: []apitypes.Checksum{r.Body()}, Evidence: r.Evidence, Repeat: r.Repeat}
		brief.Confirms = f.Confirms
	}
	if d := f.Decision; d != nil {
		brief.Decision = &Decision{End: d.End, Incomplete: d.Incomplete, Parts: d.Parts, Untried: d.Untried}
	}
	if data, _ = json.Marshal(brief); len(data) > maxFacts {
		return nil
	}
	return data
}

// withoutFacts returns a record's properties without the facts, which an earlier version takes for one.
func withoutFacts(properties map[string]string) map[string]string {
	if _, has := properties[factsKey]; !has {
		return properties
	}
	if len(properties) == 1 {
		return nil
	}
	properties = maps.Clone(properties)
	delete(properties, factsKey)
	return properties
}
