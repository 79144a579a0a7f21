package protobuf

import (
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"math"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
)

const anyName = "google.protobuf.Any"

var errDamaged = errors.New("the record is truncated or damaged, or was written with another schema")

// Decode returns the JSON of a message, which starts after its indexes.
func (m *Message) Decode(record []byte) ([]byte, error) {
	limit := jsonvalue.MaxOutput(len(record))
	s := scanner{types: m.types, limit: limit}
	if err := s.message(m.descriptor, record, 0); err != nil {
		return nil, err
	}
	message := dynamicpb.NewMessage(m.descriptor)
	if err := (proto.UnmarshalOptions{Resolver: m.types}).Unmarshal(record, message); err != nil {
		return nil, libraryError(err)
	}
	// Without EmitDefaultValues, a quantity of 0 would vanish.
	text, err := protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true, Resolver: m.types}.Marshal(message)
	if err != nil {
		return nil, libraryError(err)
	}
	if len(text) > limit {
		return nil, jsonvalue.TooLarge(limit)
	}
	// The library varies its spacing between builds, which would change the parts of a later split.
	compact := jsontext.Value(text)
	err = compact.Compact()
	return compact, err
}

// scanner checks a record before the library allocates anything for it.
type scanner struct {
	types *dynamicpb.Types
	count jsonvalue.Counter
	// names is the size of the field and enum names that the JSON can have, up to limit.
	names, limit int
}

func (s *scanner) message(d protoreflect.MessageDescriptor, b []byte, depth int) error {
	if err := s.countFields(d, depth); err != nil {
		return err
	}
	if d.FullName() == anyName {
		if err := s.packedMessage(b, depth); err != nil {
			return err
		}
	}
	var elements map[protowire.Number]int
	for len(b) > 0 {
		number, wire, size := protowire.ConsumeField(b)
		if size < 0 {
			return errDamaged
		}
		_, _, tagSize := protowire.ConsumeTag(b)
		f, err := s.fieldOf(d, number)
		if err != nil {
			return err
		}
		err = s.field(f, wire, b[tagSize:size], depth+1)
		if f.IsList() && f.Message() != nil {
			if elements == nil {
				elements = map[protowire.Number]int{}
			}
			err = jsonvalue.InElement(elements[number], err)
			elements[number]++
		}
		if err != nil {
			return jsonvalue.InField(string(f.Name()), err)
		}
		b = b[size:]
	}
	return nil
}

// countFields counts the fields that a message has in JSON even if it is empty.
func (s *scanner) countFields(d protoreflect.MessageDescriptor, depth int) error {
	values := 1
	for i := range d.Fields().Len() {
		if f := d.Fields().Get(i); !f.HasPresence() && !d.IsMapEntry() {
			values++
			s.names += len(f.Name())
			if f.Enum() != nil {
				s.names += len(f.Enum().Values().Get(0).Name())
			}
		}
	}
	if s.names > s.limit {
		return jsonvalue.TooLarge(s.limit)
	}
	return s.count.Add(values, depth)
}

func (s *scanner) fieldOf(d protoreflect.MessageDescriptor, number protowire.Number) (protoreflect.FieldDescriptor, error) {
	if f := d.Fields().ByNumber(number); f != nil {
		return f, nil
	}
	if extension, err := s.types.FindExtensionByNumber(d.FullName(), number); err == nil {
		return extension.TypeDescriptor(), nil
	}
	return nil, fmt.Errorf("%s has no field with the number %d; the record is damaged, or was written with another schema", d.FullName(), number)
}

// packedMessage checks the message inside an Any.
func (s *scanner) packedMessage(b []byte, depth int) error {
	const urlField, valueField = 1, 2
	var url, value []byte
	for len(b) > 0 {
		number, wire, size := protowire.ConsumeField(b)
		if size < 0 || wire != protowire.BytesType {
			return errDamaged
		}
		_, _, tagSize := protowire.ConsumeTag(b)
		switch content, _ := protowire.ConsumeBytes(b[tagSize:]); number {
		case urlField:
			url = content
		case valueField:
			value = content
		default: // the caller reports it
		}
		b = b[size:]
	}
	if len(url) == 0 && len(value) == 0 {
		return nil
	}
	packed, err := s.types.FindMessageByURL(string(url))
	if err != nil {
		return fmt.Errorf("the Any holds %.100q, which the schema neither defines nor imports", url)
	}
	return s.message(packed.Descriptor(), value, depth+1)
}

// field checks one occurrence of a field, without its tag.
func (s *scanner) field(f protoreflect.FieldDescriptor, wire protowire.Type, b []byte, depth int) error {
	want := wireTypeOf(f.Kind())
	if f.HasPresence() {
		s.names += len(f.Name())
	}
	if wire == want {
		return s.value(f, b, depth)
	}
	if !f.IsList() || wire != protowire.BytesType || want == protowire.StartGroupType {
		return errors.New("the value has another type than the field; the record is damaged, or was written with another schema")
	}
	packed, _ := protowire.ConsumeBytes(b)
	for len(packed) > 0 {
		size := protowire.ConsumeFieldValue(f.Number(), want, packed)
		if size < 0 {
			return errDamaged
		}
		if err := s.value(f, packed[:size], depth); err != nil {
			return err
		}
		packed = packed[size:]
	}
	return nil
}

// value checks a value that is complete, and has the field's wire type.
func (s *scanner) value(f protoreflect.FieldDescriptor, b []byte, depth int) error {
	if f.IsList() && f.Message() != nil {
		depth++ // the array
	}
	switch f.Kind() {
	case protoreflect.MessageKind:
		content, _ := protowire.ConsumeBytes(b)
		return s.message(f.Message(), content, depth)
	case protoreflect.GroupKind:
		content, _ := protowire.ConsumeGroup(f.Number(), b)
		return s.message(f.Message(), content, depth)
	case protoreflect.StringKind:
		if content, _ := protowire.ConsumeBytes(b); !utf8.Valid(content) {
			return errors.New("the string is not valid UTF-8")
		}
	case protoreflect.Int32Kind, protoreflect.EnumKind, protoreflect.Uint32Kind, protoreflect.Sint32Kind, protoreflect.BoolKind:
		n, _ := protowire.ConsumeVarint(b)
		if err := s.smallInteger(f, n); err != nil {
			return err
		}
	default:
	}
	if f.IsList() || f.HasPresence() { // countFields has the others
		return s.count.Add(1, depth)
	}
	return nil
}

// smallInteger refuses a value that the library would cut to fit its field.
func (s *scanner) smallInteger(f protoreflect.FieldDescriptor, n uint64) error {
	fits := n <= math.MaxUint32
	if f.Kind() == protoreflect.BoolKind {
		fits = n <= 1
	}
	if f.Kind() == protoreflect.Int32Kind || f.Kind() == protoreflect.EnumKind {
		fits = int64(n) == int64(int32(n))
	}
	if !fits {
		return fmt.Errorf("%d does not fit in the type %v", int64(n), f.Kind())
	}
	if f.Enum() != nil {
		if symbol := f.Enum().Values().ByNumber(protoreflect.EnumNumber(n)); symbol != nil {
			s.names += len(symbol.Name())
		}
	}
	if s.names > s.limit {
		return jsonvalue.TooLarge(s.limit)
	}
	return nil
}

func wireTypeOf(kind protoreflect.Kind) protowire.Type {
	switch kind {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.GroupKind:
		return protowire.StartGroupType
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	default:
		return protowire.VarintType
	}
}
