package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Reason explains a message's state. Every place that shows a message derives its color and words
// from it. The texts include a partner's errors, so the caller must escape them.
type Reason struct {
	// Level is the worst of the state and the causes.
	Level Level
	// State is the outcome, or the state while there is none.
	State string
	// Causes has the worst first. It is empty if there is nothing to explain.
	Causes []Cause
}

// Cause is a failure, a wait for one port, or a notice.
type Cause struct {
	Level Level
	// Summary is for lists: "Waiting for warehouse, down since 23:31 CET".
	Summary string
	// Detail is Summary with what else is known, such as the next attempt and the last error.
	Detail string
}

// ReasonOf returns a message's reason, with times in the zone of now.
func ReasonOf(m *apitypes.Message, now time.Time) Reason {
	state := OfMessage(m)
	r := Reason{Level: state.Level, State: state.Text}
	byPort := func(a, b apitypes.Wait) int { return cmp.Compare(a.Port, b.Port) }
	for _, w := range slices.SortedFunc(slices.Values(m.Waits), byPort) {
		r.Causes = append(r.Causes, describeWait(w, now))
	}
	if text := errtext.Readable(m.Reason); text != "" {
		r.Causes = append(r.Causes, Cause{state.Level, text, text})
	}
	if m.WhyUnknown != "" {
		detail := "the outcome is unknown: " + errtext.Readable(m.WhyUnknown) + "; check the destination before you resend the message"
		r.Causes = append(r.Causes, Cause{Warning, m.WhyUnknown, detail})
	}
	if m.Overtaken {
		r.Causes = append(r.Causes, describeOvertaken(m))
	}
	for _, n := range m.Notices {
		r.Causes = append(r.Causes, describeNotice(n, now))
	}
	slices.SortStableFunc(r.Causes, func(a, b Cause) int { return cmp.Compare(b.Level, a.Level) })
	if len(r.Causes) > 0 {
		r.Level = max(r.Level, r.Causes[0].Level)
	}
	return r
}

// Summary returns the causes on one line, without repeats.
func (r Reason) Summary() string {
	var parts []string
	for _, c := range r.Causes {
		if !slices.Contains(parts, c.Summary) {
			parts = append(parts, c.Summary)
		}
	}
	return strings.Join(parts, "; ")
}

func describeOvertaken(m *apitypes.Message) Cause {
	if m.Context["batch.id"] != "" {
		const summary = "a later batch went ahead without this batch's messages"
		return Cause{Warning, summary, summary + "; this batch does not resume automatically, and resuming it may overwrite newer data"}
	}
	const summary = "overtaken by a newer version"
	return Cause{Warning, summary, summary + "; this message does not resume automatically, and resuming or replacing it may overwrite that version"}
}

func describeNotice(n apitypes.Notice, now time.Time) Cause {
	where := "the source"
	if n.Port != "" {
		where = "port " + n.Port
	}
	detail := n.Kind + " at " + where + ", " + n.At.In(now.Location()).Format(time.DateTime)
	if n.Text != "" {
		detail += ": " + errtext.Readable(n.Text)
	}
	return Cause{Warning, n.Kind + " at " + cmp.Or(n.Port, where), detail}
}

func waitLevel(w apitypes.Wait) Level {
	if w.Cause == apitypes.WaitBusy || w.Cause == apitypes.WaitRate {
		return OK
	}
	return Warning
}

func describeWait(w apitypes.Wait, now time.Time) Cause {
	cause := w.Cause
	lastError := w.Reason
	switch w.Cause {
	case apitypes.WaitBusy:
		cause = "behind other messages"
	case apitypes.WaitRate:
		cause = "limited by its rate"
	case apitypes.WaitRetry:
		cause = "last attempt failed"
	case apitypes.WaitPaused:
		cause = cmp.Or(w.Reason, cause)
		lastError = ""
	}
	summary := "Waiting for " + w.Port + ", " + cause
	if w.Since != nil {
		summary += " since " + timeOfDay(*w.Since, now, "15:04 MST")
	}
	detail := summary + "."
	switch {
	case w.NextAttempt == nil:
	case w.NextAttempt.After(now):
		detail += " Next attempt at " + timeOfDay(*w.NextAttempt, now, "15:04:05 MST") + "."
	default:
		detail += " The next attempt is due now."
	}
	if lastError != "" {
		detail += " Last error: " + errtext.Readable(lastError)
	}
	return Cause{Level: waitLevel(w), Summary: summary, Detail: detail}
}

// timeOfDay formats t in the time zone of now, with its date unless that is today.
func timeOfDay(t, now time.Time, layout string) string {
	t = t.In(now.Location())
	if t.Format(time.DateOnly) != now.Format(time.DateOnly) {
		layout = time.DateOnly + " " + layout
	}
	return t.Format(layout)
}
