package pipeline

import (
	"fmt"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Units of [Counts].
const (
	Records  = "records"
	Messages = "messages"
)

// Counts accounts for one step's work on a message and all of its parts.
type Counts struct {
	// Step is the step's number and name, such as "step 2 (split)".
	Step string `json:"step"`
	// Unit is Records, or Messages if the step does not count records.
	Unit string `json:"unit"`
	// In includes Skipped, but not the inputs on which the step failed.
	In      int64 `json:"in"`
	Out     int64 `json:"out"`
	Skipped int64 `json:"skipped"`
	// FailedParts is the number of parts that failed in this step.
	FailedParts int64 `json:"failed_parts,omitempty"`
}

// String returns the text that the history shows.
func (c Counts) String() string {
	text := fmt.Sprintf("%s: %s in %d, out %d, skipped %d", c.Step, c.Unit, c.In, c.Out, c.Skipped)
	if c.FailedParts > 0 {
		text += fmt.Sprintf(", failed parts %d", c.FailedParts)
	}
	return text
}

// add counts an input, given its final result and the number of its good parts.
func (c *Counts) add(r *adapterpb.StepResult, parts int) {
	var out, skipped int64
	switch r.GetKind() {
	case adapterpb.StepResult_PASSED:
		out = 1
	case adapterpb.StepResult_SPLIT:
		out = int64(parts)
	case adapterpb.StepResult_DROPPED:
		skipped = 1
	default:
		return
	}
	records := r.GetRecords()
	if records != nil && c.Unit != Records { // the inputs so far had no records
		c.Unit, c.In, c.Out, c.Skipped = Records, 0, 0, 0
	}
	if c.Unit == Records {
		c.In, c.Out, c.Skipped = c.In+records.GetRead(), c.Out+records.GetWritten(), c.Skipped+records.GetSkipped()
	} else {
		c.In, c.Out, c.Skipped = c.In+1, c.Out+out, c.Skipped+skipped
	}
}
