package sdk

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// identityTags lists the struct tags that mark source identity, destination identity, local paths
// and commands. Each entry maps a tag and its values to a schema keyword and its values. See
// [Properties].
var identityTags = []struct {
	tag, keyword string
	values       map[string]any
}{
	{"source", protocol.SourceKeyword, map[string]any{"true": true}},
	{"destination", protocol.DestinationKeyword, map[string]any{"true": true, "path": protocol.DestinationPath}},
	{"local", protocol.LocalPathKeyword, map[string]any{"true": true}},
	{"command", protocol.CommandKeyword, map[string]any{"true": true}},
}

// markIdentities writes the identity tags of t into its schema.
func markIdentities(s *jsonschema.Schema, t reflect.Type) error {
	for _, f := range reflect.VisibleFields(t) {
		if err := checkSourceTag(f); err != nil {
			return fmt.Errorf("source tag in %s.%s: %w", t, f.Name, err)
		}
		for _, id := range identityTags {
			value, ok := id.values[f.Tag.Get(id.tag)]
			if !ok {
				continue
			}
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			at, ok := s.Properties.Get(name)
			if !ok {
				return fmt.Errorf("%s tag on %s.%s: no such property %q", id.tag, t, f.Name, name)
			}
			if at.Extras == nil {
				at.Extras = map[string]any{}
			}
			at.Extras[id.keyword] = value
		}
	}
	return nil
}

// checkSourceTag refuses a source tag in a nested struct, which the runtime would ignore.
func checkSourceTag(f reflect.StructField) error {
	name := f.Tag.Get("json")
	if name == "" || name == "-" {
		return nil
	}
	t := f.Type
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || f.Tag.Get("source") == "true" {
		return nil
	}
	for _, nested := range reflect.VisibleFields(t) {
		if nested.Tag.Get("source") == "true" {
			return fmt.Errorf("only a top-level property can identify a source; move %s there", nested.Name)
		}
		if err := checkSourceTag(nested); err != nil {
			return err
		}
	}
	return nil
}
