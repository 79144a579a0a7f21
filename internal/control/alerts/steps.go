package alerts

import (
	"fmt"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func hasFailed(s *api.StepsStatus) bool { return s != nil && s.Error != "" }

// steps adds the alerts about the steps of a location or port. s may be nil.
func (l *list) steps(of subject, s *api.StepsStatus) {
	if s == nil {
		return
	}
	name, show := of.kind+" "+of.name, "fairlead "+of.kind+" show "+of.name
	if hasFailed(s) {
		l.add(of, alert{
			typ: typeStepFailing, id: idStepsOutage, since: s.Since, title: name + " cannot run its steps on " + s.Node, cause: s.Error,
			action: "messages wait, and the node retries automatically; fix the step's settings, secret, plugin or server; for details", command: show,
		})
	}
	// A warning's text may count down, so it cannot identify the alert.
	count := map[string]int{}
	for _, w := range s.WarningDetails {
		count[w.Step]++
		eventAt, _ := pastevent.Parse(w.Text)
		l.add(of, alert{
			typ: typeStepWarning, id: fmt.Sprint(w.Step, " warning ", count[w.Step]), title: w.Step + " of " + name + " has a warning", cause: w.Text, eventAt: eventAt,
			action: "follow the warning, which may require new settings or a new secret; for details", command: show,
		})
	}
}
