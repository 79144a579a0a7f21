package defaults

import (
	"bytes"
	"encoding/json"

	"github.com/invopop/jsonschema"
)

// HazardsKeyword holds a list of [Hazard] at the root of an endpoint's schema.
const HazardsKeyword = "x-fairlead-default-hazards"

// Hazard describes a released default that has turned out to be harmful. Validation warns where a
// version of the defaults supplies it, and not where the file sets the property itself.
type Hazard struct {
	Property string `json:"property"`
	// If is a JSON Schema that the endpoint's properties must match, including those from the defaults.
	If      map[string]any `json:"if"`
	Problem string         `json:"problem"`
	Remedy  string         `json:"remedy"`
}

// DeclareHazards adds hazards to an endpoint's schema.
func DeclareHazards(s *jsonschema.Schema, hazards ...Hazard) {
	if s.Extras == nil {
		s.Extras = map[string]any{}
	}
	s.Extras[HazardsKeyword] = hazards
}

// HazardsOf returns the hazards that a JSON Schema declares, or nil if they are malformed.
func HazardsOf(schema []byte) []Hazard {
	var declared struct {
		Hazards []Hazard `json:"x-fairlead-default-hazards"`
	}
	if !bytes.Contains(schema, []byte(HazardsKeyword)) || json.Unmarshal(schema, &declared) != nil {
		return nil
	}
	return declared.Hazards
}
