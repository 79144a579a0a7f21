package deployments

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// changedSteps describes what happens to the undelivered items of locations whose steps change.
func (e *redeployment) changedSteps(before *config.Deployment) (effects []string) {
	for _, name := range slices.Sorted(maps.Keys(e.records)) {
		left := e.undecided.Of(e.records[name])
		was, existed := before.ReceiveLocations[name]
		if !existed {
			was, existed = before.ReceiveLocations[e.to.ReceiveLocations[name].Was]
		}
		n := left.Intended + left.Suspended
		if !existed || n == 0 || runningID(was.Steps, before) == runningID(e.to.ReceiveLocations[name].Steps, e.to) {
			continue
		}
		effects = append(effects, fmt.Sprintf("location %s gets different steps while %s not delivered; the new steps apply, "+
			"except that a partly delivered item finishes with its earlier steps if the new ones would split it differently", name, itemsAre(n)))
	}
	return effects
}

// runningID identifies steps by the settings with which they run. Their stored ID also covers the
// settings that an earlier release added and this one ignores.
func runningID(steps []config.Step, d *config.Deployment) uint64 {
	running := make([]config.Step, len(steps))
	for i, s := range steps {
		running[i] = config.Step{Step: s.Step, With: s.With, When: s.When, Files: s.Files}
	}
	return stepconfig.ID(running, d.Files)
}
