package outcome

import (
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// implied returns the decision of a step that has none recorded. Up to version 0.6.0, only a step's kind
// and text describe it. Those texts are stored, so they cannot change.
func (m *Message) implied(step *tracking.Entry) *tracking.Decision {
	d := &tracking.Decision{}
	switch step.Kind {
	case tracking.Routed:
		if m.kinds[tracking.Failed] { // a step of the location has failed
			d.FailedTo = []string{step.Port}
		}
		if role, port, ok := strings.Cut(step.Text, " of "); ok {
			d.Replaces = port
			switch role {
			case "backup":
				setPort(d, port, replaced)
			case "failed_to":
				setPort(d, port, discarded)
				d.FailedTo = []string{step.Port}
			default:
				d.Renamed = true
			}
		}
	case tracking.Dropped:
		if step.Port != "" { // a receipt follows if only a property was dropped
			setPort(d, step.Port, filtered)
		}
	case tracking.Failed, tracking.Asked:
		if step.Port != "" && !strings.HasPrefix(step.Text, "step ") {
			m.port(step.Port).tried = true
		}
	case tracking.Split:
		d.Parts = 1 // nothing accounts for them
	case apitypes.StepReplaced:
		d.End = replaced
	case tracking.Discarded:
		if step.Port != "" {
			setPort(d, step.Port, discarded)
			break
		}
		d.End = discarded
		for name, p := range m.ports {
			if p.Outcome == "" && !p.tried {
				setPort(d, name, discarded)
			}
		}
	case tracking.Settled:
		d.End = delivered
		if strings.HasPrefix(step.Text, "not sent:") || strings.HasPrefix(step.Text, "the item changed before") {
			d.End = replaced
		}
	}
	return d
}
