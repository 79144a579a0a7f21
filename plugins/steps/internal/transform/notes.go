package transform

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/jq"
	"github.com/fairlead-io/fairlead/sdk"
)

var _ sdk.StepWarner = (*step)(nil)

// Warnings implements [sdk.StepWarner]. Programs have notes only in tests and the workbench.
func (s *step) Warnings(now time.Time) (all []string) {
	for topic := range s.notes {
		all = append(all, s.notes[topic].Warnings(now)...)
	}
	return all
}

func (s *step) report(j job, notes jq.Notes) {
	for topic, text := range notes {
		if text != "" {
			s.notes[topic].Raise(fmt.Sprintf("in %s: %s", j.subject(), text))
		}
	}
}

func (j job) subject() string {
	if j.Filename == "" {
		return "message " + j.Context["fairlead.id"]
	}
	return fmt.Sprintf("%.100q", j.Filename)
}
