package jq

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// ErrNotText is returned for a string that is not valid UTF-8.
var ErrNotText = errors.New("the result has a string that is not UTF-8; keep binary data in base64")

// Read decodes the record that starts with t.
func (p *Program) Read(s *jsonscan.Scanner, t *jsonscan.Token) (any, error) {
	p.order.startRecord()
	p.keys = p.keys[:0]
	p.parsedBytes = 0
	return p.readValue(s, t)
}

// maxParsedBytes limits the texts that parseSmall accepts per record, because their objects live until the next.
const maxParsedBytes = 1 << 20

// parseSmall is a fromjson that reads values and key order in one pass. It returns null for a text
// that gojq has to parse or to reject.
func (p *Program) parseSmall(v any, _ []any) any {
	text, _ := v.(string)
	if p.parsedBytes += len(text); p.parsedBytes > maxParsedBytes || !utf8.ValidString(text) {
		return nil
	}
	s := jsonscan.Of([]byte(text))
	t, err := s.NextSignificant()
	if err != nil {
		return nil
	}
	p.keys = p.keys[:0]
	parsed, err := p.readValue(s, t)
	if err != nil || ExpectEnd(s) != nil {
		return nil
	}
	return parsed
}

// ExpectEnd returns an error unless the scanner is at the end of its input.
func ExpectEnd(s *jsonscan.Scanner) error {
	s.Sequence = true
	if _, err := s.NextSignificant(); errors.Is(err, io.EOF) {
		return nil
	} else if err != nil {
		return err
	}
	return sdk.At(s.Position(), errors.New("the JSON has more than one value; for a message in JSON Lines, set input: lines"))
}

func (p *Program) readValue(s *jsonscan.Scanner, t *jsonscan.Token) (any, error) {
	switch t.Raw[0] {
	case '{':
		return p.readObject(s)
	case '[':
		return p.readArray(s)
	case '"':
		return s.ReadString(math.MaxInt)
	case 't', 'f':
		return t.Raw[0] == 't', nil
	case 'n':
		return nil, nil
	}
	return json.Number(t.Raw), nil
}

func (p *Program) readArray(s *jsonscan.Scanner) (any, error) {
	for items := []any{}; ; {
		t, err := s.NextSignificant()
		if err != nil || t.Kind == jsonscan.Close {
			return items, err
		}
		item, err := p.readValue(s, t)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
}

func (p *Program) readObject(s *jsonscan.Scanner) (any, error) {
	object, outer, key := map[string]any{}, len(p.keys), ""
	for {
		t, err := s.NextSignificant()
		switch {
		case err != nil:
		case t.Kind == jsonscan.Close:
			p.order.add(object, p.keys[outer:])
			p.keys = p.keys[:outer]
			return object, nil
		case t.Kind == jsonscan.Key:
			key, err = s.ReadString(math.MaxInt)
			if _, repeated := object[key]; repeated {
				err = sdk.At(s.Position(), fmt.Errorf("the key %.60q appears twice in one object; remove one", key))
			}
			p.keys = append(p.keys, key)
		default:
			object[key], err = p.readValue(s, t)
		}
		if err != nil {
			return nil, err
		}
	}
}

// Append appends a result as JSON on one line.
func (p *Program) Append(b []byte, v any) ([]byte, error) { return p.appendValue(b, v, 0) }

// toJSON returns null for a value that only gojq can write, such as NaN.
func (p *Program) toJSON(v any, _ []any) any {
	if text, err := p.Append(nil, v); err == nil {
		return string(text)
	}
	return nil
}

func (p *Program) appendValue(b []byte, v any, depth int) (_ []byte, err error) {
	if depth > jsonscan.MaxDepth {
		return nil, fmt.Errorf("the result exceeds the limit of %d levels of nesting", jsonscan.MaxDepth)
	}
	switch v := v.(type) {
	case nil:
		return append(b, "null"...), nil
	case bool:
		return strconv.AppendBool(b, v), nil
	case int:
		return strconv.AppendInt(b, int64(v), 10), nil
	case json.Number:
		return append(b, v...), nil
	case string:
		return appendString(b, v)
	case []any:
		b = append(b, '[')
		for i := 0; i < len(v) && err == nil; i++ {
			b, err = p.appendValue(separate(b, i), v[i], depth+1)
		}
		return append(b, ']'), err
	case map[string]any:
		b = append(b, '{')
		for i, keys := 0, p.order.keys(v); i < len(keys) && err == nil; i++ {
			if b, err = appendString(separate(b, i), keys[i]); err == nil {
				b, err = p.appendValue(append(b, ':'), v[keys[i]], depth+1)
			}
		}
		return append(b, '}'), err
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return nil, fmt.Errorf("the result has the number %v, which JSON cannot hold; check the program's arithmetic", v)
		}
	}
	number, err := gojq.Marshal(v)
	return append(b, number...), err
}

func appendString(b []byte, s string) ([]byte, error) {
	if !utf8.ValidString(s) {
		return nil, ErrNotText
	}
	return jsonscan.AppendString(b, s), nil
}

func separate(b []byte, index int) []byte {
	if index > 0 {
		return append(b, ',')
	}
	return b
}
