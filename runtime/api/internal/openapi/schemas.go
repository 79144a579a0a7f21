package openapi

import (
	"cmp"
	"encoding/json"
	"reflect"
	"strings"

	"github.com/invopop/jsonschema"
	orderedmap "github.com/pb33f/ordered-map/v2"
)

const schemaPrefix = "#/components/schemas/"

// schemaNames replaces the names of Go types that clash with OpenAPI Generator's own: its clients have
// a class Configuration, and in Go a constructor NewToken for the schema Token.
var schemaNames = map[string]string{"Configuration": "DeployedConfiguration", "NewToken": "CreatedToken"}

// schemas converts Go types to JSON Schemas, and collects the named ones.
type schemas struct {
	comments *comments
	named    jsonschema.Definitions
	// inResponse marks the types that responses use. If a request uses one too, it keeps the
	// response's schema, which allows unknown fields.
	inResponse map[string]bool
}

// request returns the schema of a request. Its fields are optional unless they are tagged as
// required, and unknown fields are errors.
func (s *schemas) request(v any) *jsonschema.Schema {
	schema, named := s.reflect(v, jsonschema.Reflector{RequiredFromJSONSchemaTags: true})
	for name, definition := range named {
		if !s.inResponse[name] {
			s.named[name] = definition
		}
	}
	return schema
}

// response returns the schema of a response. Fields without omitempty are always present, and later
// versions may add fields.
func (s *schemas) response(v any) *jsonschema.Schema {
	schema, named := s.reflect(v, jsonschema.Reflector{AllowAdditionalProperties: true})
	for name, definition := range named {
		s.named[name], s.inResponse[name] = definition, true
	}
	return schema
}

// fields returns the schemas of a struct's fields.
func (s *schemas) fields(v any) *orderedmap.OrderedMap[string, *jsonschema.Schema] {
	schema, _ := s.reflect(v, jsonschema.Reflector{ExpandedStruct: true})
	return schema.Properties
}

// reflect returns v's schema and the named schemas that it refers to. nil is an empty object.
func (s *schemas) reflect(v any, r jsonschema.Reflector) (*jsonschema.Schema, jsonschema.Definitions) {
	if v == nil {
		v = struct{}{}
	}
	r.Anonymous, r.LookupComment = true, s.comments.describe
	r.Namer = func(t reflect.Type) string { return cmp.Or(schemaNames[t.Name()], t.Name()) }
	r.Mapper = func(t reflect.Type) *jsonschema.Schema {
		switch t {
		case reflect.TypeFor[json.RawMessage]():
			// An empty schema would encode as true, which some client generators reject.
			return &jsonschema.Schema{Title: "JSON value"}
		case reflect.TypeFor[int64](), reflect.TypeFor[uint64]():
			return &jsonschema.Schema{Type: "integer", Format: "int64"}
		}
		return nil
	}
	schema := r.Reflect(v)
	named := schema.Definitions
	schema.Version, schema.Definitions = "", nil
	relink(schema)
	for _, definition := range named {
		relink(definition)
	}
	return schema, named
}

// relink points references at the document's components.
func relink(s *jsonschema.Schema) {
	if s == nil {
		return
	}
	if name, ok := strings.CutPrefix(s.Ref, "#/$defs/"); ok {
		s.Ref = schemaPrefix + name
	}
	relink(s.Items)
	relink(s.AdditionalProperties)
	for p := s.Properties.Oldest(); p != nil; p = p.Next() {
		relink(p.Value)
	}
}
