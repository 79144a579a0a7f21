// Package xmlscan reads untrusted XML as a stream of tokens, in flat memory.
//
// It checks that the document is well-formed, including its namespaces. It applies an internal DTD
// subset within limits, and never fetches anything. Unlike encoding/xml, it limits the size of every
// token and returns each token's original text, so that callers can copy elements unchanged.
package xmlscan

import (
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/window"
)

// Limits on a document. Text and CDATA sections may have any size.
const (
	// MaxDepth is the maximum nesting of elements.
	MaxDepth = 256
	// MaxMarkupBytes is the maximum size of one tag, comment or processing instruction.
	MaxMarkupBytes = 4 << 20
	// MaxNameBytes is the maximum size of a name or a namespace URI.
	MaxNameBytes = 1024
	// MaxAttributes is the maximum number of attributes on an element, and of namespace
	// declarations in scope.
	MaxAttributes = 1000
)

// errShort means that the token continues past the buffered input.
var errShort = errors.New("incomplete token")

// Scanner reads one document.
type Scanner struct {
	in    *window.Window
	token Token
	size  int // of the token in the input
	err   error

	dtd        *dtd // nil without an internal subset
	expansions []expansion
	rewritten  []byte

	open  []element
	names []byte // the qualified names of the open elements
	scope scope

	selfClosed bool // the End token of an empty-element tag is due
	inCDATA    bool
	started    bool // a token has been read
	sawRoot    bool
	sawDoctype bool
}

// element is an open element.
type element struct {
	nameAt, colon int // where its name starts in Scanner.names, and the offset of the colon or -1
	space         string
	bindings      int // the size of the scope outside the element
}

// New returns a scanner for a document in any supported encoding. All tokens are UTF-8.
func New(r io.Reader) (*Scanner, error) { return NewWithCharset(r, nil) }

// NewWithCharset is like [New], but charset overrides the XML declaration unless it is nil.
func NewWithCharset(r io.Reader, charset *text.Charset) (*Scanner, error) {
	return NewFrom(r, text.Source{Given: charset})
}

// NewFrom is like [New], for a document about whose character set more is known.
func NewFrom(r io.Reader, source text.Source) (*Scanner, error) {
	source.XML = true
	r, _, err := window.Decode(r, source)
	if err != nil {
		return nil, err
	}
	return &Scanner{in: window.New(r, checkCharacters), open: make([]element, 0, 8), names: make([]byte, 0, 128)}, nil
}

// Next returns the next token, which is valid until the next call. It returns io.EOF after a
// complete, well-formed document. Other errors include the position.
//
// The XML declaration, the DOCTYPE, and white space outside the root element are skipped.
func (s *Scanner) Next() (*Token, error) {
	for s.err == nil {
		s.in.Discard(s.size)
		s.size = 0
		s.token.reset()
		if s.selfClosed {
			s.selfClosed = false
			s.closeElement()
			return &s.token, nil
		}
		if len(s.expansions) > 0 {
			if err := s.scanExpansion(); err != nil {
				s.err = s.in.At(0, err)
			} else if s.token.Kind != skipped {
				return &s.token, nil
			}
			continue
		}
		b := s.in.Bytes()
		n, err := s.scan(b)
		switch {
		case err == nil && n > MaxMarkupBytes && s.token.Kind != Text:
			s.err = s.in.At(0, errMarkupTooLong)
		case err == nil:
			s.started, s.token.Raw, s.size = true, b[:n], n
			if s.dtd != nil {
				s.dtd.budget += MaxExpansionRatio * int64(n)
				s.detachFromDTD()
			}
			if s.token.Kind != skipped {
				return &s.token, nil
			}
		case errors.Is(err, errShort):
			s.err = s.fill()
		default:
			s.err = s.in.At(n, err)
		}
	}
	return nil, s.err
}

// Depth returns the number of open elements: 1 after the root's Start token, and 0 after its End.
func (s *Scanner) Depth() int { return len(s.open) }

// Position returns where the current token starts, such as "line 3, column 5".
func (s *Scanner) Position() string { return s.in.Position(0) }

var errMarkupTooLong = fmt.Errorf("a tag or comment exceeds the limit of %d MiB; check for a missing quote or >", MaxMarkupBytes>>20)

// fill reads more input for an incomplete token.
func (s *Scanner) fill() error {
	pending := len(s.in.Bytes())
	if pending > MaxMarkupBytes {
		return s.in.At(0, errMarkupTooLong)
	}
	err := s.in.Fill()
	switch {
	case !errors.Is(err, io.EOF):
		return err
	case len(s.open) > 0:
		return s.in.At(pending, fmt.Errorf("the XML ends before <%s> is closed; the file may be truncated", short(s.openName())))
	case pending > 0:
		return s.in.At(pending, errors.New("the XML ends inside a tag or comment; the file may be truncated"))
	case !s.sawRoot:
		return errors.New("the message is not XML: it is empty or has no root element")
	}
	return io.EOF
}

// scan reads the token at the start of b. It returns the token's size, or the offset of an error.
func (s *Scanner) scan(b []byte) (int, error) {
	switch {
	case len(b) == 0:
		return 0, errShort
	case s.inCDATA:
		return s.scanCDATA(b, 0)
	case b[0] != '<' && len(s.open) > 0:
		return s.scanText(b)
	case b[0] != '<':
		return s.scanOutside(b)
	case len(b) < 2:
		return 0, errShort
	case b[1] == '/':
		return s.scanEndTag(b)
	case b[1] == '?':
		return s.scanInstruction(b)
	case b[1] == '!':
		return s.scanDeclaration(b)
	}
	return s.scanStartTag(b)
}

func (s *Scanner) scanOutside(b []byte) (int, error) {
	switch n := skipSpace(b, 0); {
	case n > 0:
		return n, nil
	case s.sawRoot:
		return 0, errors.New("the XML has text after the root element; remove it")
	}
	return 0, errors.New("the message is not XML: it has text before the first element")
}

func (s *Scanner) openName() []byte { return s.names[s.open[len(s.open)-1].nameAt:] }

// closeElement makes the current token the end of the innermost element.
func (s *Scanner) closeElement() {
	e := s.open[len(s.open)-1]
	s.token.Kind, s.token.Name = End, splitName(s.openName(), e.colon)
	s.token.Name.Space = e.space
	s.open, s.names = s.open[:len(s.open)-1], s.names[:e.nameAt]
	s.scope.truncate(e.bindings)
}

// short abbreviates a name for an error message.
func short(name []byte) string { return plaintext.Shorten(string(name), 64) }
