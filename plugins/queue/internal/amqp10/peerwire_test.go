package amqp10_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
)

// The subset of the AMQP 1.0 type system (part 1 of the specification) that the scripted peer
// needs.

type (
	// symbol is an AMQP symbol.
	symbol string
	// described is a value with a numeric descriptor.
	described struct {
		code  uint64
		value any
	}
	pair struct{ key, value any }
	// pairs is a map.
	pairs []pair
)

func (m pairs) get(key any) any {
	for _, p := range m {
		if p.key == key {
			return p.value
		}
	}
	return nil
}

func appendValue(b []byte, v any) []byte {
	variable := func(code byte, data string) []byte {
		return append(binary.BigEndian.AppendUint32(append(b, code), uint32(len(data))), data...)
	}
	compound := func(code byte, items []any) []byte {
		var body []byte
		for _, item := range items {
			body = appendValue(body, item)
		}
		b = binary.BigEndian.AppendUint32(append(b, code), uint32(len(body)+4))
		return append(binary.BigEndian.AppendUint32(b, uint32(len(items))), body...)
	}
	switch v := v.(type) {
	case nil:
		return append(b, 0x40)
	case bool:
		if v {
			return append(b, 0x41)
		}
		return append(b, 0x42)
	case uint8:
		return append(b, 0x50, v)
	case uint16:
		return binary.BigEndian.AppendUint16(append(b, 0x60), v)
	case uint32:
		return binary.BigEndian.AppendUint32(append(b, 0x70), v)
	case uint64:
		return binary.BigEndian.AppendUint64(append(b, 0x80), v)
	case int64:
		return binary.BigEndian.AppendUint64(append(b, 0x81), uint64(v))
	case string:
		return variable(0xb1, v)
	case symbol:
		return variable(0xb3, string(v))
	case []byte:
		return variable(0xb0, string(v))
	case []any:
		return compound(0xd0, v)
	case pairs:
		var items []any
		for _, p := range v {
			items = append(items, p.key, p.value)
		}
		return compound(0xd1, items)
	case described:
		if v.code < 256 { // go-amqp accepts only the short form for the protocol's own types
			return appendValue(append(b, 0, 0x53, byte(v.code)), v.value)
		}
		b = binary.BigEndian.AppendUint64(append(b, 0, 0x80), v.code)
		return appendValue(b, v.value)
	}
	panic(fmt.Sprintf("no AMQP type for %T", v))
}

// fixed maps type codes to the sizes of fixed-width values.
var fixed = map[byte]int{
	0x56: 1, 0x50: 1, 0x51: 1, 0x52: 1, 0x53: 1, 0x54: 1, 0x55: 1, 0x60: 2, 0x61: 2,
	0x70: 4, 0x71: 4, 0x72: 4, 0x73: 4, 0x80: 8, 0x81: 8, 0x82: 8, 0x83: 8, 0x98: 16,
}

var errShort = errors.New("AMQP value is cut off")

// readValue returns the first value in b and the remaining bytes. Unsigned integers become
// uint64, and signed ones int64.
func readValue(b []byte) (v any, rest []byte, err error) {
	if len(b) == 0 {
		return nil, nil, errShort
	}
	code, b := b[0], b[1:]
	switch code {
	case 0x00:
		kind, after, err := readValue(b)
		if err != nil {
			return nil, nil, err
		}
		number, _ := kind.(uint64)
		v, rest, err = readValue(after)
		return described{number, v}, rest, err
	case 0x40:
		return nil, b, nil
	case 0x41, 0x42:
		return code == 0x41, b, nil
	case 0x43, 0x44:
		return uint64(0), b, nil
	case 0x45:
		return []any{}, b, nil
	}
	if size, ok := fixed[code]; ok {
		if len(b) < size {
			return nil, nil, errShort
		}
		return number(code, b[:size]), b[size:], nil
	}
	width := 1
	if code&0x10 != 0 { // 0xb., 0xd. and 0xf. have lengths of four bytes
		width = 4
	}
	if len(b) < width {
		return nil, nil, errShort
	}
	size := int(b[0])
	if width == 4 {
		size = int(binary.BigEndian.Uint32(b))
	}
	if b = b[width:]; len(b) < size {
		return nil, nil, errShort
	}
	v, err = compoundValue(code, width, b[:size])
	return v, b[size:], err
}

func number(code byte, b []byte) any {
	n := uint64(0)
	for _, one := range b {
		n = n<<8 | uint64(one)
	}
	switch code {
	case 0x56:
		return n == 1
	case 0x54, 0x55, 0x51:
		return int64(int8(n))
	case 0x61:
		return int64(int16(n))
	case 0x71:
		return int64(int32(n))
	case 0x81, 0x83:
		return int64(n)
	case 0x82:
		return math.Float64frombits(n)
	case 0x98:
		return string(b)
	}
	return n
}

func compoundValue(code byte, width int, b []byte) (any, error) {
	switch code &^ 0x10 {
	case 0xa0:
		return append([]byte{}, b...), nil
	case 0xa1:
		return string(b), nil
	case 0xa3:
		return symbol(b), nil
	case 0xe0:
		return nil, nil // the peer does not need arrays
	}
	if len(b) < width {
		return nil, errShort
	}
	b = b[width:] // skip the count, which the size implies
	var items []any
	for len(b) > 0 {
		item, rest, err := readValue(b)
		if err != nil {
			return nil, err
		}
		items, b = append(items, item), rest
	}
	if code&^0x10 != 0xc1 {
		return items, nil
	}
	m := pairs{}
	for i := 0; i+1 < len(items); i += 2 {
		m = append(m, pair{items[i], items[i+1]})
	}
	return m, nil
}

// wireFrame is one frame: a performative, which is a described list, followed by a message.
type wireFrame struct {
	sasl    bool
	channel uint16
	code    uint64
	fields  []any
	payload []byte
}

// field returns a field of the performative, or nil if it is omitted.
func (f *wireFrame) field(i int) any {
	if i < len(f.fields) {
		return f.fields[i]
	}
	return nil
}

func (f *wireFrame) number(i int) uint32 {
	n, _ := f.field(i).(uint64)
	return uint32(n)
}

func (f *wireFrame) flag(i int) bool {
	b, _ := f.field(i).(bool)
	return b
}

func readFrame(r io.Reader) (*wireFrame, error) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(head[:])
	if size < 8 || size > 1<<20 {
		return nil, fmt.Errorf("frame of %d bytes", size)
	}
	body := make([]byte, size-8)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, err
	}
	f := &wireFrame{sasl: head[5] == 1, channel: binary.BigEndian.Uint16(head[6:])}
	if len(body) == 0 {
		return f, nil // a heartbeat
	}
	v, rest, err := readValue(body)
	if err != nil {
		return nil, err
	}
	d, _ := v.(described)
	f.code, f.payload = d.code, rest
	f.fields, _ = d.value.([]any)
	return f, nil
}

func (f *wireFrame) bytes() []byte {
	b := []byte{0, 0, 0, 0, 2, 0, 0, 0}
	if f.sasl {
		b[5] = 1
	}
	binary.BigEndian.PutUint16(b[6:], f.channel)
	b = append(appendValue(b, described{f.code, f.fields}), f.payload...)
	binary.BigEndian.PutUint32(b, uint32(len(b)))
	return b
}
