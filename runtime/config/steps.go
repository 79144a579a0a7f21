package config

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/sdk"
)

// Step is one processing step of a receive location or send port.
type Step struct {
	Step    string         `json:"step" jsonschema:"required,minLength=1" jsonschema_description:"Name of the step, such as split. fairlead step list shows the installed steps."`
	With    map[string]any `json:"with,omitempty" jsonschema_description:"The step's settings, listed by fairlead step describe. Strings may contain references, as in endpoint."`
	When    string         `json:"when,omitempty" jsonschema_description:"CEL condition, as in a route. Messages that do not match skip the step. Default: every message."`
	Files   []string       `json:"files,omitempty" jsonschema_description:"Files that the step needs, such as stylesheets and schemas, relative to the deployment file. They are stored with the deployment, so every node has the same version."`
	Timeout sdk.Duration   `json:"timeout,omitempty" jsonschema_description:"How long the step may work on one message before the message fails. Default: 10m."`

	storedWith map[string]any // see [Step.StoredSettings]
}

// MaxSteps is the maximum number of steps of one location or port.
const MaxSteps = 32

// StepFacts describes a step that an adapter binary provides.
type StepFacts struct {
	Name string
	// Schema is the JSON Schema of the step's settings.
	Schema []byte
	// Context lists the properties that the step sets. A name that ends in a dot is a prefix.
	Context []string
	// Splits means that the step always splits messages.
	Splits bool
}

// providedStep is a step together with the adapter that provides it.
type providedStep struct {
	StepFacts
	adapter string
}

// stepProviders indexes the adapters' steps by name.
func stepProviders(adapters map[string]AdapterFacts) map[string][]providedStep {
	providers := map[string][]providedStep{}
	for _, adapter := range sortedKeys(adapters) {
		for _, s := range adapters[adapter].Steps {
			providers[s.Name] = append(providers[s.Name], providedStep{s, adapter})
		}
	}
	for name, all := range providers {
		if len(all) > 1 {
			providers[name] = slices.DeleteFunc(all, func(p providedStep) bool { return builtin.StepYields(p.adapter, name) })
		}
	}
	return providers
}

// SecretsInSteps returns the names of the secrets that the settings of steps refer to.
func SecretsInSteps(steps []Step) []string { return SecretsIn(settingsOf(steps)) }

// ReferencesInSteps is like [ReferencesIn] for the settings of steps.
func ReferencesInSteps(steps []Step) []string { return ReferencesIn(settingsOf(steps)) }

func settingsOf(steps []Step) (all []any) {
	for _, s := range steps {
		all = append(all, s.With)
	}
	return all
}

// StepsRunBy returns a function that lists the steps that a location's node runs: the location's
// own, and those of the ports that it can send to.
func (d *Deployment) StepsRunBy() func(location string) []Step {
	reach := d.Reach()
	ofPort := map[string][]Step{}
	for name, port := range d.SendPorts {
		ofPort[name] = port.AllSteps()
	}
	return func(location string) []Step {
		steps := slices.Clone(d.ReceiveLocations[location].Steps)
		for _, port := range reach(location) {
			steps = append(steps, ofPort[port]...)
		}
		return steps
	}
}

// Values of ReceiveLocation.OnBadPart. An empty value means FailItem.
const (
	FailItem = "fail_item"
	FailPart = "fail_part"
)

// addStepNeeds adds the adapters that provide steps to the needs of each host.
func (d *Deployment) addStepNeeds(needs map[string][]string) {
	if len(d.StepAdapters) == 0 {
		return
	}
	stepsOf := d.StepsRunBy()
	for name, l := range d.ReceiveLocations {
		for _, s := range stepsOf(name) {
			if adapter := d.StepAdapters[s.Step]; adapter != "" {
				needs[l.Host] = append(needs[l.Host], adapter)
			}
		}
	}
}
