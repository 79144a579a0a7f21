package hl7file

import (
	"encoding/hex"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// The positions of the delimiters in MSH-2.
const (
	component = iota
	repetition
	escape
	subcomponent
	truncation
)

// Path identifies a value. Its numbers count from 1, and are 0 if they were omitted.
type Path struct {
	tag                                                 string
	segment, field, repetition, component, subcomponent int
}

var pathSyntax = regexp.MustCompile(strings.ReplaceAll(`^([A-Z][A-Z0-9]{2})(?:\[#\])?[-.]#(?:\[#\])?(?:[-.]#)?(?:[-.]#)?$`, "#", `([1-9]\d{0,5})`))

// ParsePath parses a path such as PID-3.1 or OBX[2]-5[1].4.2.
func ParsePath(path string) (Path, error) {
	m := pathSyntax.FindStringSubmatch(strings.ToUpper(path))
	if m == nil {
		return Path{}, errors.New("must be a segment and a field number, such as PV1-2, PID-3.1 or OBX[2]-5; numbers start at 1")
	}
	p := Path{tag: m[1]}
	switch p.tag {
	case "FHS", "BHS", "BTS", "FTS":
		return p, errors.New("names a batch segment; only a message's own segments can be extracted")
	}
	for i, n := range []*int{&p.segment, &p.field, &p.repetition, &p.component, &p.subcomponent} {
		*n, _ = strconv.Atoi(m[i+2]) // 0 if absent
	}
	return p, nil
}

// Value returns the value at p, or "" if it is absent or null. The message must have no Problem.
func (m *Message) Value(p Path) (string, error) {
	field := p.field + 1 // after the tag
	if p.tag == "MSH" {
		if field = p.field; field <= 2 { // the delimiters themselves
			return m.header[field], nil
		}
	}
	// Only the value has to be valid. However, a double-byte character can end in a delimiter's byte.
	content, err := string(m.Content), error(nil)
	isDoubleByte := !m.decoder.Charset.IsSingleByte() && !m.decoder.Charset.IsUnicode()
	if isDoubleByte {
		content, err = m.decoder.Decode(m.Content)
	}
	value := piece(m.segment(content, p.tag, max(p.segment, 1)), m.header[1], field)
	value = piece(value, m.delimiter(repetition), max(p.repetition, 1))
	value = piece(value, m.delimiter(component), p.component)
	value = piece(value, m.delimiter(subcomponent), p.subcomponent)
	if !isDoubleByte {
		value, err = m.decoder.Decode([]byte(value))
	}
	switch {
	case err != nil, value == `""`:
		return "", err
	case strings.ContainsAny(value, m.delimiter(component)+m.delimiter(subcomponent)):
		return value, nil // unescaped data would look like more components
	}
	return m.unescape(value, m.resolve)
}

// segment returns the nth segment with a tag, or "".
func (m *Message) segment(content, tag string, n int) string {
	for s := range strings.SplitSeq(content, "\r") {
		if s = strings.TrimLeft(s, blank); piece(s, m.header[1], 1) == tag {
			if n--; n == 0 {
				return s
			}
		}
	}
	return ""
}

// delimiter returns a character of MSH-2, or "" if the message does not use it.
func (m *Message) delimiter(i int) string {
	if all := m.header[2]; i < len(all) {
		return all[i : i+1]
	}
	return ""
}

// piece returns the nth piece of s, or all of s if n is 0.
func piece(s, delimiter string, n int) string {
	if n == 0 || n == 1 && delimiter == "" {
		return s
	}
	if delimiter != "" {
		for p := range strings.SplitSeq(s, delimiter) {
			if n--; n == 0 {
				return p
			}
		}
	}
	return ""
}

// unescape resolves escape sequences. Those for which resolve returns "" stay.
func (m *Message) unescape(value string, resolve func(code string) (string, error)) (string, error) {
	var b strings.Builder
	for mark := m.delimiter(escape); mark != ""; {
		before, rest, _ := strings.Cut(value, mark)
		code, after, closed := strings.Cut(rest, mark)
		if !closed {
			break
		}
		resolved, err := resolve(code)
		if err != nil {
			return "", err
		}
		if resolved == "" {
			resolved = mark + code + mark
		}
		b.WriteString(before + resolved)
		value = after
	}
	return b.String() + value, nil
}

var escapedDelimiters = map[string]int{"S": component, "R": repetition, "E": escape, "T": subcomponent, "P": truncation}

func (m *Message) resolve(code string) (string, error) {
	switch i, isDelimiter := escapedDelimiters[code]; {
	case isDelimiter:
		return m.delimiter(i), nil
	case code == "F":
		return m.header[1], nil
	case code == ".br":
		return "\n", nil
	case strings.HasPrefix(code, "X"):
		if b, err := hex.DecodeString(code[1:]); err == nil {
			if m.given == text.UTF8 && !utf8.Valid(b) { // a conversion to UTF-8 does not change escapes
				return m.declaration.Decoder(nil).Decode(b)
			}
			return m.decoder.Decode(b)
		}
	}
	return "", nil
}
