package avro

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
)

var errTruncated = errors.New("the record ends too early; it is truncated, or was written with another schema")

// Decode returns the JSON of a record.
func (s *Schema) Decode(record []byte) ([]byte, error) {
	d := decoder{in: record, out: make([]byte, 0, 128+2*len(record)), limit: jsonvalue.MaxOutput(len(record))}
	if s.kind == bytesKind { // Confluent's serializers omit the length if that is the whole schema
		err := d.binary(s, record)
		return d.out, err
	}
	if err := d.value(s, 0); err != nil {
		return nil, err
	}
	if len(d.in) > 0 {
		return nil, fmt.Errorf("%d trailing bytes follow the record; it is damaged, or was written with another schema", len(d.in))
	}
	return d.out, nil
}

// TypeOf returns the full name of a record, enum or fixed, or else a name such as "string". For a union,
// it is the name of the branch that the record has, or "" if the record is damaged.
func (s *Schema) TypeOf(record []byte) string {
	if s.kind != unionKind {
		return s.name
	}
	d := decoder{in: record}
	i, err := d.choice("branch", len(s.branches))
	if err != nil {
		return ""
	}
	return s.branches[i].name
}

// decoder never allocates by a length that a record states. Its output grows with what it has read.
type decoder struct {
	in, out []byte
	limit   int
	count   jsonvalue.Counter
}

func (d *decoder) value(s *Schema, depth int) error {
	if s.kind == unionKind {
		return d.union(s, depth)
	}
	if err := d.count.Add(1, depth); err != nil {
		return err
	}
	if err := d.content(s, depth); err != nil {
		return err
	}
	if len(d.out) > d.limit {
		return jsonvalue.TooLarge(d.limit)
	}
	return nil
}

func (d *decoder) content(s *Schema, depth int) error {
	switch s.kind {
	case booleanKind:
		return d.boolean()
	case intKind, longKind:
		return d.integer(s)
	case floatKind, doubleKind:
		return d.float(s)
	case bytesKind, stringKind, fixedKind:
		raw, err := d.bytes(s)
		if err != nil {
			return err
		}
		return d.binary(s, raw)
	case enumKind:
		i, err := d.choice("symbol", len(s.symbols))
		if err == nil {
			d.out, err = jsonvalue.AppendString(d.out, s.symbols[i])
		}
		return err
	case recordKind:
		return d.record(s, depth)
	case arrayKind:
		return d.array(s, depth)
	case mapKind:
		return d.entries(s, depth)
	default:
		d.out = append(d.out, "null"...)
		return nil
	}
}

func (d *decoder) long() (int64, error) {
	n, size := binary.Varint(d.in)
	switch {
	case size == 0:
		return 0, errTruncated
	case size < 0:
		return 0, errors.New("an integer has more than 64 bits")
	}
	d.in = d.in[size:]
	return n, nil
}

func (d *decoder) take(n int64) ([]byte, error) {
	if n < 0 {
		return nil, fmt.Errorf("the length %d is negative", n)
	}
	if n > int64(len(d.in)) {
		return nil, errTruncated
	}
	taken := d.in[:n]
	d.in = d.in[n:]
	return taken, nil
}

// bytes reads a string, bytes or a fixed.
func (d *decoder) bytes(s *Schema) ([]byte, error) {
	if s.kind == fixedKind {
		return d.take(int64(s.size))
	}
	n, err := d.long()
	if err != nil {
		return nil, err
	}
	return d.take(n)
}

// choice reads the index of a symbol or a branch.
func (d *decoder) choice(what string, count int) (int, error) {
	i, err := d.long()
	if err == nil && (i < 0 || i >= int64(count)) {
		err = fmt.Errorf("the schema has no %s with the index %d", what, i)
	}
	return int(i), err
}

func (d *decoder) boolean() error {
	raw, err := d.take(1)
	if err != nil {
		return err
	}
	if raw[0] > 1 {
		return fmt.Errorf("%d is not a boolean", raw[0])
	}
	d.out = strconv.AppendBool(d.out, raw[0] == 1)
	return nil
}

func (d *decoder) integer(s *Schema) error {
	n, err := d.long()
	if err != nil {
		return err
	}
	if s.kind == intKind && n != int64(int32(n)) {
		return fmt.Errorf("%d does not fit in a 32-bit integer", n)
	}
	if t, ok := s.logical.(timeType); ok {
		d.out, err = t.appendJSON(d.out, n)
		return err
	}
	d.out = strconv.AppendInt(d.out, n, 10)
	return nil
}

func (d *decoder) float(s *Schema) error {
	raw, err := d.take(int64(s.bits() / 8))
	switch {
	case err != nil:
		return err
	case s.kind == floatKind:
		d.out = jsonvalue.AppendFloat(d.out, float64(math.Float32frombits(binary.LittleEndian.Uint32(raw))), 32)
	default:
		d.out = jsonvalue.AppendFloat(d.out, math.Float64frombits(binary.LittleEndian.Uint64(raw)), 64)
	}
	return nil
}

// bits returns the size of an int, long, float or double.
func (s *Schema) bits() int {
	if s.kind == intKind || s.kind == floatKind {
		return 32
	}
	return 64
}

// binary writes the content of a string, bytes or a fixed.
func (d *decoder) binary(s *Schema, raw []byte) (err error) {
	switch logical, ok := s.logical.(bytesLogical); {
	case ok:
		d.out, err = logical.appendJSON(d.out, raw)
	case s.kind == stringKind:
		d.out, err = jsonvalue.AppendString(d.out, raw)
	default:
		d.out = append(base64.StdEncoding.AppendEncode(append(d.out, '"'), raw), '"')
	}
	return err
}

func (d *decoder) record(s *Schema, depth int) error {
	d.out = append(d.out, '{')
	for i := range s.fields {
		f := &s.fields[i]
		if i > 0 {
			d.out = append(d.out, ',')
		}
		d.out = append(d.out, f.member...)
		if err := d.value(f.schema, depth+1); err != nil {
			return jsonvalue.InField(f.name, err)
		}
	}
	d.out = append(d.out, '}')
	return nil
}

func (d *decoder) union(s *Schema, depth int) error {
	i, err := d.choice("branch", len(s.branches))
	if err != nil {
		return err
	}
	branch := s.branches[i]
	if branch.kind == nullKind || !s.isTagged() {
		return d.value(branch, depth)
	}
	if err := d.count.Add(1, depth); err != nil {
		return err
	}
	d.out, _ = jsonvalue.AppendString(append(d.out, '{'), branch.name) // it comes from JSON
	d.out = append(d.out, ':')
	err = d.value(branch, depth+1)
	d.out = append(d.out, '}')
	return jsonvalue.InEntry(branch.name, err)
}

// blocks calls read for each element of an array or entry of a map, and separates their output.
func (d *decoder) blocks(read func(index int) error) error {
	for index := 0; ; {
		count, err := d.long()
		if err != nil || count == 0 {
			return err
		}
		if count < -jsonvalue.MaxValues || count > jsonvalue.MaxValues {
			return jsonvalue.ErrTooMany
		}
		size := int64(-1)
		if count < 0 { // the block states its size
			count = -count
			if size, err = d.long(); err != nil {
				return err
			}
		}
		before := len(d.in)
		for range count {
			if index > 0 {
				d.out = append(d.out, ',')
			}
			if err := read(index); err != nil {
				return err
			}
			index++
		}
		if actual := int64(before - len(d.in)); size >= 0 && size != actual {
			return fmt.Errorf("a block states a size of %d bytes, but has %d", size, actual)
		}
	}
}

func (d *decoder) array(s *Schema, depth int) error {
	d.out = append(d.out, '[')
	err := d.blocks(func(i int) error { return jsonvalue.InElement(i, d.value(s.items, depth+1)) })
	d.out = append(d.out, ']')
	return err
}

// entry is an entry of a map, and its place in the output.
type entry struct {
	key        []byte
	start, end int
}

// entries sorts a map by key, because writers use the arbitrary order of a hash table.
func (d *decoder) entries(s *Schema, depth int) error {
	d.out = append(d.out, '{')
	start := len(d.out)
	var all []entry
	err := d.blocks(func(int) (err error) {
		e := entry{start: len(d.out)}
		if e.key, err = d.bytes(s); err != nil {
			return err
		}
		if d.out, err = jsonvalue.AppendString(d.out, e.key); err != nil {
			return err
		}
		d.out = append(d.out, ':')
		if err := d.value(s.items, depth+1); err != nil {
			return jsonvalue.InEntry(string(e.key), err)
		}
		e.end = len(d.out)
		all = append(all, e)
		return nil
	})
	if err != nil {
		return err
	}
	slices.SortFunc(all, func(a, b entry) int { return bytes.Compare(a.key, b.key) })
	unsorted := bytes.Clone(d.out[start:])
	d.out = d.out[:start]
	for i, e := range all {
		if i > 0 && bytes.Equal(e.key, all[i-1].key) {
			return jsonvalue.InEntry(string(e.key), errors.New("the map has this key twice"))
		}
		if i > 0 {
			d.out = append(d.out, ',')
		}
		d.out = append(d.out, unsorted[e.start-start:e.end-start]...)
	}
	d.out = append(d.out, '}')
	return nil
}
