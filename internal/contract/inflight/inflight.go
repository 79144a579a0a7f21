// Package inflight lets an adapter raise the default of max_in_flight.
package inflight

import "github.com/invopop/jsonschema"

// Keyword holds a [Rule] at the root of an endpoint's schema.
const Keyword = "x-fairlead-in-flight-rule"

// Rule says how many messages an endpoint can have in flight without more connections. A port
// must be able to find out after a crash which of them have arrived.
type Rule struct {
	// If is a JSON Schema that the endpoint's properties must match.
	If map[string]any `json:"if,omitempty"`
	// Messages is the default of a location, or the most that a port allows its locations.
	Messages int `json:"messages"`
	// Widens must be set for a location that is not polled. Its source has to support the protocol's
	// Widen message, which is the runtime's only way to fit the offers to a slow port.
	Widens bool `json:"widens,omitempty"`
	// Sends is a port's own default. Leave it out if further sends would wait for a connection: they
	// then wait in the runtime, where they cannot time out.
	Sends int `json:"sends,omitempty"`
	// SendsWith limits Sends to the ports at which this boolean property is true.
	SendsWith string `json:"sends_with,omitempty"`
}

// Declare adds the rule to an endpoint's schema.
func (r Rule) Declare(s *jsonschema.Schema) {
	if s.Extras == nil {
		s.Extras = map[string]any{}
	}
	s.Extras[Keyword] = r
}

// Unless returns a condition that excludes the endpoints at which a property has this value.
func Unless(property string, value any) map[string]any {
	other := map[string]any{"not": map[string]any{"const": value}}
	return map[string]any{"properties": map[string]any{property: other}}
}
