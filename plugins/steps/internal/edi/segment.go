package edi

import (
	"bytes"
	"strings"
	"unicode/utf8"
)

// separators are an interchange's delimiters. release is 0 if there is no release character.
type separators struct{ element, component, terminator, release byte }

// Segment is one segment. Only its Tag stays valid after the next segment is read.
type Segment struct {
	Tag string
	// raw includes the terminator and the line breaks after it. body has neither.
	raw, body  []byte
	separators separators
}

// Value returns a field without padding and release characters, or "" if it is absent.
func (s Segment) Value(f Field) string {
	raw := s.rawElement(f.element)
	if f.component > 0 {
		raw = s.separators.nth(raw, s.separators.component, f.component-1)
	}
	value := make([]byte, 0, 64)
	for i := 0; i < len(raw); i++ {
		if s.separators.isRelease(raw[i]) && i+1 < len(raw) {
			i++
		}
		value = append(value, raw[i])
	}
	if value = bytes.Trim(value, " "); utf8.Valid(value) {
		return string(value)
	}
	var latin1 strings.Builder // the most common 8-bit character set, EDIFACT's UNOC
	for _, c := range value {
		latin1.WriteRune(rune(c))
	}
	return latin1.String()
}

func (s Segment) element(n int) string { return s.Value(Field{element: n}) }

func (s Segment) rawElement(n int) []byte { return s.separators.nth(s.body, s.separators.element, n) }

// ending returns the terminator with the line breaks around it.
func (s Segment) ending() []byte {
	end := len(bytes.TrimRight(s.raw, "\r\n"))
	if !isLineBreak(s.separators.terminator) {
		end--
	}
	return s.raw[end:]
}

func (p separators) isRelease(c byte) bool { return c == p.release && c != 0 }

// index returns the offset of the first separator in b that is not released, or -1.
func (p separators) index(b []byte, separator byte) int {
	if p.release == 0 {
		return bytes.IndexByte(b, separator)
	}
	released := false
	for i, c := range b {
		switch {
		case c == separator && !released:
			return i
		case isLineBreak(c) && c != separator: // a wrapped line may break after a release character
		default:
			released = !released && c == p.release
		}
	}
	return -1
}

// nth returns the piece of b after n separators, or nil.
func (p separators) nth(b []byte, separator byte, n int) []byte {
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
		b = b[i+1:]
	}
}

// valid reports whether the separators are distinct and cannot be mistaken for data.
func (p separators) valid() bool {
	all := []byte{p.element, p.component, p.terminator, p.release}
	for i, c := range all[:3] {
		if isAlphanumeric(c) || c == ' ' || bytes.IndexByte(all[i+1:], c) >= 0 && c != 0 {
			return false
		}
	}
	return !isLineBreak(p.element) && !isAlphanumeric(p.release) && !isLineBreak(p.release)
}

func isLineBreak(c byte) bool { return c == '\r' || c == '\n' }

func isAlphanumeric(c byte) bool { return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' }
