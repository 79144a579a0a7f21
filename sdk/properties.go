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

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
)

// Properties are the settings under an endpoint's `endpoint:` key in a deployment. An adapter
// declares them as a struct with one field per property:
//
//	type receiveProperties struct {
//		Address  string       `json:"address" jsonschema:"required" jsonschema_description:"Server, as host:port."`
//		Password sdk.Secret   `json:"password,omitempty" jsonschema_description:"..."`
//		Timeout  sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"..."`
//		TLS      string       `json:"tls" jsonschema:"enum=none,enum=explicit,enum=implicit,default=none"`
//	}
//
// The json tag sets the property's name, in snake_case. The jsonschema tag sets whether it is
// required, its default, and its allowed values or range, using the syntax of
// github.com/invopop/jsonschema. The jsonschema_description tag documents the property; include
// its unit. Unknown properties are rejected.
//
// Defaults also apply in nested structs, including those in lists and maps. A pointer to a struct
// stays nil unless the deployment sets it. A bool field with the tags json:"-" and unset:"NAME" is
// true if the deployment omits the top-level property NAME.
//
// The tag defaults:"0.6=true" on a top-level property has defaults by version, of which the latest applies.
// A new adapter needs only the jsonschema tag.
//
// # Server addresses
//
// The reach tag marks the property that holds the server's address: a host, host:port or URL, or
// a comma-separated list of them. Other nodes use it to test whether they can reach a server
// that this node cannot. Omit it if the endpoint does not use the network. The tag's value is
// the default port:
//
//	reach:"21"                            the default port is 21
//	reach:"21,tls=implicit:990"           21, or 990 if the property tls is "implicit"
//	reach:"address:110,tls=implicit:995"  on an embedded struct: applies to its property "address"
//	reach:"1080,instead"                  a proxy: if set, only this address must be reachable
//
// # Source and destination identity
//
// The tag source:"true" marks the properties that identify a source. Different sources may use
// the same keys, so delivery state never carries over from one source to another. Tag all of
// them, including the address; nested tags are ignored. Without tags, the identity is the
// properties with a reach tag plus the property "user". A deployment that changes any other
// property, except a secret or duration, must then say whether the source is still the same.
// If a property selects part of the source, name it "directory", "mailbox" or "consumer": when
// locations are renamed, delivery state follows the value of that property.
//
// The tag destination:"true" marks the send port properties that determine where messages go, in
// addition to those with a reach tag. Use destination:"path" for a directory. When one of them
// changes, already delivered items stay at their source until the new destination has them too.
// If no property has this tag, all properties count except secrets and durations.
//
// The tag local:"true" marks a path on the node. A host then runs only on nodes whose operating
// system fits the value: Windows for C:\in or \\server\share, and any other for /in. Validate must
// accept both forms, because any node may validate a deployment. If the property is required, nodes
// also check the share that the path is on, and a host moves to a node that has it.
//
// The tag command:"true" marks a []string that holds a program and its arguments. The runtime
// only allows programs in the node's secrets.command_dir.
//
// # Concurrency
//
// The tag in_flight:"256" raises the default max_in_flight of endpoints that set the property. Use
// it only if more messages in flight need no more connections, and if a sink can probe.
//
// # Deployment checks
//
// On a receive location's property, the tag several:"VALUE,VALUE" lists the values that can
// produce multipart messages. Validation then warns about ports that accept only one part (see
// [OnePart]). The additional tag several_refused_with:"PROPERTY,PROPERTY" turns the warning into
// an error when one of the listed properties is set. List only newly added properties, so that
// existing deployments stay valid.
//
// A receive location's properties can declare which items it reads, and a send port's where it
// writes; see [Reads] and [Writes].
//
// For rules that a schema cannot express, add a method to the struct:
//
//	func (p receiveProperties) Validate() error
//
// It returns a [PropertyError], or several combined with errors.Join.
type Properties interface {
	Validate() error
}

// PropertyError describes an invalid property.
type PropertyError struct {
	// Property is the property's name in the deployment.
	Property string
	// Problem explains what is wrong and how to fix it.
	Problem string
}

// PropertyErrorf returns a [*PropertyError] whose problem is formatted as by fmt.Sprintf.
func PropertyErrorf(property, format string, args ...any) error {
	return &PropertyError{Property: property, Problem: fmt.Sprintf(format, args...)}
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

// schemas caches property schemas by type. Cached values are read-only.
var schemas sync.Map

// cachedSchema is reflectSchema with a cache, because many endpoints share one properties type.
func cachedSchema(t reflect.Type) (*jsonschema.Schema, error) {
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
		return nil, fmt.Errorf("properties type %s must be a struct", t)
	}
	r := &jsonschema.Reflector{
		Anonymous:                  true,
		ExpandedStruct:             true,
		DoNotReference:             true,
		RequiredFromJSONSchemaTags: true,
	}
	s := r.ReflectFromType(t)
	return s, errors.Join(markReach(s, t), markIdentities(s, t), markMultipart(s, t), markReads(s, t), markWrites(s, t), markInFlight(s, t), defaults.Mark(s, t))
}

// DecodeProperties decodes an endpoint's properties from JSON and applies the defaults of P. It
// validates names, types and required properties, and calls P's Validate method. It returns all
// problems together, as [PropertyError] values combined with errors.Join. It does not check
// ranges, patterns or enums, which the runtime has already validated against the schema.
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
	schema, err := cachedSchema(reflect.TypeOf(p).Elem())
	if err != nil {
		return err
	}
	given := map[string]json.RawMessage{}
	if len(bytes.TrimSpace(data)) > 0 {
		if err := json.Unmarshal(data, &given); err != nil {
			return fmt.Errorf("properties must be a JSON object: %w", err)
		}
	}
	t := reflect.TypeOf(p).Elem()
	if err := json.Unmarshal(withDefaults([]byte("{}"), t, schema), reflect.New(t).Interface()); err != nil {
		return fmt.Errorf("invalid default in the struct tags of %T: %w", p, err)
	}
	values := fieldsWithDefaults(given, t, schema)
	known := propertyNames(schema)
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(known, name) {
			problems = append(problems, unknownProperty(name, known))
			continue
		}
		if err := decodeOne(p, name, values[name]); err != nil {
			problems = append(problems, err)
		}
	}
	markUnset(reflect.ValueOf(p).Elem(), given)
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
		return &PropertyError{name, fmt.Sprintf("is a %s; expected %s", jsonKind(wrong.Value), wantKind(wrong.Type))}
	default:
		return &PropertyError{name, strings.TrimPrefix(err.Error(), "json: ")}
	}
}

// jsonKind extracts the JSON type from an encoding/json description such as "number 1.5".
func jsonKind(value string) string {
	kind, _, _ := strings.Cut(value, " ")
	return kind
}

// wantKind describes the expected type as a deployment file's author would.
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
	problem := "is unknown; valid properties: " + strings.Join(known, ", ")
	if near := nearest(name, known); near != "" {
		problem = fmt.Sprintf("is unknown; did you mean %s?", near)
	}
	return &PropertyError{name, problem}
}

// Secret is a sensitive property. It is printed, logged and marshaled as ***. Do not print a
// struct that has an unexported field of this type: package fmt does not call methods on
// unexported fields, so it would reveal the value.
type Secret string

const hidden = "***"

// Reveal returns the secret in plain text.
func (s Secret) Reveal() string { return string(s) }

// String returns "***", or "" if the secret is empty.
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

// UnmarshalText parses a non-negative duration in the format of time.ParseDuration.
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := time.ParseDuration(string(text))
	if err != nil {
		return fmt.Errorf("%q is not a duration; use a value such as 30s, 5m or 1h30m", text)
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
