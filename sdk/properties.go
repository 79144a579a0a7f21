package sdk

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/invopop/jsonschema"
)

// Properties are the settings under an endpoint's `endpoint:` key in a deployment. An adapter
// declares them as a struct with one field for each property:
//
//	type receiveProperties struct {
//		Address  string       `json:"address" jsonschema:"required" jsonschema_description:"Server, as host:port."`
//		Password sdk.Secret   `json:"password,omitempty" jsonschema_description:"..."`
//		Timeout  sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"..."`
//		TLS      string       `json:"tls" jsonschema:"enum=none,enum=explicit,enum=implicit,default=none"`
//	}
//
// The json tag has the property's name (snake_case). The jsonschema tag says whether the
// property is required, and has the default, the allowed values and ranges, in the format of
// github.com/invopop/jsonschema. The jsonschema_description tag explains the property, with its
// unit. Unknown properties are errors.
//
// The reach tag marks a property with the address of the endpoint's server: a host, host:port
// or URL, or several of them separated by commas. The tag's value is the port for addresses
// without one, and may depend on another property: "21", or "21,tls=implicit:990". If the
// property belongs to an embedded struct, the tag stands at the struct and begins with the
// property's name: "address:110,tls=implicit:995". With this tag, other nodes can find out
// whether they reach a server that this node does not reach; omit it if the endpoint does not
// use a network. "1080,instead" marks a proxy: if the property is set, only the proxy's address
// has to be reached.
//
// The tag source:"true" marks the properties that distinguish sources whose items may have the
// same keys: the fates of one source's items do not apply to those of another source. By
// default, these are the properties with the reach tag and the property user, which is right
// for servers with accounts. Name a property that selects a part of the source directory,
// mailbox or consumer: when locations are renamed, the fates follow the value of such a
// property.
//
// The tag destination:"true" marks the properties of a send port that decide where its messages
// end up, in addition to those with the reach tag; use destination:"path" for a directory. After
// one of them changes, items that were delivered before are not removed from their source until
// the new destination has them. Without any such tag, every property counts except secrets and
// durations.
//
// The tag command:"true" marks a []string with a program that the adapter runs, and its arguments.
// The runtime confines the program to the node's secrets.command_dir.
//
// The tag several:"VALUE,VALUE" of a receive location's property lists the values with which
// messages may have several parts, so that a deployment can warn of ports that accept only one
// part (see [OnePart]). The additional tag several_refused_with:"PROPERTY,PROPERTY" lists
// properties with which such a port is an error. These must be new properties, so that
// deployments that were accepted before stay valid.
//
// The method Reads of a receive location's properties declares which items it reads: see [Reads].
//
// Rules that a schema cannot express go into a method of the struct:
//
//	func (p receiveProperties) Validate() error
//
// It returns [PropertyError] values; several of them are joined by errors.Join.
type Properties interface {
	Validate() error
}

// PropertyError is a problem that Validate has found.
type PropertyError struct {
	// Property is the property's name in the deployment.
	Property string
	// Problem says what is wrong, and which value would be right.
	Problem string
}

func (e *PropertyError) Error() string {
	if e.Property == "" {
		return e.Problem
	}
	return fmt.Sprintf("%s: %s", e.Property, e.Problem)
}

// Schema returns the JSON Schema of the properties P.
func Schema[P any]() ([]byte, error) {
	s, err := reflectSchema(reflect.TypeFor[P]())
	if err != nil {
		return nil, err
	}
	return json.Marshal(s)
}

// schemas has the schemas of properties that were decoded before, by type. They are read only.
var schemas sync.Map

// knownSchema is like reflectSchema, for many endpoints with the same properties.
func knownSchema(t reflect.Type) (*jsonschema.Schema, error) {
	if s, ok := schemas.Load(t); ok {
		return s.(*jsonschema.Schema), nil
	}
	s, err := reflectSchema(t)
	if err == nil {
		schemas.Store(t, s)
	}
	return s, err
}

func reflectSchema(t reflect.Type) (*jsonschema.Schema, error) {
	if t.Kind() != reflect.Struct {
		return nil, fmt.Errorf("properties %s: want a struct", t)
	}
	r := &jsonschema.Reflector{
		Anonymous:                  true,
		ExpandedStruct:             true,
		DoNotReference:             true,
		RequiredFromJSONSchemaTags: true,
	}
	s := r.ReflectFromType(t)
	return s, errors.Join(markReach(s, t), markIdentities(s, t), markSeveral(s, t), markReads(s, t))
}

// DecodeProperties decodes an endpoint's properties from JSON, with the defaults of P, and
// validates them: names, types, required properties, and the rules of P's Validate. It returns
// all problems at once, as [PropertyError] values joined by errors.Join. It does not check
// ranges, patterns and enumerations, because the runtime has checked them with the schema.
func DecodeProperties[P any](data []byte) (P, error) {
	var p P
	if err := decodeInto(&p, data); err != nil {
		return p, err
	}
	if v, ok := any(p).(Properties); ok {
		return p, v.Validate()
	}
	if v, ok := any(&p).(Properties); ok {
		return p, v.Validate()
	}
	return p, nil
}

func decodeInto(p any, data []byte) error {
	schema, err := knownSchema(reflect.TypeOf(p).Elem())
	if err != nil {
		return err
	}
	if err := decodeDefaults(p, schema); err != nil {
		return err
	}
	given := map[string]json.RawMessage{}
	if len(bytes.TrimSpace(data)) > 0 {
		if err := json.Unmarshal(data, &given); err != nil {
			return fmt.Errorf("properties: want a JSON object: %w", err)
		}
	}
	known := propertyNames(schema)
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(known, name) {
			problems = append(problems, unknownProperty(name, known))
			continue
		}
		if err := decodeOne(p, name, given[name]); err != nil {
			problems = append(problems, err)
		}
	}
	for _, name := range schema.Required {
		if _, ok := given[name]; !ok {
			problems = append(problems, &PropertyError{name, "is required"})
		}
	}
	return errors.Join(problems...)
}

// decodeOne sets a single property, so that an error in one property does not hide errors in
// others.
func decodeOne(p any, name string, value json.RawMessage) error {
	one, err := json.Marshal(map[string]json.RawMessage{name: value})
	if err != nil {
		return &PropertyError{name, "is not valid JSON"}
	}
	d := json.NewDecoder(bytes.NewReader(one))
	d.DisallowUnknownFields()
	err = d.Decode(p)
	var wrong *json.UnmarshalTypeError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &wrong):
		if wrong.Field != "" {
			name = wrong.Field
		}
		return &PropertyError{name, fmt.Sprintf("is a %s, want %s", jsonKind(wrong.Value), wantKind(wrong.Type))}
	default:
		return &PropertyError{name, strings.TrimPrefix(err.Error(), "json: ")}
	}
}

// jsonKind removes the value from the kind that some errors of encoding/json contain.
func jsonKind(value string) string {
	kind, _, _ := strings.Cut(value, " ")
	return kind
}

// wantKind describes the expected value in the terms of a deployment file.
func wantKind(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[Duration]():
		return "a duration such as 30s"
	case reflect.TypeFor[Secret]():
		return "a string"
	case reflect.TypeFor[Template]():
		return "a name such as {{fairlead.id}}.xml"
	}
	switch t.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.String:
		return "a string"
	case reflect.Slice, reflect.Array:
		return "a list"
	case reflect.Map, reflect.Struct:
		return "an object"
	case reflect.Float32, reflect.Float64:
		return "a number"
	default:
		return "a whole number in range"
	}
}

func propertyNames(s *jsonschema.Schema) []string {
	var names []string
	for at := s.Properties.Oldest(); at != nil; at = at.Next() {
		names = append(names, at.Key)
	}
	return names
}

func unknownProperty(name string, known []string) error {
	problem := "is unknown; known are " + strings.Join(known, ", ")
	if near := nearest(name, known); near != "" {
		problem = fmt.Sprintf("is unknown; did you mean %s?", near)
	}
	return &PropertyError{name, problem}
}

// decodeDefaults sets the fields of *p to the defaults in their schema, so that the reference
// page and the behaviour agree. It does not set the fields of nested structs.
func decodeDefaults(p any, s *jsonschema.Schema) error {
	defaults := map[string]any{}
	for at := s.Properties.Oldest(); at != nil; at = at.Next() {
		if at.Value.Default != nil {
			defaults[at.Key] = at.Value.Default
		}
	}
	data, err := json.Marshal(defaults)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, p); err != nil {
		return fmt.Errorf("default in the tags of %T: %w", p, err)
	}
	return nil
}

// Secret is a property that must not be shown: it is printed, logged and marshalled as ***. Do
// not print structs with an unexported field of this type, because package fmt does not call
// the methods of unexported fields.
type Secret string

const hidden = "***"

// Reveal returns the secret itself.
func (s Secret) Reveal() string { return string(s) }

// String returns *** (or nothing for an empty secret).
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return hidden
}

// GoString keeps the secret out of %#v.
func (s Secret) GoString() string { return s.String() }

// Format keeps the secret out of all formatting verbs, including unsuitable ones such as %d.
func (s Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, s.String()) }

// LogValue keeps the secret out of log/slog.
func (s Secret) LogValue() slog.Value { return slog.StringValue(s.String()) }

// MarshalText keeps the secret out of JSON and of logs.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText sets the secret.
func (s *Secret) UnmarshalText(text []byte) error {
	*s = Secret(text)
	return nil
}

// JSONSchema marks the property as write-only.
func (Secret) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{Type: "string", WriteOnly: true}
}

// Duration is a property such as "30s" or "5m" (see [time.ParseDuration]).
type Duration time.Duration

// D returns the duration as a time.Duration.
func (d Duration) D() time.Duration { return time.Duration(d) }

func (d Duration) String() string { return time.Duration(d).String() }

// MarshalText writes the duration in the format of time.Duration.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText accepts the format of time.ParseDuration, without negative values.
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := time.ParseDuration(string(text))
	if err != nil {
		return fmt.Errorf("%q is not a duration; write it as 30s, 5m or 1h30m", text)
	}
	if v < 0 {
		return fmt.Errorf("%q is negative", text)
	}
	*d = Duration(v)
	return nil
}

// JSONSchema describes the format of a duration.
func (Duration) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{
		Type:     "string",
		Pattern:  `^([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+$|^0$`,
		Examples: []any{"30s", "5m"},
	}
}
