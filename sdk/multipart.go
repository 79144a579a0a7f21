package sdk

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// markMultipart adds the `several` tags of t to its schema; see [Properties].
func markMultipart(s *jsonschema.Schema, t reflect.Type) error {
	for _, f := range reflect.VisibleFields(t) {
		values := f.Tag.Get("several")
		if values == "" {
			continue
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		at, ok := s.Properties.Get(name)
		if !ok {
			return fmt.Errorf("`several` tag on %s.%s: no such property %q", t, f.Name, name)
		}
		if at.Extras == nil {
			at.Extras = map[string]any{}
		}
		at.Extras[protocol.SeveralPartsKeyword] = strings.Split(values, ",")
		if with := f.Tag.Get("several_refused_with"); with != "" {
			at.Extras[protocol.SeveralRefusedKeyword] = strings.Split(with, ",")
		}
	}
	return nil
}

// sendSchema returns the schema of a sending side.
func sendSchema[P any](onePart bool) ([]byte, error) {
	s, err := reflectSchema(reflect.TypeFor[P]())
	if err != nil {
		return nil, err
	}
	schema, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	return withFlag(schema, protocol.OnePartKeyword, onePart), nil
}
