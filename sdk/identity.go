package sdk

import (
	"fmt"
	"reflect"
	"slices"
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

// decodeSource decodes the properties of a receive location, and warns about source tags without effect.
func decodeSource[P any](properties []byte, env Env) (P, error) {
	p, err := DecodeProperties[P](properties)
	if err != nil {
		return p, err
	}
	for _, f := range propertyFields(reflect.TypeFor[P]()) {
		if f.Tag.Get("source") != "true" && containsSourceTag(f.Type, map[reflect.Type]bool{}) {
			env.Log.Warn("the adapter's nested source tag is ignored; if this property changes to select other items, "+
				"set `source:` on the location to a new name", "property", f.Name)
		}
	}
	return p, nil
}

func containsSourceTag(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true
	return slices.ContainsFunc(propertyFields(t), func(f reflect.StructField) bool {
		return f.Tag.Get("source") == "true" || containsSourceTag(f.Type, seen)
	})
}

// propertyFields returns the fields with a JSON name, if t is a struct or points to one.
func propertyFields(t reflect.Type) []reflect.StructField {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	return slices.DeleteFunc(reflect.VisibleFields(t), func(f reflect.StructField) bool {
		name := f.Tag.Get("json")
		return name == "" || name == "-"
	})
}
