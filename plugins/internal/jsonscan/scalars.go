package jsonscan

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

var errTokenTooLong = fmt.Errorf("a key or number exceeds the limit of %d bytes", MaxTokenBytes)

// checkUTF8 returns the size of the prefix of b that holds complete, valid characters.
func checkUTF8(b []byte) (int, error) {
	for i := 0; i < len(b); {
		if b[i] < utf8.RuneSelf {
			i++
			continue
		}
		if !utf8.FullRune(b[i:]) {
			return i, nil
		}
		_, n := utf8.DecodeRune(b[i:])
		if n == 1 {
			return i, errors.New("the JSON is not valid UTF-8; set encoding to its character set, such as windows-1252")
		}
		i += n
	}
	return len(b), nil
}

func skipSpace(b []byte) int {
	n := 0
	for n < len(b) && (b[n] == ' ' || b[n] == '\n' || b[n] == '\r' || b[n] == '\t') {
		n++
	}
	return n
}

func unexpected(b []byte, want state) error {
	r, _ := utf8.DecodeRune(b)
	return fmt.Errorf("invalid JSON: expected %s, found %q", expectations[want], r)
}

func (s *Scanner) scanKey(b []byte) (int, error) {
	n, closed, err := scanString(b, 1)
	switch {
	case err != nil:
		return n, err
	case n > MaxTokenBytes:
		return 0, errTokenTooLong
	case !closed:
		return 0, errShort
	}
	s.token.Kind, s.state, s.key = Key, wantColon, append(s.key[:0], b[:n]...)
	return n, nil
}

// scanStringValue reads as much of the string at b[start:] as is buffered.
func (s *Scanner) scanStringValue(b []byte, start int) (int, error) {
	n, closed, err := scanString(b, start)
	switch {
	case err != nil:
		return n, err
	case n == 0:
		return 0, errShort
	case closed:
		s.endValue()
	default:
		s.state = inString
	}
	return n, nil
}

// scanString reads from b[i:] through the closing quote, or as far as it can check.
func scanString(b []byte, i int) (end int, closed bool, _ error) {
	for ; i < len(b); i++ {
		switch c := b[i]; {
		case c == '"':
			return i + 1, true, nil
		case c < ' ':
			return i, false, fmt.Errorf("invalid JSON: a string contains %q; escape it, or add the missing quote", c)
		case c != '\\':
		case i+1 == len(b), b[i+1] == 'u' && i+6 > len(b):
			return i, false, nil
		case b[i+1] == 'u' && len(bytes.TrimLeft(b[i+2:i+6], "0123456789abcdefABCDEF")) == 0,
			strings.IndexByte(`"\/bfnrt`, b[i+1]) >= 0:
			i++
		default:
			return i, false, errors.New(`invalid JSON: a string has an unknown escape sequence; write a backslash as \\`)
		}
	}
	return i, false, nil
}

// scanWord reads a number, true, false or null.
func (s *Scanner) scanWord(b []byte) (int, error) {
	n := 0
	for n < len(b) && (b[n] >= '0' && b[n] <= '9' || b[n] >= 'a' && b[n] <= 'z' || b[n] == '.' || b[n] == '-' || b[n] == '+' || b[n] == 'E') {
		n++
	}
	switch word := b[:n]; {
	case n > MaxTokenBytes:
		return 0, errTokenTooLong
	case n == len(b) && (!s.atEOF || len(s.open) > 0):
		return 0, errShort
	case string(word) == "true", string(word) == "false", string(word) == "null", isNumber(word):
		s.endValue()
		return n, nil
	case n > 0 && b[0] <= '9':
		return 0, errors.New("invalid JSON: a number is malformed; if it has leading zeros, put it in quotes")
	}
	return 0, unexpected(b, s.state)
}

func isNumber(b []byte) bool {
	skip := func(chars string) bool {
		found := len(b) > 0 && strings.IndexByte(chars, b[0]) >= 0
		if found {
			b = b[1:]
		}
		return found
	}
	digits := func() bool {
		before := len(b)
		for len(b) > 0 && b[0] >= '0' && b[0] <= '9' {
			b = b[1:]
		}
		return len(b) < before
	}
	if skip("-"); !skip("0") && !digits() || skip(".") && !digits() {
		return false
	}
	if skip("eE") {
		skip("+-")
		return digits() && len(b) == 0
	}
	return len(b) == 0
}

// Unquote decodes a complete key or string that a [Scanner] has returned.
func Unquote(raw []byte) string {
	if bytes.IndexByte(raw, '\\') < 0 {
		return string(raw[1 : len(raw)-1])
	}
	b := make([]byte, 0, len(raw))
	for i := 1; i < len(raw)-1; i++ {
		c := raw[i]
		if c == '\\' {
			i++
			if c = unescaped[raw[i]]; c == 0 {
				var s string
				_ = json.Unmarshal(raw, &s) // the scanner has checked the syntax
				return s
			}
		}
		b = append(b, c)
	}
	return string(b)
}

// unescaped has the characters for the escapes other than \u. They are frequent in a string that holds JSON.
var unescaped = [256]byte{'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

// TypeName describes the value that starts with the token, such as "an object".
func (t *Token) TypeName() string {
	switch t.Raw[0] {
	case '{':
		return "an object"
	case '[':
		return "an array"
	case '"':
		return "a string"
	case 't', 'f':
		return "a boolean"
	case 'n':
		return "null"
	}
	return "a number"
}
