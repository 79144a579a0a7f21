package selfcheck

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/readiness"
)

// engineNeeds lists the groups whose steps need each engine or permission.
type engineNeeds map[xmlengine.Need]groups

func engineNeedsOf(d *config.Deployment) engineNeeds {
	all, stepsOf := engineNeeds{}, d.StepsRunBy()
	known := map[string][]xmlengine.Need{} // many locations may reach one port
	for name, l := range d.ReceiveLocations {
		for _, s := range stepsOf(name) {
			if plugin := d.StepAdapters[s.Step]; plugin != "" && plugin != builtin.StepsPlugin {
				continue
			}
			key := fmt.Sprint(s.Step, s.With, s.Files)
			if _, ok := known[key]; !ok {
				known[key] = stepconfig.Needs(s, d.Files)
			}
			for _, need := range known[key] {
				add(all, need, d.GroupOf(l.Host))
			}
		}
	}
	return all
}

func (n engineNeeds) check(commandDir string) (found []readiness.Obstacle) {
	for _, need := range slices.Sorted(maps.Keys(n)) {
		if missing := need.Check(commandDir); missing != nil {
			found = append(found, readiness.Obstacle{
				Groups: slices.Sorted(maps.Keys(n[need])), Problem: missing.Problem, Remedy: missing.Remedy + ", or leave the node out of possible_owners",
			})
		}
	}
	return found
}

// MissingEngine returns why this node could not run a group's steps at the latest check, or "".
func (c *Checker) MissingEngine(group string) string {
	if found := c.engines.Load(); found != nil {
		for _, o := range *found {
			if slices.Contains(o.Groups, group) {
				return o.Problem
			}
		}
	}
	return ""
}
