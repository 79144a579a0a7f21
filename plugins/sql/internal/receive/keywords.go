package receive

import (
	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/settling"
)

// JSONSchemaExtend tells validation which locations settle early by default. Only a cursor of several
// columns gives each version of a row its own key.
func (Properties) JSONSchemaExtend(s *jsonschema.Schema) {
	versioned := map[string]any{
		"required":   []string{"cursor"},
		"properties": map[string]any{"cursor": map[string]any{"minItems": 2}},
	}
	s.Extras = map[string]any{settling.EarlyKeyword: map[string]any{"not": versioned}}
}
