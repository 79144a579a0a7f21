package outcome

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// whyUnknownAt explains an unknown outcome at a port.
func (m *Message) whyUnknownAt(p *port) string {
	switch {
	case m.parts > 0 && !m.coversAllParts():
		return "the history does not account for every part, usually because a node stopped before it recorded them"
	case m.parts > 0:
		return "the outcome of at least one part is unknown"
	case m.end == unknown:
		return "an operator released the item after a restore, which lost the record of its delivery"
	case p.Outcome == unknown, p.tried:
		return strings.TrimSuffix("an attempt may have arrived, but the destination never confirmed it; "+cmp.Or(p.lastError, p.Detail), "; ")
	}
	return "no result was recorded, usually because a node stopped at that moment"
}

// WhyUnknown explains the outcome of a message with its history. It returns "" unless that is unknown.
func WhyUnknown(m *apitypes.Message) string {
	if m.Outcome != unknown {
		return ""
	}
	for i := range m.Ports {
		if p := &m.Ports[i]; p.Outcome == unknown {
			return "at port " + p.Port + ", " + p.Detail
		}
	}
	if slices.ContainsFunc(m.History, func(s apitypes.Step) bool { return s.Kind == apitypes.StepResponded }) {
		return "the history does not show what became of a response to the message"
	}
	return "the history ends before the message was finished, usually because a node stopped at that moment"
}
