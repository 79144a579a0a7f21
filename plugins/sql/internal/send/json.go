package send

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
)

// jsonPath lists field names (strings) and array indexes (ints). It is empty, but not nil, for $.
type jsonPath []any

var pathSegment = regexp.MustCompile(`^(?:\.([^.\[\]*\s]+)|\[(\d{1,9})\]|\["([^"]*)"\]|\['([^']*)'\])`)

func parsePath(text string) (jsonPath, error) {
	rest, ok := strings.CutPrefix(text, "$")
	path := jsonPath{}
	for ok && rest != "" {
		m := pathSegment.FindStringSubmatch(rest)
		if ok = m != nil; !ok {
			break
		}
		if index, err := strconv.Atoi(m[2]); err == nil {
			path = append(path, index)
		} else {
			path = append(path, m[1]+m[3]+m[4])
		}
		rest = rest[len(m[0]):]
	}
	if !ok {
		return nil, fmt.Errorf(`%q is not a supported JSON path; use $, $.name, $.list[0] or $["unit price"], without wildcards`, text)
	}
	return path, nil
}

func (p jsonPath) String() string {
	var b strings.Builder
	b.WriteByte('$')
	for _, segment := range p {
		if name, ok := segment.(string); ok {
			b.WriteString("." + name)
		} else {
			fmt.Fprintf(&b, "[%d]", segment)
		}
	}
	return b.String()
}

// document is a valid JSON value. It is parsed only as deeply as lookups need, and only once.
type document struct {
	raw      json.RawMessage
	children map[any]*document
}

func newDocument(raw json.RawMessage) (*document, error) {
	if !utf8.Valid(raw) { // encoding/json would replace the bytes
		return nil, errors.New("the JSON is not valid UTF-8; add a charset step")
	}
	return &document{raw: raw}, nil
}

func (d *document) find(path jsonPath) (json.RawMessage, error) {
	for i, segment := range path {
		if _, named := segment.(string); named && d.raw[0] == '[' {
			return nil, fmt.Errorf("%s is an array, not an object; set rows to run the statement for each element", path[:i])
		}
		if err := d.parse(); err != nil {
			return nil, fmt.Errorf("%s: %w", path[:i], err)
		}
		if d = d.children[segment]; d == nil {
			return nil, fmt.Errorf("field %s %w", path, errMissing)
		}
	}
	return d.raw, nil
}

func (d *document) parse() error {
	if d.children != nil || d.raw[0] != '{' && d.raw[0] != '[' {
		return nil
	}
	decoder, children := json.NewDecoder(bytes.NewReader(d.raw)), map[any]*document{}
	_, err := decoder.Token()
	for i := 0; err == nil && decoder.More(); i++ {
		var key any = i
		if d.raw[0] == '{' {
			if key, err = decoder.Token(); err != nil {
				break
			}
		}
		if children[key] != nil {
			return fmt.Errorf("field %.60q occurs twice; correct the message", key)
		}
		child := &document{}
		children[key], err = child, decoder.Decode(&child.raw)
	}
	d.children = children
	return err
}

// jsonValue converts a JSON value other than null. Numbers keep their digits.
func jsonValue(raw json.RawMessage) (database.Value, error) {
	kind := database.Integer
	switch raw[0] {
	case '"':
		var text string
		if err := json.Unmarshal(raw, &text); err != nil {
			return database.Value{}, err
		}
		// encoding/json replaces an unpaired surrogate with U+FFFD.
		const replacement = string(utf8.RuneError)
		if n := strings.Count(text, replacement); n > 0 && n > bytes.Count(raw, []byte(replacement))+bytes.Count(bytes.ToLower(raw), []byte(`\ufffd`)) {
			return database.Value{}, errors.New(`the text has an unpaired surrogate (\ud800 to \udfff); correct the message`)
		}
		return database.Value{Kind: database.Text, Text: text}, nil
	case '{', '[':
		kind = database.JSON
	case 't', 'f':
		kind = database.Bool
	default:
		if bytes.ContainsAny(raw, ".eE") {
			kind = database.Decimal
		}
	}
	return database.Value{Kind: kind, Text: string(raw)}, nil
}
