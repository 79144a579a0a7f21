package amqp10

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"slices"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// Descriptors of body sections, and constructors of compound values.
var (
	sequenceSection = []byte{0x00, 0x53, 0x76}
	valueSection    = []byte{0x00, 0x53, 0x77}
)

const described, list32, map32 = 0x00, 0xd0, 0xd1

// bodyOf returns a received message's content.
func bodyOf(m *amqp.Message) (kind mq.BodyKind, body []byte, err error) {
	switch value := m.Value.(type) {
	case nil:
	case string:
		return mq.BodyText, []byte(value), nil
	case []byte:
		return mq.BodyBinaryValue, value, nil
	default:
		body, err = appendValue(slices.Clone(valueSection), value)
		return mq.BodyValue, body, err
	}
	for _, section := range m.Sequence {
		if body, err = appendValue(append(body, sequenceSection...), section); err != nil {
			return mq.BodySequence, nil, err
		}
	}
	switch {
	case len(m.Sequence) > 0:
		return mq.BodySequence, body, nil
	case len(m.Data) == 0:
		return mq.BodyNull, nil, nil
	}
	return mq.BodyBytes, bytes.Join(m.Data, nil), nil
}

// appendValue encodes a value. The library writes maps in random order, but a redelivered message
// must have the same content, so this function sorts them and leaves only scalars to the library.
func appendValue(out []byte, value any) ([]byte, error) {
	r := reflect.ValueOf(value)
	_, isList := value.([]any)
	switch {
	case r.Kind() == reflect.Map || isList || r.Kind() == reflect.Slice && r.Type().Elem().Kind() == reflect.Map:
		return appendCompound(out, r)
	case r.Kind() == reflect.Struct && r.Type().Name() == "DescribedType": // internal to the library
		out, err := appendValue(append(out, described), r.FieldByName("Descriptor").Interface())
		if err != nil {
			return nil, err
		}
		return appendValue(out, r.FieldByName("Value").Interface())
	case value == nil:
		value = amqp.Null{}
	}
	section, err := (&amqp.Message{Value: value}).MarshalBinary()
	if err != nil {
		return nil, fmt.Errorf("message body contains an unsupported AMQP value: %w", err)
	}
	return append(out, section[len(valueSection):]...), nil
}

// appendCompound encodes a list or a map.
func appendCompound(out []byte, r reflect.Value) ([]byte, error) {
	constructor, count := byte(list32), r.Len()
	if r.Kind() == reflect.Map {
		constructor, count = map32, 2*count
	}
	entries := make([][]byte, 0, r.Len())
	for key, value := range r.Seq2() {
		var entry []byte
		var err error
		if constructor == map32 {
			entry, err = appendValue(nil, key.Interface())
		}
		if err == nil {
			entry, err = appendValue(entry, value.Interface())
		}
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry)
	}
	if constructor == map32 {
		slices.SortFunc(entries, bytes.Compare)
	}
	content := bytes.Join(entries, nil)
	const countSize = 4
	if uint64(len(content)) > math.MaxUint32-countSize {
		return nil, fmt.Errorf("message body has %d bytes; AMQP allows 4 GiB", len(content))
	}
	out = binary.BigEndian.AppendUint32(append(out, constructor), uint32(len(content)+countSize))
	return append(binary.BigEndian.AppendUint32(out, uint32(count)), content...), nil
}

// setBody reverses bodyOf.
func setBody(out *amqp.Message, m *mq.Message) {
	if was, ok := m.Raw.(*amqp.Message); ok && m.BodyKind != mq.BodyNull { // a dead letter, perhaps of an Unfit message
		out.Data, out.Value, out.Sequence = was.Data, was.Value, was.Sequence
		return
	}
	switch m.BodyKind {
	case mq.BodyText:
		out.Value = string(m.Body)
	case mq.BodyBinaryValue:
		out.Value = m.Body
	case mq.BodyNull:
		out.Value = amqp.Null{} // RabbitMQ refuses a message without a body section
	case mq.BodyValue, mq.BodySequence:
		var decoded amqp.Message
		if decoded.UnmarshalBinary(m.Body) == nil && decoded.Data == nil && (decoded.Value != nil) != (decoded.Sequence != nil) {
			out.Value, out.Sequence = decoded.Value, decoded.Sequence
			return
		}
		m.Drop("queue.body_kind", "the content is no longer an AMQP value or sequence, so it is sent as bytes")
		fallthrough
	default:
		out.Data = [][]byte{m.Body}
	}
}
