package config

import (
	"encoding/json"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
)

// warnOfHazards reports the harmful values that a version of the defaults has added to an endpoint.
func (c *deploymentCheck) warnOfHazards(at keyPath, hazards []defaults.Hazard, written, resolved *tree, version string) {
	for _, h := range hazards {
		added := resolved.child(h.Property)
		if added == nil || written.child(h.Property) != nil {
			continue
		}
		text, _ := json.Marshal(h.If) // it came from JSON
		if condition, err := compileSchema(text); err == nil && condition.compiled.Validate(resolved.plain()) == nil {
			c.warnf(at.with(h.Property), h.Remedy, "is %v with the defaults of %s: %s", added.value, version, h.Problem)
		}
	}
}
