package transform

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

var _ sdk.StepWarner = (*step)(nil)

// Warnings implements [sdk.StepWarner]. Programs have notes only in tests and the workbench.
func (s *step) Warnings(now time.Time) []string { return s.note.Warnings(now) }

func (j job) subject() string {
	if j.Filename == "" {
		return "message " + j.Context["fairlead.id"]
	}
	return fmt.Sprintf("%.100q", j.Filename)
}
