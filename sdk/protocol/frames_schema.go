package protocol

import (
	"sync"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

var (
	toAdapterSchema = sync.OnceValue(func() schema {
		return newSchema((&adapterpb.ToAdapterFrame{}).ProtoReflect().Descriptor())
	})
	fromAdapterSchema = sync.OnceValue(func() schema {
		return newSchema((&adapterpb.FromAdapterFrame{}).ProtoReflect().Descriptor())
	})
)

// schema lists the fields of a message type by number. It supplies the checks that vtprotobuf
// omits: UTF-8 in strings, and wire types and lengths inside map entries.
type schema []schemaField

type schemaField struct {
	kind   protoreflect.Kind // zero for an unused number
	nested schema            // of a message or map entry
}

// newSchema derives a schema from a message type, which must not contain itself.
func newSchema(message protoreflect.MessageDescriptor) schema {
	var s schema
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		for len(s) <= int(field.Number()) {
			s = append(s, schemaField{})
		}
		s[field.Number()].kind = field.Kind()
		if field.Kind() == protoreflect.MessageKind {
			s[field.Number()].nested = newSchema(field.Message())
		}
	}
	return s
}

// matches reports whether data is well formed, has only known fields with their declared wire
// types, and has valid UTF-8 in every string. Both codecs decode such data alike.
func (s schema) matches(data []byte) bool {
	for len(data) > 0 {
		number, wireType, n := protowire.ConsumeTag(data)
		if n < 0 || int(number) >= len(s) {
			return false
		}
		data = data[n:]
		if n = s[number].consume(wireType, data); n < 0 {
			return false
		}
		data = data[n:]
	}
	return true
}

// consume returns the length of the value at the start of data, or a negative number if the
// value does not match the field.
func (f *schemaField) consume(wireType protowire.Type, data []byte) int {
	switch f.kind {
	case protoreflect.BoolKind, protoreflect.EnumKind, protoreflect.Int32Kind,
		protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind:
		if wireType == protowire.VarintType {
			_, n := protowire.ConsumeVarint(data)
			return n
		}
	case protoreflect.Fixed64Kind, protoreflect.DoubleKind:
		if wireType == protowire.Fixed64Type {
			_, n := protowire.ConsumeFixed64(data)
			return n
		}
	case protoreflect.BytesKind, protoreflect.StringKind, protoreflect.MessageKind:
		if wireType != protowire.BytesType {
			return -1
		}
		value, n := protowire.ConsumeBytes(data)
		if f.kind == protoreflect.StringKind && !utf8.Valid(value) {
			return -1
		}
		if f.kind == protoreflect.MessageKind && !f.nested.matches(value) {
			return -1
		}
		return n
	}
	return -1
}
