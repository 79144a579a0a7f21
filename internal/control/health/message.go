package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Wait is the wording of an apitypes.Wait, shared by the CLI and the web console.
type Wait struct {
	Level Level
	// Summary names the port and the cause: "Waiting for warehouse, down since 23:31 UTC".
	Summary string
	// Detail is Summary followed by the next attempt and the last error, if they are known. The
	// error is a partner's text, so the caller must escape it.
	Detail string
}

// OfMessage returns a message's health: its state, at the level of its worst wait.
func OfMessage(m *apitypes.Message) Health {
	h := OfState(m.State)
	for _, w := range m.Waits {
		h.Level = max(h.Level, waitLevel(w))
	}
	return h
}

// Waits describes a message's waits, worst first. Times are in the time zone of now.
func Waits(m *apitypes.Message, now time.Time) []Wait {
	waits := make([]Wait, len(m.Waits))
	for i, w := range m.Waits {
		waits[i] = describeWait(w, now)
	}
	slices.SortFunc(waits, func(a, b Wait) int {
		return cmp.Or(cmp.Compare(b.Level, a.Level), cmp.Compare(a.Summary, b.Summary))
	})
	return waits
}

func waitLevel(w apitypes.Wait) Level {
	if w.Cause == apitypes.WaitBusy || w.Cause == apitypes.WaitRate {
		return OK
	}
	return Warning
}

func describeWait(w apitypes.Wait, now time.Time) Wait {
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
		detail += " Last error: " + lastError
	}
	return Wait{Level: waitLevel(w), Summary: summary, Detail: detail}
}

// timeOfDay formats t in the time zone of now, with its date unless that is today.
func timeOfDay(t, now time.Time, layout string) string {
	t = t.In(now.Location())
	if t.Format(time.DateOnly) != now.Format(time.DateOnly) {
		layout = time.DateOnly + " " + layout
	}
	return t.Format(layout)
}
