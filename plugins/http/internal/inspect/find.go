package inspect

import (
	"bytes"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

// The ledger stores idempotency keys that these functions have found, so their results must not change.

// ErrNoValue means that a path leads to something other than a single value.
var ErrNoValue = errors.New("the body has no single value at the path")

// FindJSON returns the first string or number at a path of names and indexes, or "" if it is absent or null.
func FindJSON(r io.Reader, names []string) (string, error) {
	s, err := jsonscan.New(r, nil)
	if err != nil {
		return "", err
	}
	switch t, err := s.Seek(jsonscan.Keys(names...)); {
	case t == nil, t.Raw[0] == 'n':
		return "", err
	case t.Raw[0] == '"':
		return s.ReadString(1 << 20)
	case t.Raw[0] <= '9':
		return string(t.Raw), nil
	}
	return "", ErrNoValue
}

// FindXML returns the text of an element, or "" if it is absent. It ignores namespaces, and follows
// the first element with each name. charset overrides the declaration unless it is nil.
func FindXML(r io.Reader, charset *text.Charset, names []string) (string, error) {
	s, err := xmlscan.NewFrom(r, text.Source{Given: charset, Lenient: true}) // mislabeled text must not hide the value
	if err != nil {
		return "", err
	}
	var value []byte
	for matched := 0; ; {
		switch t, err := s.Next(); {
		case err != nil:
			return "", err
		case t.Kind == xmlscan.Start && matched == len(names):
			return "", ErrNoValue
		case t.Kind == xmlscan.Start && s.Depth() == matched+1 && string(t.Name.Local) == names[matched]:
			matched++
		case t.Kind == xmlscan.Text && matched == len(names):
			value = t.AppendText(value)
		case t.Kind == xmlscan.Start && matched == 0, t.Kind == xmlscan.End && s.Depth() < matched:
			return string(bytes.TrimSpace(value)), nil
		}
	}
}
