package config

import (
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
)

// Step is one processing step of a receive location or send port.
type Step struct {
	Step    string         `json:"step" jsonschema:"required,minLength=1" jsonschema_description:"Name of the step, such as split. fairlead step list shows the installed steps."`
	With    map[string]any `json:"with,omitempty" jsonschema_description:"The step's settings, listed by fairlead step describe."`
	When    string         `json:"when,omitempty" jsonschema_description:"CEL condition, as in a route. Messages that do not match skip the step. Default: every message."`
	Files   []string       `json:"files,omitempty" jsonschema_description:"Files that the step needs, such as stylesheets and schemas, relative to the deployment file. They are stored with the deployment, so every node has the same version."`
	Timeout sdk.Duration   `json:"timeout,omitempty" jsonschema_description:"How long the step may work on one message before the message fails. Default: 10m."`
}

// Values of ReceiveLocation.OnBadPart. An empty value means FailItem.
const (
	FailItem = "fail_item"
	FailPart = "fail_part"
)

// addStepNeeds adds the adapters that provide steps to the needs of each host. A port's steps run
// in the hosts of the locations that send to it.
func (d *Deployment) addStepNeeds(needs map[string][]string) {
	if len(d.StepAdapters) == 0 {
		return
	}
	reach := d.Reach()
	for name, l := range d.ReceiveLocations {
		add := func(steps []Step) {
			for _, s := range steps {
				if adapter := d.StepAdapters[s.Step]; adapter != "" && !slices.Contains(needs[l.Host], adapter) {
					needs[l.Host] = append(needs[l.Host], adapter)
				}
			}
		}
		add(l.Steps)
		for _, port := range reach(name) {
			add(d.SendPorts[port].Steps)
		}
	}
}
