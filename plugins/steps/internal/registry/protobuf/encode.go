package protobuf

import (
	"errors"
	"regexp"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
)

// Encode appends the type's indexes, and the message that a JSON document stands for.
func (m *Message) Encode(b, text []byte) ([]byte, error) {
	v, err := jsonvalue.Parse(text)
	if err != nil {
		return nil, err
	}
	message := dynamicpb.NewMessage(m.descriptor)
	refused := protojson.UnmarshalOptions{Resolver: m.types}.Unmarshal(text, message)
	if err := (checker{types: m.types, locate: refused != nil}).message(m.descriptor, v); err != nil {
		return nil, err
	}
	if refused != nil {
		return nil, libraryError(refused)
	}
	return proto.MarshalOptions{Deterministic: true}.MarshalAppend(m.appendIndexes(b), message)
}

// libraryPrefix matches the start of the library's errors. It uses two kinds of space.
var libraryPrefix = regexp.MustCompile(`^proto:[ \x{a0}](\(line \d+:\d+\): )?`)

func libraryError(err error) error {
	return errors.New(libraryPrefix.ReplaceAllString(err.Error(), ""))
}

// checker finds the numbers that the library would round, and the field that it has refused.
type checker struct {
	types *dynamicpb.Types
	// locate makes the checker pass each field to the library by itself, whose errors have no path.
	locate bool
}

func (c checker) message(d protoreflect.MessageDescriptor, v *jsonvalue.Value) error {
	switch d.FullName() {
	case anyName:
		return c.packedMessage(v)
	case "google.protobuf.FloatValue":
		return checkFloat(v, 32)
	case "google.protobuf.DoubleValue":
		return checkFloat(v, 64)
	case "google.protobuf.Struct", "google.protobuf.Value", "google.protobuf.ListValue":
		return checkDoubles(v)
	}
	if v.Kind() != jsonvalue.Object || hasOwnJSON(d) {
		return nil
	}
	for i := range v.Items {
		if err := c.member(d, &v.Items[i]); err != nil {
			return err
		}
	}
	return nil
}

// hasOwnJSON reports whether a type's JSON may be something other than an object of its fields.
func hasOwnJSON(d protoreflect.MessageDescriptor) bool {
	return d.FullName().Parent() == "google.protobuf"
}

func (c checker) packedMessage(v *jsonvalue.Value) error {
	packed, err := c.types.FindMessageByURL(v.Member("@type").Text())
	if err != nil {
		return nil //nolint:nilerr // the library reports it
	}
	d := packed.Descriptor()
	if value := v.Member("value"); hasOwnJSON(d) && value != nil {
		return c.message(d, value)
	}
	for i := range v.Items {
		if v.Items[i].Name == "@type" {
			continue
		}
		if err := c.member(d, &v.Items[i]); err != nil {
			return err
		}
	}
	return nil
}

func (c checker) member(d protoreflect.MessageDescriptor, v *jsonvalue.Value) error {
	f := c.fieldOf(d, v.Name)
	if f == nil {
		var names []string
		for i := range d.Fields().Len() {
			names = append(names, d.Fields().Get(i).TextName())
		}
		return jsonvalue.UnknownField(v.Name, string(d.FullName()), names)
	}
	err := c.field(f, v)
	if err == nil && c.locate {
		err = c.tryAlone(d, v)
	}
	return jsonvalue.InField(v.Name, err)
}

// fieldOf accepts the same names as the library, and returns nil for any other.
func (c checker) fieldOf(d protoreflect.MessageDescriptor, name string) protoreflect.FieldDescriptor {
	if extension, err := c.types.FindExtensionByName(protoreflect.FullName(strings.Trim(name, "[]"))); err == nil && name[0] == '[' {
		return extension.TypeDescriptor()
	}
	if f := d.Fields().ByJSONName(name); f != nil {
		return f
	}
	return d.Fields().ByTextName(name)
}

func (c checker) tryAlone(d protoreflect.MessageDescriptor, member *jsonvalue.Value) error {
	text, _ := jsonvalue.AppendString([]byte("{"), member.Name) // it comes from JSON
	text = append(append(append(text, ':'), member.Raw...), '}')
	if err := (protojson.UnmarshalOptions{Resolver: c.types, AllowPartial: true}).Unmarshal(text, dynamicpb.NewMessage(d)); err != nil {
		return libraryError(err)
	}
	return nil
}

func (c checker) field(f protoreflect.FieldDescriptor, v *jsonvalue.Value) error {
	if !f.IsList() && !f.IsMap() {
		return c.value(f, v)
	}
	for i := range v.Items {
		var err error
		if item := &v.Items[i]; f.IsMap() {
			err = jsonvalue.InEntry(item.Name, c.value(f.MapValue(), item))
		} else {
			err = jsonvalue.InElement(i, c.value(f, item))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c checker) value(f protoreflect.FieldDescriptor, v *jsonvalue.Value) error {
	switch f.Kind() {
	case protoreflect.FloatKind:
		return checkFloat(v, 32)
	case protoreflect.DoubleKind:
		return checkFloat(v, 64)
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return c.message(f.Message(), v)
	default:
		return nil
	}
}

func checkFloat(v *jsonvalue.Value, bits int) (err error) {
	if v.Kind() == jsonvalue.String { // the library accepts "1.5", and reports other text
		v, _ = jsonvalue.Parse([]byte(v.Text()))
	}
	if v.Kind() == jsonvalue.Number {
		_, err = v.Float(bits)
	}
	return err
}

// checkDoubles checks arbitrary JSON, in which every number becomes a double.
func checkDoubles(v *jsonvalue.Value) error {
	if v.Kind() == jsonvalue.Number {
		return checkFloat(v, 64)
	}
	for i := range v.Items {
		switch err := checkDoubles(&v.Items[i]); {
		case err != nil && v.Kind() == jsonvalue.Array:
			return jsonvalue.InElement(i, err)
		case err != nil:
			return jsonvalue.InField(v.Items[i].Name, err)
		}
	}
	return nil
}
