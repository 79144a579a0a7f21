package config

import (
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/invopop/jsonschema"
)

// generate builds a file's JSON Schema from its Go type. The same schema validates files,
// supplies defaults and serves editors.
func generate[T any](title, about string) ([]byte, error) {
	r := &jsonschema.Reflector{
		Anonymous:                  true,
		ExpandedStruct:             true,
		DoNotReference:             true,
		RequiredFromJSONSchemaTags: true,
	}
	s := r.ReflectFromType(reflect.TypeFor[T]())
	s.Title, s.Description = title, about
	for at := s.Properties.Oldest(); at != nil; at = at.Next() {
		// The keys of top-level maps must be valid names.
		if at.Value.AdditionalProperties != nil && at.Value.Properties.Len() == 0 {
			at.Value.PropertyNames = &jsonschema.Schema{Pattern: namePattern}
		}
	}
	data, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("encode the schema of %s: %w", reflect.TypeFor[T](), err)
	}
	return append(data, '\n'), nil
}
