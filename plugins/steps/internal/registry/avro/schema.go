// Package avro converts between Avro's binary encoding and plain JSON, without losing anything.
//
// It converts directly, instead of through Go values as libraries do, so that it can refuse a value that
// would change, name the field, and count what a record's own lengths ask for.
package avro

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
)

// kind is an Avro type, without its logical type.
type kind int

const (
	nullKind kind = iota
	booleanKind
	intKind
	longKind
	floatKind
	doubleKind
	bytesKind
	stringKind
	arrayKind
	mapKind
	recordKind
	enumKind
	fixedKind
	unionKind
)

// primitives is indexed by kind.
var primitives = []string{"null", "boolean", "int", "long", "float", "double", "bytes", "string"}

// Schema is a parsed Avro schema, or a type within one. It is safe for concurrent use.
type Schema struct {
	kind kind
	// name identifies the type in a union: the full name of a named type, or else the name of its kind.
	name string
	// logical is nil unless the type has a known and valid logical type.
	logical logicalType

	fields   []field
	symbols  []string
	branches []*Schema
	// index has the positions of the fields, symbols or branches, by name.
	index map[string]int
	// items is the type of an array's elements or a map's values.
	items *Schema
	size  int
}

type field struct {
	name string
	// member is the name as it starts a member of a JSON object.
	member []byte
	schema *Schema
	// fallback is the default, or nil. It is checked only when used, because registries hold schemas
	// with invalid defaults, and their records are still readable.
	fallback *jsonvalue.Value
}

// Parse parses a schema. The references are the schemas of the named types that it uses, each after
// those that it uses itself.
func Parse(text string, references ...string) (s *Schema, err error) {
	p := parser{named: map[string]*Schema{}}
	for _, text := range append(slices.Clip(references), text) {
		v, err := jsonvalue.Parse([]byte(text))
		if errors.Is(err, jsonvalue.ErrTooDeep) {
			return nil, fmt.Errorf("its JSON is nested deeper than the limit of %d levels", jsonvalue.MaxDepth)
		}
		if err != nil {
			return nil, err
		}
		p.own = map[string]bool{}
		if s, err = p.parse(v, ""); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// IsText reports whether the JSON of every value is a string.
func (s *Schema) IsText() bool { return s.jsonKind() == jsonvalue.String }

// jsonKind returns the usual kind of the type's JSON, or "" for a union.
func (s *Schema) jsonKind() string {
	if s.logical != nil {
		return s.logical.jsonKind()
	}
	switch s.kind {
	case nullKind:
		return jsonvalue.Null
	case booleanKind:
		return jsonvalue.Boolean
	case intKind, longKind, floatKind, doubleKind:
		return jsonvalue.Number
	case bytesKind, stringKind, enumKind, fixedKind:
		return jsonvalue.String
	case arrayKind:
		return jsonvalue.Array
	case mapKind, recordKind:
		return jsonvalue.Object
	default:
		return ""
	}
}

// isTagged reports whether a union's JSON must name the branch, because it has several besides null.
func (s *Schema) isTagged() bool {
	if _, nullable := s.index["null"]; nullable {
		return len(s.branches) > 2
	}
	return len(s.branches) > 1
}

// addName gives a field, symbol or branch the next position.
func (s *Schema) addName(what, name string) error {
	if _, repeated := s.index[name]; repeated {
		return fmt.Errorf("%s has the %s %q twice", s.name, what, name)
	}
	if s.index == nil {
		s.index = map[string]int{}
	}
	s.index[name] = len(s.index)
	return nil
}

type parser struct {
	named map[string]*Schema
	// own has the names that the current text defines. It may redefine those of a reference, because
	// two references can each include the same type.
	own map[string]bool
}

func (p *parser) parse(v *jsonvalue.Value, namespace string) (*Schema, error) {
	switch v.Kind() {
	case jsonvalue.String:
		return p.lookup(v.Text(), namespace)
	case jsonvalue.Array:
		return p.union(v, namespace)
	case jsonvalue.Object:
		return p.object(v, namespace)
	}
	return nil, errors.New("a type is missing, or is not a name, an object or an array")
}

func (p *parser) lookup(name, namespace string) (*Schema, error) {
	if k := slices.Index(primitives, name); k >= 0 {
		return &Schema{kind: kind(k), name: name}, nil
	}
	for _, full := range []string{fullName(name, namespace), name} {
		if s := p.named[full]; s != nil {
			return s, nil
		}
	}
	return nil, fmt.Errorf("the type %q is not defined in the schema or its references", name)
}

func fullName(name, namespace string) string {
	if namespace == "" || strings.Contains(name, ".") {
		return strings.TrimPrefix(name, ".")
	}
	return namespace + "." + name
}

func (p *parser) union(v *jsonvalue.Value, namespace string) (*Schema, error) {
	s := &Schema{kind: unionKind, name: "union"}
	for i := range v.Items {
		branch, err := p.parse(&v.Items[i], namespace)
		if err != nil {
			return nil, err
		}
		if branch.kind == unionKind {
			return nil, errors.New("a union cannot contain a union")
		}
		if err := s.addName("type", branch.name); err != nil {
			return nil, err
		}
		s.branches = append(s.branches, branch)
	}
	return s, nil
}

func (p *parser) object(v *jsonvalue.Value, namespace string) (s *Schema, err error) {
	switch name := v.Member("type").Text(); name {
	case "record", "error", "enum", "fixed":
		return p.define(name, v, namespace)
	case "array":
		s = &Schema{kind: arrayKind, name: name}
		s.items, err = p.parse(v.Member("items"), namespace)
	case "map":
		s = &Schema{kind: mapKind, name: name}
		s.items, err = p.parse(v.Member("values"), namespace)
	default:
		s, err = p.parse(v.Member("type"), namespace)
		if err == nil && slices.Contains(primitives, name) {
			s.logical, err = logicalTypeOf(s, v)
		}
	}
	return s, err
}

// define parses a named type.
func (p *parser) define(typeName string, v *jsonvalue.Value, namespace string) (s *Schema, err error) {
	if own := v.Member("namespace"); own.Kind() == jsonvalue.String {
		namespace = own.Text()
	}
	name := v.Member("name").Text()
	s = &Schema{name: fullName(name, namespace)}
	switch {
	case name == "" || slices.Contains(primitives, s.name):
		return nil, fmt.Errorf("a type %q needs a name of its own", typeName)
	case p.own[s.name]:
		return nil, fmt.Errorf("the type %s is defined twice", s.name)
	}
	p.own[s.name] = true
	p.named[s.name] = s // before its fields, which may refer to it
	switch typeName {
	case "enum":
		return s, s.parseSymbols(v.Member("symbols"))
	case "fixed":
		return s, s.parseFixed(v)
	}
	return s, p.fields(s, v.Member("fields"))
}

func (p *parser) fields(s *Schema, list *jsonvalue.Value) error {
	s.kind = recordKind
	if list.Kind() != jsonvalue.Array {
		return fmt.Errorf("record %s has no array of fields", s.name)
	}
	namespace := s.name[:max(strings.LastIndexByte(s.name, '.'), 0)]
	for i := range list.Items {
		v := &list.Items[i]
		f := field{name: v.Member("name").Text(), fallback: v.Member("default")}
		if f.name == "" {
			return fmt.Errorf("field %d of %s has no name", i+1, s.name)
		}
		f.member = append(slices.Clone(v.Member("name").Raw), ':')
		var err error
		if f.schema, err = p.parse(v.Member("type"), namespace); err != nil {
			return jsonvalue.InField(f.name, err)
		}
		if err := s.addName("field", f.name); err != nil {
			return err
		}
		s.fields = append(s.fields, f)
	}
	return nil
}

func (s *Schema) parseSymbols(list *jsonvalue.Value) error {
	s.kind = enumKind
	if list.Kind() != jsonvalue.Array {
		return fmt.Errorf("enum %s has no array of symbols", s.name)
	}
	for i := range list.Items {
		symbol := list.Items[i].Text()
		if symbol == "" {
			return fmt.Errorf("symbol %d of %s is not a name", i+1, s.name)
		}
		if err := s.addName("symbol", symbol); err != nil {
			return err
		}
		s.symbols = append(s.symbols, symbol)
	}
	return nil
}

func (s *Schema) parseFixed(v *jsonvalue.Value) (err error) {
	s.kind = fixedKind
	s.size = attribute(v, "size", -1)
	if s.size < 0 || s.size > jsonvalue.MaxBytes {
		return fmt.Errorf("fixed %s needs a size from 0 to %d", s.name, jsonvalue.MaxBytes)
	}
	s.logical, err = logicalTypeOf(s, v)
	return err
}

// attribute returns an integer member of a type: missing if there is none, and -1 if it is invalid.
func attribute(v *jsonvalue.Value, name string, missing int) int {
	member := v.Member(name)
	if member == nil {
		return missing
	}
	if member.Kind() != jsonvalue.Number {
		return -1
	}
	n, err := member.Int(32)
	if err != nil {
		return -1
	}
	return int(n)
}
