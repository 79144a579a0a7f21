// Package trailers decides whether a wrong count or control number in an X12, EDIFACT or HL7 trailer
// fails a message, and reports the ones that are accepted.
package trailers

import (
	"fmt"
	"log/slog"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/notice"
)

// Property describes the first wrong trailer that was accepted in a message.
const Property = "edi.wrong_trailer"

// Policy handles the wrong trailers of one input. A nil Policy rejects them.
type Policy struct {
	// Accept is the setting accept_wrong_trailers.
	Accept bool
	// First describes the first trailer that was accepted, or is "".
	First string
}

// Check returns an error for the described mismatch, unless the policy accepts it.
func (p *Policy) Check(mismatch string) error {
	if p == nil || !p.Accept {
		return fmt.Errorf("%s; ask the sender for a corrected copy, or set accept_wrong_trailers: true on a split or convert step", mismatch)
	}
	if p.First == "" {
		p.First = mismatch
	}
	return nil
}

// Notices reports the wrong trailers that one step has accepted. It is safe for concurrent use.
type Notices struct {
	Log *slog.Logger
	notice.Latest
}

// Add reports a message if its policy has accepted a wrong trailer.
func (n *Notices) Add(messageID string, p *Policy) {
	if p.First == "" {
		return
	}
	n.Log.Warn("accepted a wrong trailer", "message", messageID, "reason", p.First)
	n.Raise(fmt.Sprintf("message %s was accepted although %s; ask the sender whether it is complete", messageID, p.First))
}
