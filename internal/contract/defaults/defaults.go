// Package defaults reads the defaults that an adapter declares by version. The value of the latest
// version is the default.
//
// An adapter that was built for release 0.8.0 has its oldest values compiled in, such as logins without
// TLS. It is safe only if the runtime passes the latest ones.
package defaults

import (
	"bytes"
	"encoding/json"

	orderedmap "github.com/pb33f/ordered-map/v2"
)

// Keyword holds the values of a top-level property in a JSON Schema, by version.
const Keyword = "x-fairlead-defaults"

// laterVersions lists the versions that replace a schema's own default, latest first.
var laterVersions = []string{"0.8", "0.7", "0.6"}

// latest returns a property's default. It is the zero value if the schema's own default applies.
func latest[V any](byVersion map[string]V) (value V) {
	for _, version := range laterVersions {
		if value, listed := byVersion[version]; listed {
			return value
		}
	}
	return value
}

// declaredIn returns the defaults that a schema declares with [Keyword], by property.
func declaredIn(schema []byte) map[string]json.RawMessage {
	if !bytes.Contains(schema, []byte(Keyword)) {
		return nil
	}
	var root struct {
		Properties map[string]struct {
			ByVersion map[string]*json.RawMessage `json:"x-fairlead-defaults"`
		}
	}
	_ = json.Unmarshal(schema, &root) // it skips values of other types, such as the schema "true"
	declared := map[string]json.RawMessage{}
	for name, property := range root.Properties {
		if value := latest(property.ByVersion); value != nil {
			declared[name] = *value
		}
	}
	return declared
}

// Complete adds a schema's declared defaults to the properties of an endpoint or a step.
func Complete(schema, properties []byte) []byte {
	all := declaredIn(schema)
	if len(all) == 0 {
		return properties
	}
	if len(properties) > 0 && json.Unmarshal(properties, &all) != nil {
		return properties // the adapter reports it
	}
	if all == nil { // the properties are null
		return Complete(schema, nil)
	}
	completed, _ := json.Marshal(all) // it came from JSON
	return completed
}

// object keeps the order of its members, which forms and reference pages follow.
type object = orderedmap.OrderedMap[string, json.RawMessage]

// InSchema returns a schema with its declared defaults under the standard keyword.
func InSchema(schema []byte) []byte {
	for name, value := range declaredIn(schema) {
		schema = set(schema, value, "properties", name, "default")
	}
	return schema
}

// set replaces the member at a path in a JSON object.
func set(data, value json.RawMessage, path ...string) json.RawMessage {
	if len(path) == 0 {
		return value
	}
	var members object
	if json.Unmarshal(data, &members) != nil {
		return data
	}
	members.Set(path[0], set(members.Value(path[0]), value, path[1:]...))
	changed, _ := json.Marshal(&members) // it came from JSON
	return changed
}
