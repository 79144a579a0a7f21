package apitypes

import "encoding/json"

// AdapterStep describes a processing step that a plugin provides.
type AdapterStep struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	// Schema is the JSON schema of the step's settings, exactly as the plugin provides it.
	Schema json.RawMessage `json:"schema" jsonschema:"type=object"`
	// Context lists the properties that the step sets. A name that ends in a dot is a prefix.
	Context []string `json:"context,omitempty"`
	// Splits is true if the step always splits messages, so that send ports cannot use it.
	Splits bool `json:"splits,omitempty"`
}

// AdapterSteps lists the steps of a plugin.
type AdapterSteps []AdapterStep

// List returns the steps. s may be nil.
func (s *AdapterSteps) List() []AdapterStep {
	if s == nil {
		return nil
	}
	return *s
}
