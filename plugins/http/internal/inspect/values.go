package inspect

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

// maxValueBytes limits the text that is kept of one value.
const maxValueBytes = 16 << 10

// ErrMalformed is wrapped by the error for a body that cannot be parsed, and may be truncated.
var ErrMalformed = errors.New("the body is malformed")

// Field collects the value at a path from the tokens of one JSON document.
type Field struct {
	matcher jsonscan.Matcher
	// Found means that the document has the path, and TooLong that only the value's start was kept.
	Found, TooLong bool

	raw     []byte // without white space
	reading bool
}

// NewField returns a collector for a valid path.
func NewField(path jsonscan.Path) *Field { return &Field{matcher: jsonscan.Matcher{Path: path}} }

// Add must be called with every token of the document.
func (f *Field) Add(s *jsonscan.Scanner, t *jsonscan.Token) error {
	if t.Kind == jsonscan.Value {
		if starts, err := f.matcher.Match(s); err != nil {
			return err
		} else if starts {
			f.Found, f.reading = true, true
		}
	}
	if !f.reading || t.Kind == jsonscan.Filler && t.Raw[0] <= ' ' {
		return nil
	}
	if f.TooLong = f.TooLong || len(f.raw)+len(t.Raw) > maxValueBytes; !f.TooLong {
		f.raw = append(f.raw, t.Raw...)
	}
	f.reading = !t.Last || t.Depth > len(f.matcher.Path)
	return nil
}

// Text returns a string without its quotes and any other value as written. It returns "" for a
// value that is null, missing or too long.
func (f *Field) Text() string {
	switch {
	case !f.Found, f.TooLong, string(f.raw) == "null":
		return ""
	case f.raw[0] == '"':
		return jsonscan.Unquote(f.raw)
	}
	return string(f.raw)
}

// IsString reports whether the value is a JSON string.
func (f *Field) IsString() bool { return len(f.raw) > 0 && f.raw[0] == '"' }

// ScanJSON passes every token of a document to each visitor.
func ScanJSON(r io.Reader, visitors ...func(*jsonscan.Scanner, *jsonscan.Token) error) error {
	s, err := jsonscan.New(r, nil)
	if err != nil {
		return err
	}
	for {
		t, err := s.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("%w: invalid or incomplete JSON at %s", ErrMalformed, s.Position())
		}
		for _, visit := range visitors {
			if err := visit(s, t); err != nil {
				return err
			}
		}
	}
}

func checkJSON(r io.Reader, expression string, want Value) error {
	path, err := jsonscan.ParsePath(expression)
	if err != nil {
		return err
	}
	f := NewField(path)
	switch err := ScanJSON(r, f.Add); {
	case err != nil:
		return err
	case !f.Found, want == anyValue && f.Text() == "" && !f.TooLong:
		return fmt.Errorf("%s is missing", expression)
	case want != anyValue && (f.TooLong || Value(f.Text()) != want):
		return fmt.Errorf("%s is not %q", expression, want)
	}
	return nil
}

func checkXML(r io.Reader, expression string, want Value) error {
	path, err := xmlscan.ParsePath(expression, nil)
	if err != nil {
		return err
	}
	s, err := xmlscan.NewFrom(r, text.Source{Lenient: true})
	if err != nil {
		return fmt.Errorf("%w: the XML has an unsupported encoding", ErrMalformed)
	}
	var text []byte
	for matched, found := 0, false; ; { // matched counts the open elements that are on the path
		switch t, err := s.Next(); {
		case errors.Is(err, io.EOF) && found:
			return nil
		case errors.Is(err, io.EOF):
			return fmt.Errorf("%s is missing", expression)
		case err != nil:
			return fmt.Errorf("%w: invalid or incomplete XML at %s", ErrMalformed, s.Position())
		case t.Kind == xmlscan.Start && matched < len(path) && s.Depth() == matched+1 && path[matched].Matches(t.Name):
			matched, text = matched+1, text[:0]
		case t.Kind == xmlscan.Text && matched == len(path) && len(text) <= maxValueBytes:
			text = t.AppendText(text)
		case t.Kind == xmlscan.End && s.Depth() < matched:
			if matched == len(path) && want != anyValue && (len(text) > maxValueBytes || Value(bytes.TrimSpace(text)) != want) {
				return fmt.Errorf("%s is not %q", expression, want)
			}
			found = found || matched == len(path)
			matched--
		}
	}
}
