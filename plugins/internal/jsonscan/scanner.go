// Package jsonscan reads untrusted JSON as a stream of tokens, in flat memory.
//
// Unlike encoding/json, it returns every byte as written, streams long strings, and rejects invalid
// UTF-8 instead of replacing it.
package jsonscan

import (
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/window"
)

// Limits on a document. String values may have any size.
const (
	// MaxDepth is the maximum nesting of arrays and objects.
	MaxDepth = 256
	// MaxTokenBytes is the maximum size of a key or a number.
	MaxTokenBytes = 4 << 10
)

// Kind is the type of a token.
type Kind uint8

// Token kinds.
const (
	// Filler is white space, a comma, or a colon.
	Filler Kind = iota
	Key
	// Value is the first token of a value: {, [, a number, a literal, or the start of a string.
	Value
	// More continues a long string.
	More
	// Close is } or ].
	Close
)

// Token is a piece of a document.
type Token struct {
	Kind Kind
	// Raw is the token as written. It is valid until the next call to [Scanner.Next].
	Raw []byte
	// Depth is the number of arrays and objects around the token.
	Depth int
	// Last is set on the last token of a value.
	Last bool
}

// state is what the scanner expects next.
type state uint8

const (
	wantValue state = iota
	wantValueOrClose
	wantKey
	wantKeyOrClose
	wantColon
	wantCommaOrClose
	wantEnd
	inString
)

var expectations = [...]string{"a value", "a value or ]", "a key in double quotes", "a key in double quotes or }", "a colon", "a comma or a closing bracket"}

// errShort means that the token continues past the buffered input.
var errShort = errors.New("incomplete token")

// Scanner reads one document.
type Scanner struct {
	// Sequence allows any number of documents in a row, as in JSON Lines.
	Sequence bool

	in    *window.Window
	token Token
	state state
	open  []container
	key   []byte // the latest key, with its quotes
	atEOF bool
	err   error
}

type container struct {
	closer byte
	values int
}

// New returns a scanner that decodes charset, or UTF-8 if that is nil. A byte order mark overrides
// it. All tokens are UTF-8.
func New(r io.Reader, charset *text.Charset) (*Scanner, error) {
	r, _, err := window.Decode(r, text.Source{Given: charset})
	if err != nil {
		return nil, err
	}
	return &Scanner{in: window.New(r, checkUTF8)}, nil
}

// Of returns a scanner for a document in memory, which must be valid UTF-8.
func Of(document []byte) *Scanner { return &Scanner{in: window.Of(document)} }

// Next returns the next token, or io.EOF after a complete document. Other errors include the
// position.
func (s *Scanner) Next() (*Token, error) {
	s.in.Discard(len(s.token.Raw))
	for s.err == nil {
		s.token = Token{Depth: len(s.open)}
		b := s.in.Bytes()
		switch n, err := s.scan(b); {
		case err == nil:
			s.token.Raw = b[:n]
			return &s.token, nil
		case errors.Is(err, errShort):
			s.err = s.fill()
		default:
			s.err = s.in.At(n, err)
		}
	}
	return nil, s.err
}

// Position returns where the current token starts, such as "line 3, column 5".
func (s *Scanner) Position() string { return s.in.Position(0) }

func (s *Scanner) fill() error {
	switch {
	case s.atEOF && s.state == wantEnd:
		return io.EOF
	case s.atEOF && s.state == wantValue && len(s.open) == 0 && len(s.in.Bytes()) == 0:
		if s.Sequence {
			return io.EOF
		}
		return errors.New("the message is not JSON: it is empty")
	case s.atEOF:
		return s.in.At(len(s.in.Bytes()), errors.New("the JSON is incomplete; the file may be truncated"))
	}
	err := s.in.Fill()
	if s.atEOF = errors.Is(err, io.EOF); s.atEOF {
		return nil // scan again, because the end of the input completes a number
	}
	return err
}

// scan reads the token at the start of b. It returns the token's size, or the offset of an error.
func (s *Scanner) scan(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, errShort
	}
	if s.state == inString {
		s.token.Kind = More
		return s.scanStringValue(b, 0)
	}
	if n := skipSpace(b); n > 0 {
		return n, nil
	}
	if s.state == wantEnd && s.Sequence {
		s.state = wantValue
	}
	switch c := b[0]; {
	case s.state == wantEnd:
		return 0, errors.New("the JSON has text after the first value; for JSON Lines, split with format: lines first")
	case s.state == wantColon && c == ':':
		s.state = wantValue
		return 1, nil
	case s.state == wantCommaOrClose && c == ',':
		if s.state = wantValue; s.open[len(s.open)-1].closer == '}' {
			s.state = wantKey
		}
		return 1, nil
	case (s.state == wantCommaOrClose || s.state == wantKeyOrClose || s.state == wantValueOrClose) && c == s.open[len(s.open)-1].closer:
		s.open = s.open[:len(s.open)-1]
		s.token.Kind, s.token.Depth = Close, len(s.open)
		s.endValue()
		return 1, nil
	case (s.state == wantKey || s.state == wantKeyOrClose) && c == '"':
		return s.scanKey(b)
	case s.state == wantValue || s.state == wantValueOrClose:
		n, err := s.scanValue(b)
		if s.token.Kind = Value; err == nil && s.token.Depth > 0 {
			s.open[s.token.Depth-1].values++
		}
		return n, err
	}
	return 0, unexpected(b, s.state)
}

func (s *Scanner) scanValue(b []byte) (int, error) {
	switch {
	case b[0] == '"':
		return s.scanStringValue(b, 1)
	case b[0] != '{' && b[0] != '[':
		return s.scanWord(b)
	case len(s.open) == MaxDepth:
		return 0, fmt.Errorf("the JSON exceeds the limit of %d levels of nesting", MaxDepth)
	case b[0] == '{':
		s.open, s.state = append(s.open, container{closer: '}'}), wantKeyOrClose
	default:
		s.open, s.state = append(s.open, container{closer: ']'}), wantValueOrClose
	}
	return 1, nil
}

func (s *Scanner) endValue() {
	if s.token.Last, s.state = true, wantCommaOrClose; len(s.open) == 0 {
		s.state = wantEnd
	}
}
