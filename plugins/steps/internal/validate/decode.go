package validate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// Limits on a document that is validated against a schema, which needs all of it in memory.
const (
	maxDocumentBytes  = 32 << 20
	maxDocumentValues = 1_000_000
	// maxExponentDigits keeps the validator's exact arithmetic cheap.
	maxExponentDigits = 3
)

var errTooLarge = fmt.Errorf("schema validation is limited to documents of %d MiB and %d values; put a split step before this one, and give the schema of one part", maxDocumentBytes>>20, maxDocumentValues)

// decoder builds the values that the validator takes. The scanner limits its recursion.
type decoder struct {
	*jsonscan.Scanner
	size, values int
}

func decode(r io.Reader, charset *text.Charset) (any, error) {
	s, err := jsonscan.New(r, charset)
	if err != nil {
		return nil, err
	}
	d := decoder{Scanner: s}
	document, _, err := d.value()
	if err != nil {
		return nil, err
	}
	return document, drain(d.next)
}

// next returns the next token that is not filler.
func (d *decoder) next() (*jsonscan.Token, error) {
	for {
		t, err := d.Next()
		if err != nil {
			return nil, err
		}
		if d.size += len(t.Raw); d.size > maxDocumentBytes || d.values > maxDocumentValues {
			return nil, errTooLarge
		}
		if t.Kind != jsonscan.Filler {
			return t, nil
		}
	}
}

// value returns the next value. ok is false at the end of an array.
func (d *decoder) value() (v any, ok bool, _ error) {
	t, err := d.next()
	if err != nil || t.Kind == jsonscan.Close {
		return nil, false, err
	}
	d.values += 1 + t.Depth/16 // the validator stores the whole path with each violation
	switch t.Raw[0] {
	case '{':
		v, err = d.object()
	case '[':
		v, err = d.array()
	case '"':
		v, err = d.text(t)
	case 't', 'f':
		v = t.Raw[0] == 't'
	case 'n':
	default:
		v = json.Number(t.Raw)
		if e := bytes.IndexAny(t.Raw, "eE"); e >= 0 && len(bytes.TrimLeft(t.Raw[e+1:], "+-0")) > maxExponentDigits {
			err = sdk.At(d.Position(), fmt.Errorf("a number's exponent exceeds the limit of %d digits", maxExponentDigits))
		}
	}
	return v, err == nil, err
}

func (d *decoder) object() (map[string]any, error) {
	object := map[string]any{}
	for {
		t, err := d.next()
		if err != nil || t.Kind == jsonscan.Close {
			return object, err
		}
		key := jsonscan.Unquote(t.Raw)
		if _, seen := object[key]; seen { // the receiver might use the value that was not validated
			return nil, sdk.At(d.Position(), fmt.Errorf("the key %.60q appears twice in one object; remove one", key))
		}
		if object[key], _, err = d.value(); err != nil {
			return nil, err
		}
	}
}

func (d *decoder) array() ([]any, error) {
	for array := []any{}; ; {
		v, ok, err := d.value()
		if !ok {
			return array, err
		}
		array = append(array, v)
	}
}

func (d *decoder) text(t *jsonscan.Token) (_ string, err error) {
	if t.Last {
		return jsonscan.Unquote(t.Raw), nil
	}
	raw := bytes.Clone(t.Raw)
	for !t.Last {
		if t, err = d.next(); err != nil {
			return "", err
		}
		raw = append(raw, t.Raw...)
	}
	return jsonscan.Unquote(raw), nil
}
