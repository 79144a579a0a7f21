package alerts

import (
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
)

// isAcknowledged reports whether an acknowledgment covers the event of the alert with the given key.
func (l *list) isAcknowledged(key string, eventAt time.Time) bool {
	return !eventAt.IsZero() && !eventAt.After(l.facts.Acknowledged[key])
}

// openWarnings removes the acknowledged and the expired events from an alert's warnings. It also
// returns the time of the latest remaining event, if any.
func (l *list) openWarnings(key, warnings string) (text string, latest time.Time) {
	var open []string
	for warning := range strings.SplitSeq(warnings, pastevent.Separator) {
		at, _ := pastevent.Parse(warning)
		if l.isAcknowledged(key, at) || !at.IsZero() && time.Since(at) >= pastevent.Lifetime {
			continue
		}
		if at.After(latest) {
			latest = at
		}
		open = append(open, warning)
	}
	return strings.Join(open, pastevent.Separator), latest
}

// withAcknowledgment adds the command that ends an alert about a past event to the alert's action.
func withAcknowledgment(of subject, action string) string {
	command := "fairlead " + of.kind + " acknowledge"
	if of.kind != "cluster" {
		command += " " + of.name
	}
	advice, _ := strings.CutSuffix(action, "; for details")
	return advice + "; then acknowledge it with `" + command + "`" + action[len(advice):]
}
