package avro

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
)

// Encode appends the record that a JSON document stands for.
func (s *Schema) Encode(b, text []byte) ([]byte, error) {
	v, err := jsonvalue.Parse(text)
	if err != nil {
		return nil, err
	}
	e := encoder{out: b, limit: jsonvalue.MaxOutput(len(text))}
	if err := e.value(s, v, 0); err != nil {
		return nil, err
	}
	if s.kind == bytesKind { // see Decode
		_, size := binary.Varint(e.out[len(b):])
		return append(e.out[:len(b)], e.out[len(b)+size:]...), nil
	}
	return e.out, nil
}

type encoder struct {
	out   []byte
	limit int
	count jsonvalue.Counter
	// inDefault is set within a field's default, which is in the specification's JSON: it has no
	// logical types or names of branches, and each character of bytes stands for one byte.
	inDefault bool
}

func (e *encoder) value(s *Schema, v *jsonvalue.Value, depth int) error {
	if s.kind == unionKind {
		return e.union(s, v, depth)
	}
	if err := e.count.Add(1, depth); err != nil {
		return err
	}
	if e.inDefault && s.logical != nil {
		s = &Schema{kind: s.kind, name: s.name, size: s.size}
	}
	if err := e.content(s, v, depth); err != nil {
		return err
	}
	if len(e.out) > e.limit {
		return jsonvalue.TooLarge(e.limit)
	}
	return nil
}

func (e *encoder) content(s *Schema, v *jsonvalue.Value, depth int) error {
	if err := s.checkKind(v); err != nil {
		return err
	}
	switch s.kind {
	case booleanKind:
		e.out = append(e.out, 0)
		if v.Raw[0] == 't' {
			e.out[len(e.out)-1] = 1
		}
	case intKind, longKind:
		return e.integer(s, v)
	case floatKind, doubleKind:
		return e.float(s, v)
	case bytesKind, stringKind, fixedKind:
		return e.binary(s, v)
	case enumKind:
		i, ok := s.index[v.Text()]
		if !ok {
			return fmt.Errorf("%v is not a symbol of %s; use one of %.300s", v, s.name, strings.Join(s.symbols, ", "))
		}
		e.long(i)
	case recordKind:
		return e.record(s, v, depth)
	case arrayKind, mapKind:
		return e.block(s, v, depth)
	default: // null takes no space
	}
	return nil
}

func (s *Schema) checkKind(v *jsonvalue.Value) error {
	if v.Kind() == s.jsonKind() {
		return nil
	}
	if _, special := v.SpecialFloat(); special && (s.kind == floatKind || s.kind == doubleKind) {
		return nil
	}
	if t, ok := s.logical.(timeType); ok {
		return t.malformed(v)
	}
	if v.Kind() == jsonvalue.Null {
		return fmt.Errorf("the value is null, but the schema requires %s", s.jsonKind())
	}
	return fmt.Errorf("%v is %s, but the schema requires %s", v, v.Kind(), s.jsonKind())
}

func (e *encoder) long(n int) { e.out = binary.AppendVarint(e.out, int64(n)) }

func (e *encoder) integer(s *Schema, v *jsonvalue.Value) (err error) {
	var n int64
	if t, ok := s.logical.(timeType); ok {
		n, err = t.parse(v)
	} else {
		n, err = v.Int(s.bits())
	}
	e.out = binary.AppendVarint(e.out, n)
	return err
}

func (e *encoder) float(s *Schema, v *jsonvalue.Value) (err error) {
	f, special := v.SpecialFloat()
	switch {
	case special:
	case e.inDefault: // the schema's own value, which every reader rounds
		f, err = strconv.ParseFloat(string(v.Raw), s.bits())
	default:
		f, err = v.Float(s.bits())
	}
	if s.kind == floatKind {
		e.out = binary.LittleEndian.AppendUint32(e.out, math.Float32bits(float32(f)))
	} else {
		e.out = binary.LittleEndian.AppendUint64(e.out, math.Float64bits(f))
	}
	return err
}

func (e *encoder) binary(s *Schema, v *jsonvalue.Value) error {
	raw, err := e.bytesOf(s, v)
	switch {
	case err != nil:
		return err
	case s.kind != fixedKind:
		e.long(len(raw))
	case len(raw) != s.size:
		return fmt.Errorf("the value has %d bytes, but %s has %d", len(raw), s.name, s.size)
	}
	e.out = append(e.out, raw...)
	return nil
}

func (e *encoder) bytesOf(s *Schema, v *jsonvalue.Value) (raw []byte, err error) {
	switch logical, ok := s.logical.(bytesLogical); {
	case ok:
		return logical.parse(v)
	case s.kind == stringKind:
		return []byte(v.Text()), nil
	case e.inDefault:
		for _, c := range v.Text() {
			if c > math.MaxUint8 {
				return nil, fmt.Errorf("%q does not stand for a byte", c)
			}
			raw = append(raw, byte(c))
		}
		return raw, nil
	}
	if raw, err = base64.StdEncoding.Strict().DecodeString(v.Text()); err != nil {
		return nil, fmt.Errorf("%v is not base64, which the schema's binary type requires", v)
	}
	return raw, nil
}

func (e *encoder) record(s *Schema, v *jsonvalue.Value, depth int) error {
	members := make([]*jsonvalue.Value, len(s.fields))
	for i := range v.Items {
		member := &v.Items[i]
		position, ok := s.index[member.Name]
		if !ok {
			return jsonvalue.UnknownField(member.Name, s.name, s.fieldNames())
		}
		members[position] = member
	}
	for i, member := range members {
		if err := e.field(&s.fields[i], member, depth+1); err != nil {
			return jsonvalue.InField(s.fields[i].name, err)
		}
	}
	return nil
}

func (s *Schema) fieldNames() (names []string) {
	for _, f := range s.fields {
		names = append(names, f.name)
	}
	return names
}

// field writes a field's default if v is nil.
func (e *encoder) field(f *field, v *jsonvalue.Value, depth int) error {
	switch {
	case v != nil:
		return e.value(f.schema, v, depth)
	case f.fallback == nil:
		return errors.New("the field is missing, and the schema has no default for it")
	case e.inDefault:
		return e.value(f.schema, f.fallback, depth)
	}
	e.inDefault = true
	defer func() { e.inDefault = false }()
	if err := e.value(f.schema, f.fallback, depth); err != nil {
		return errors.New("the field is missing, and its default in the schema is unusable: " + err.Error())
	}
	return nil
}

// block writes an array or a map.
func (e *encoder) block(s *Schema, v *jsonvalue.Value, depth int) error {
	if len(v.Items) > 0 {
		e.long(len(v.Items))
	}
	for i := range v.Items {
		item := &v.Items[i]
		if s.kind == mapKind {
			e.long(len(item.Name))
			e.out = append(e.out, item.Name...)
		}
		switch err := e.value(s.items, item, depth+1); {
		case err != nil && s.kind == mapKind:
			return jsonvalue.InEntry(item.Name, err)
		case err != nil:
			return jsonvalue.InElement(i, err)
		}
	}
	e.long(0)
	return nil
}

func (e *encoder) union(s *Schema, v *jsonvalue.Value, depth int) error {
	if e.inDefault {
		return e.firstBranch(s, v, depth)
	}
	if s.isTagged() && v.Kind() == jsonvalue.Object {
		return e.namedBranch(s, v, depth)
	}
	var fitting []int
	for i, branch := range s.branches {
		// The only type of an optional field gets any value, because it has the better error.
		isOnlyType := !s.isTagged() && branch.kind != nullKind && v.Kind() != jsonvalue.Null
		if isOnlyType || branch.jsonKind() == v.Kind() {
			fitting = append(fitting, i)
		}
	}
	switch {
	case len(fitting) == 0:
		return fmt.Errorf("%v fits no type of the union (%.300s)", v, s.branchNames())
	case len(fitting) > 1:
		return s.ambiguous(v, s.branches[fitting[0]])
	}
	e.long(fitting[0])
	return e.value(s.branches[fitting[0]], v, depth)
}

// namedBranch writes an object such as {"shop.Canceled": {...}}.
func (e *encoder) namedBranch(s *Schema, v *jsonvalue.Value, depth int) error {
	if len(v.Items) == 1 {
		member := &v.Items[0]
		if i, ok := s.index[member.Name]; ok {
			e.long(i)
			return jsonvalue.InEntry(member.Name, e.value(s.branches[i], member, depth+1))
		}
	}
	return s.ambiguous(v, s.branches[len(s.branches)-1])
}

// firstBranch writes a default as the first type that accepts it.
func (e *encoder) firstBranch(s *Schema, v *jsonvalue.Value, depth int) error {
	start := len(e.out)
	for i, branch := range s.branches {
		e.long(i)
		err := e.value(branch, v, depth)
		if err == nil || errors.Is(err, jsonvalue.ErrTooMany) || errors.Is(err, jsonvalue.ErrTooDeep) {
			return err
		}
		e.out = e.out[:start]
	}
	return fmt.Errorf("%v fits no type of the union (%.300s)", v, s.branchNames())
}

func (s *Schema) ambiguous(v *jsonvalue.Value, example *Schema) error {
	return fmt.Errorf("%v is ambiguous in a union; name one of its types (%.300s), as in {%q: ...}", v, s.branchNames(), example.name)
}

func (s *Schema) branchNames() string {
	names := make([]string, len(s.branches))
	for i, branch := range s.branches {
		names[i] = branch.name
	}
	return strings.Join(names, ", ")
}
