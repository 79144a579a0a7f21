package edi

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// separators are an interchange's delimiters. Each is one character, which in X12 may have several
// bytes. release is 0 if there is no release character.
type separators struct {
	element, component, terminator string
	release                        byte
	// repetition and decimal are as in UNA, or empty.
	repetition, decimal string
}

// Segment is one segment. Only its Tag stays valid after the next segment is read.
type Segment struct {
	Tag string
	// raw includes the terminator and the line breaks after it. body has neither.
	raw, body  []byte
	separators *separators
	decoder    *text.Decoder
}

// Value returns a field without padding and release characters, or "" if it is absent.
func (s Segment) Value(f Field) (string, error) {
	value, err := s.decoder.Decode([]byte(s.rawValue(f)))
	if err != nil {
		return "", fmt.Errorf("element %d of %s: %w", f.element, s.Tag, err)
	}
	return value, nil
}

// rawValue is [Segment.Value] without decoding, for codes and numbers.
func (s Segment) rawValue(f Field) string {
	raw := s.rawElement(f.element)
	if f.component > 0 {
		raw = s.separators.nth(raw, s.separators.component, f.component-1)
	}
	return string(bytes.Trim(s.separators.unescape(raw), " "))
}

func (p *separators) unescape(raw []byte) []byte {
	value := make([]byte, 0, len(raw))
	for i := 0; i < len(raw); i++ {
		if p.isRelease(raw[i]) && i+1 < len(raw) {
			i++
		}
		value = append(value, raw[i])
	}
	return value
}

func (s Segment) clone() Segment {
	s.raw, s.body = bytes.Clone(s.raw), bytes.Clone(s.body)
	return s
}

// written returns an element for use in another segment with the same separators.
func (s Segment) written(n int) string {
	raw := s.rawElement(n)
	if s.separators.release == 0 { // otherwise a space may be released
		raw = bytes.Trim(raw, " ")
	}
	return string(raw)
}

func (s Segment) element(n int) string { return s.rawValue(Field{element: n}) }

func (s Segment) rawElement(n int) []byte { return s.separators.nth(s.body, s.separators.element, n) }

// ending returns the terminator with the line breaks around it.
func (s Segment) ending() []byte {
	end := len(bytes.TrimRight(s.raw, "\r\n"))
	if !isLineBreak(s.separators.terminator[0]) {
		end -= len(s.separators.terminator)
	}
	return s.raw[end:]
}

// shortEnding is like ending, but without empty lines.
func (s Segment) shortEnding() []byte {
	if ending := s.ending(); len(ending) <= len(s.separators.terminator)+len("\r\n") {
		return ending
	}
	return []byte(s.separators.terminator)
}

func (p *separators) isRelease(c byte) bool { return c == p.release && c != 0 }

// index returns the offset of the first separator in b that is not released, or -1.
func (p *separators) index(b []byte, separator string) int {
	if p.release == 0 {
		return bytes.Index(b, []byte(separator))
	}
	released := false
	for i, c := range b {
		switch {
		case c == separator[0] && !released:
			return i
		case isLineBreak(c) && c != separator[0]: // a wrapped line may break after a release character
		default:
			released = !released && c == p.release
		}
	}
	return -1
}

// nth returns the piece of b after n separators, or nil.
func (p *separators) nth(b []byte, separator string, n int) []byte {
	for ; ; n-- {
		i := p.index(b, separator)
		switch {
		case n == 0 && i < 0:
			return b
		case n == 0:
			return b[:i]
		case i < 0:
			return nil
		}
		b = b[i+len(separator):]
	}
}

// valid reports whether the separators are distinct and cannot be mistaken for data.
func (p *separators) valid() bool {
	all := []string{p.element, p.component, p.terminator, string([]byte{p.release})}
	for i, s := range all[:3] {
		if c := s[0]; isAlphanumeric(c) || c == ' ' || slices.Contains(all[i+1:], s) && c != 0 {
			return false
		}
	}
	return !isLineBreak(p.element[0]) && !isAlphanumeric(p.release) && !isLineBreak(p.release)
}

func isLineBreak(c byte) bool { return c == '\r' || c == '\n' }

func isAlphanumeric(c byte) bool { return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' }
