package jsonscan

import (
	"errors"
	"fmt"
	"strings"
)

var errHalfSurrogate = errors.New("a string has an escape for half a UTF-16 surrogate pair, which is not a character; correct the value")

// NextSignificant is like [Scanner.Next], but skips Filler tokens.
func (s *Scanner) NextSignificant() (*Token, error) {
	for {
		if t, err := s.Next(); err != nil || t.Kind != Filler {
			return t, err
		}
	}
}

// ReadString decodes the key or string that starts with the current token, and consumes the rest of
// it. Unlike [Unquote], it never replaces a character.
func (s *Scanner) ReadString(maxBytes int) (string, error) {
	raw := s.token.Raw
	if s.state == inString {
		raw = append([]byte(nil), raw...)
	}
	for s.state == inString {
		t, err := s.Next()
		if err != nil {
			return "", err
		}
		if raw = append(raw, t.Raw...); len(raw) > maxBytes {
			return "", s.in.At(0, fmt.Errorf("a string exceeds the limit of %d MiB", maxBytes>>20))
		}
	}
	text, err := UnquoteExactly(raw)
	if err != nil {
		return "", s.in.At(0, err)
	}
	return text, nil
}

// UnquoteExactly is like [Unquote], but fails instead of replacing a character.
func UnquoteExactly(raw []byte) (string, error) {
	text := Unquote(raw)
	if len(text) != len(raw)-2 && strings.Contains(text, "\ufffd") {
		escapes := strings.ToLower(strings.ReplaceAll(string(raw), `\\`, ""))
		if strings.Count(text, "\ufffd") > strings.Count(escapes, "\ufffd")+strings.Count(escapes, `\ufffd`) {
			return "", errHalfSurrogate
		}
	}
	return text, nil
}

// AppendString appends text, which must be valid UTF-8, as a JSON string.
func AppendString(b []byte, text string) []byte {
	b, start := append(b, '"'), 0
	for i := range len(text) {
		c := text[i]
		if c >= ' ' && c != '"' && c != '\\' {
			continue
		}
		b, start = append(b, text[start:i]...), i+1
		if c >= ' ' {
			b = append(b, '\\', c)
		} else if n := strings.IndexByte("\n\r\t\b\f", c); n >= 0 {
			b = append(b, '\\', "nrtbf"[n])
		} else {
			b = fmt.Appendf(b, `\u%04x`, c)
		}
	}
	return append(append(b, text[start:]...), '"')
}
