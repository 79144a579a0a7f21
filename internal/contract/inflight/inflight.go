// Package inflight lets an adapter raise the default of max_in_flight with a version of the defaults.
package inflight

import "github.com/invopop/jsonschema"

// Keyword holds a [Rule] at the root of an endpoint's schema.
const Keyword = "x-fairlead-in-flight-rule"

// Rule says how many messages an endpoint can have in flight without more connections. A port
// must be able to find out after a crash which of them have arrived. A location must be polled,
// because the runtime cannot slow down a broker's offers.
type Rule struct {
	// Defaults is the first version of the defaults to which the rule applies.
	Defaults string `json:"defaults"`
	// If is a JSON Schema that the endpoint's properties must match.
	If map[string]any `json:"if,omitempty"`
	// Messages is the default of a location, or the most that a port allows its locations.
	Messages int `json:"messages"`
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
