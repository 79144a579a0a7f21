package sdk

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"strings"

	"github.com/invopop/jsonschema"
)

// withDefaults adds the defaults of a schema to a JSON value of type t, so that the reference
// documentation always matches the behavior. A missing value is nil. A value of the wrong type is
// returned unchanged, for the decoder to report.
func withDefaults(value json.RawMessage, t reflect.Type, s *jsonschema.Schema) json.RawMessage {
	if !hasDefaults(s) {
		return value
	}
	if bytes.Equal(value, []byte("null")) {
		switch t.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface:
			return value
		default:
			value = nil // the decoder would ignore it
		}
	}
	if value == nil && s.Default != nil {
		value = encodeOr(s.Default, nil)
	}
	if value == nil && t.Kind() == reflect.Struct {
		value = json.RawMessage("{}")
	}
	if value == nil {
		return nil
	}
	return withNestedDefaults(value, t, s)
}

func withNestedDefaults(value json.RawMessage, t reflect.Type, s *jsonschema.Schema) json.RawMessage {
	var list []json.RawMessage
	var object map[string]json.RawMessage
	switch t.Kind() {
	case reflect.Pointer:
		return withNestedDefaults(value, t.Elem(), s)
	case reflect.Struct:
		if json.Unmarshal(value, &object) == nil {
			return encodeOr(fieldsWithDefaults(object, t, s), value)
		}
	case reflect.Slice, reflect.Array:
		if json.Unmarshal(value, &list) == nil {
			for i := range list {
				list[i] = withDefaults(list[i], t.Elem(), s.Items)
			}
			return encodeOr(list, value)
		}
	case reflect.Map:
		if json.Unmarshal(value, &object) == nil {
			for key := range object {
				object[key] = withDefaults(object[key], t.Elem(), mapValues(s))
			}
			return encodeOr(object, value)
		}
	}
	return value
}

// fieldsWithDefaults returns the given fields of the struct t together with its defaults.
func fieldsWithDefaults(given map[string]json.RawMessage, t reflect.Type, s *jsonschema.Schema) map[string]json.RawMessage {
	all := map[string]json.RawMessage{}
	maps.Copy(all, given)
	types := fieldTypes(t)
	for at := s.Properties.Oldest(); at != nil; at = at.Next() {
		// A type with a custom schema may have no field for a property.
		field := cmp.Or(types[at.Key], reflect.TypeFor[any]())
		if value := withDefaults(given[at.Key], field, at.Value); value != nil {
			all[at.Key] = value
		}
	}
	return all
}

// markUnset sets the fields whose unset tag names a property that is not given.
func markUnset(properties reflect.Value, given map[string]json.RawMessage) {
	for _, f := range reflect.VisibleFields(properties.Type()) {
		name, tagged := f.Tag.Lookup("unset")
		if !tagged || f.Type.Kind() != reflect.Bool {
			continue
		}
		if field, err := properties.FieldByIndexErr(f.Index); err == nil && field.CanSet() {
			field.SetBool(given[name] == nil || string(given[name]) == "null")
		}
	}
}

// fieldTypes returns the types of a struct's fields by their JSON names.
func fieldTypes(t reflect.Type) map[string]reflect.Type {
	types := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(t) {
		if f.IsExported() {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			types[cmp.Or(name, f.Name)] = f.Type
		}
	}
	return types
}

// hasDefaults reports whether a schema has a default at any depth.
func hasDefaults(s *jsonschema.Schema) bool {
	if s == nil {
		return false
	}
	if s.Default != nil {
		return true
	}
	for at := s.Properties.Oldest(); at != nil; at = at.Next() {
		if hasDefaults(at.Value) {
			return true
		}
	}
	return hasDefaults(s.Items) || hasDefaults(mapValues(s))
}

// mapValues returns the schema of a map's values.
func mapValues(s *jsonschema.Schema) *jsonschema.Schema {
	for _, values := range s.PatternProperties { // a map with integer keys has a single pattern
		return values
	}
	return s.AdditionalProperties
}

func encodeOr(v any, fallback json.RawMessage) json.RawMessage {
	data, err := json.Marshal(v)
	if err != nil {
		return fallback
	}
	return data
}
