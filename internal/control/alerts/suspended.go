package alerts

import (
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// The ledger stores an alert's text, and chat services limit its length.
const (
	// MaxFailures is the number of suspended messages that an alert names.
	MaxFailures     = 3
	maxNameLength   = 100
	maxReasonLength = 240
)

const idSuspended = "suspended"

// Failure describes a suspended message. Its texts must already be masked.
type Failure struct {
	Name, Reason string
	At           time.Time
}

func (l *list) suspended(s *api.LocationStatus, command string) {
	a := alert{
		typ: typeMessagesSuspended, id: idSuspended, title: "location " + s.Name + " has " + humanize.Plural(s.Suspended, "suspended message"),
		cause:  "suspended messages are not retried",
		action: "check the reason for each, then resume or discard it", command: command,
	}
	if newest := l.facts.Suspended[s.Name]; len(newest) > 0 {
		a.lastFailure = &newest[0].At
		a.cause = describeFailures(newest)
		if s.Suspended > len(newest) {
			a.cause = "most recently " + a.cause
		}
	}
	l.add(subject{"location", s.Name}, a)
}

// attributeToSuspension returns the key of the location's alert about suspended messages, if a node
// holds nothing but their responses. The only copy of a message itself remains a critical alert.
func (l *list) attributeToSuspension(s *api.LocationStatus, node string) []string {
	if s.Suspended == 0 || l.facts.SuspendedCalls == nil || l.facts.SuspendedCalls(s.Name)[node] < s.KeptOn[node] {
		return nil
	}
	key := subject{"location", s.Name}.key(idSuspended)
	l.addEffect(key, "only node "+node+" has the stored responses for "+humanize.Plural(s.KeptOn[node], "message")+" and can resume them", nil)
	return []string{key}
}

// describeFailures lists names and reasons. Neighbors with the same reason share it.
func describeFailures(all []Failure) string {
	parts := make([]string, len(all))
	for i, f := range all {
		parts[i] = shorten(f.Name, maxNameLength)
		reason := withoutLongAdvice(f.Reason)
		shared := i+1 < len(all) && withoutLongAdvice(all[i+1].Reason) == reason
		if !shared && reason != "" {
			parts[i] += " (" + shorten(reason, maxReasonLength) + ")"
		}
	}
	return strings.Join(parts, ", ")
}

// withoutLongAdvice ends a long reason before the clause with its command, which would otherwise be cut in two.
func withoutLongAdvice(reason string) string {
	before, _, hasCommand := strings.Cut(reason, "`fairlead ")
	end := strings.LastIndex(before, "; ")
	if len(reason) <= maxReasonLength || !hasCommand || end < 0 {
		return reason
	}
	return reason[:end]
}

// shorten puts text on one line. It cuts the middle, because a wrapped error ends with its cause.
func shorten(text string, limit int) string {
	runes := []rune(strings.Join(strings.Fields(text), " "))
	if len(runes) <= limit {
		return string(runes)
	}
	return string(runes[:limit/2]) + "..." + string(runes[len(runes)-limit/2:])
}
