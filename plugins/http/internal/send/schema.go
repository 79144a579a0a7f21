package send

import (
	"net/http"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/settling"
)

// JSONSchemaExtend tells validation which ports only read.
func (properties) JSONSchemaExtend(s *jsonschema.Schema) {
	s.Extras = map[string]any{settling.ReadOnlyKeyword: map[string]any{
		"required":   []string{"method"},
		"properties": map[string]any{"method": map[string]any{"const": http.MethodGet}},
	}}
}
