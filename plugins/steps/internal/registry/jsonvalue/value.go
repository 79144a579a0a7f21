// Package jsonvalue is the JSON side of the Avro and Protobuf conversions: a tree that keeps every
// number as written, errors with a field's path, and the limits of one record.
package jsonvalue

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
)

// Kinds of values.
const (
	Null    = "null"
	Boolean = "a boolean"
	Number  = "a number"
	String  = "a string"
	Array   = "an array"
	Object  = "an object"
)

// Value is a JSON value.
type Value struct {
	// Name is set for a member of an object.
	Name string
	// Raw is the value's text in the parsed document.
	Raw []byte
	// Items has the elements of an array, or the members of an object.
	Items []Value
}

// Parse parses a document that has exactly one value. It refuses repeated member names and invalid UTF-8.
func Parse(text []byte) (*Value, error) {
	p := parser{text: text, decoder: jsontext.NewDecoder(bytes.NewBuffer(text))}
	v, err := p.value(0)
	if errors.Is(err, io.EOF) {
		return nil, errors.New("the content is empty, but must be JSON")
	}
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		return nil, fmt.Errorf("invalid JSON at byte %d: %w", syntax.ByteOffset+1, syntax.Err)
	}
	if err != nil {
		return nil, err
	}
	if rest := bytes.TrimLeft(text[p.decoder.InputOffset():], " \t\r\n"); len(rest) > 0 {
		return nil, fmt.Errorf("the JSON value ends at byte %d, but more content follows", p.decoder.InputOffset())
	}
	return &v, nil
}

type parser struct {
	text    []byte
	decoder *jsontext.Decoder
	count   Counter
}

func (p *parser) value(depth int) (v Value, err error) {
	if err := p.count.Add(1, depth); err != nil {
		return v, err
	}
	kind := p.decoder.PeekKind()
	if kind != '{' && kind != '[' {
		raw, err := p.decoder.ReadValue()
		end := int(p.decoder.InputOffset())
		return Value{Raw: p.text[end-len(raw) : end]}, err
	}
	if _, err := p.decoder.ReadToken(); err != nil {
		return v, err
	}
	start := p.decoder.InputOffset() - 1
	for next := p.decoder.PeekKind(); next != '}' && next != ']'; next = p.decoder.PeekKind() {
		var name string
		if kind == '{' {
			token, err := p.decoder.ReadToken()
			if err != nil {
				return v, err
			}
			name = token.String()
		}
		item, err := p.value(depth + 1)
		if err != nil {
			return v, err
		}
		item.Name = name
		v.Items = append(v.Items, item)
	}
	_, err = p.decoder.ReadToken()
	v.Raw = p.text[start:p.decoder.InputOffset()]
	return v, err
}

// Kind returns one of the kinds, in the words that errors use. A nil Value is [Null].
func (v *Value) Kind() string {
	if v == nil {
		return Null
	}
	switch v.Raw[0] {
	case 'n':
		return Null
	case 't', 'f':
		return Boolean
	case '"':
		return String
	case '[':
		return Array
	case '{':
		return Object
	}
	return Number
}

// Text returns the content of a string, or "" for any other kind.
func (v *Value) Text() string {
	if v.Kind() != String {
		return ""
	}
	text, _ := jsontext.AppendUnquote(nil, v.Raw) // Parse has checked it
	return string(text)
}

// Member returns a member of an object, or nil.
func (v *Value) Member(name string) *Value {
	if v.Kind() != Object {
		return nil
	}
	for i := range v.Items {
		if v.Items[i].Name == name {
			return &v.Items[i]
		}
	}
	return nil
}

// String returns the start of the value's text, for errors.
func (v *Value) String() string {
	const maxShown = 60
	if len(v.Raw) > maxShown {
		return string(bytes.ToValidUTF8(v.Raw[:maxShown], nil)) + "..."
	}
	return string(v.Raw)
}

// AppendString appends text as a JSON string. It returns an error if text is not valid UTF-8.
func AppendString[T ~string | ~[]byte](b []byte, text T) ([]byte, error) {
	b, err := jsontext.AppendQuote(b, text)
	if err != nil {
		return b, errors.New("the string is not valid UTF-8")
	}
	return b, nil
}
