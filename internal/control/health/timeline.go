package health

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Timeline is the journey or history of a message, with durations for display.
type Timeline struct {
	Steps []TimedStep
	// Total is the time from the first step to the last. It is empty if there is only one.
	Total string
}

// TimedStep is a step of a timeline.
type TimedStep struct {
	apitypes.Step
	// After is the time since the previous step, such as "+12 ms". It is empty for the first step.
	After string
}

// afterwards lists the kinds of steps that happen to a finished message, and add nothing to its total.
var afterwards = []string{apitypes.StepResent, apitypes.StepResendStarted, apitypes.StepAcknowledged}

// TimelineOf returns a message's timeline.
func TimelineOf(m *apitypes.Message) Timeline {
	steps := m.Journey
	if len(steps) == 0 {
		steps = m.History
	}
	var t Timeline
	var total time.Duration
	for i, step := range steps {
		t.Steps = append(t.Steps, TimedStep{Step: step, After: sincePrevious(steps[:i], step.At)})
		if i > 0 && !slices.Contains(afterwards, step.Kind) {
			total = max(total, step.At.Sub(steps[0].At))
			t.Total = formatDuration(total)
		}
	}
	return t
}

// sincePrevious skips the steps that happened later, because the messages of a journey overlap in time.
func sincePrevious(listed []apitypes.Step, at time.Time) string {
	for _, previous := range slices.Backward(listed) {
		if !previous.At.After(at) {
			return "+" + formatDuration(at.Sub(previous.At))
		}
	}
	return ""
}

func formatDuration(d time.Duration) string { return humanize.Milliseconds(float64(d.Milliseconds())) }
