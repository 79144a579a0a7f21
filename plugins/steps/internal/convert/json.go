package convert

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

// jsonReader reads one or more documents, in each of which the path selects a record or an array of
// records.
type jsonReader struct {
	*row
	scanner  *jsonscan.Scanner
	matcher  jsonscan.Matcher
	envelope formats.JSONEnvelope
	// unmatched is set while the current document has had no match, and inArray inside a match.
	unmatched, inArray bool
	start              string
	raw                []byte
}

func (s settings) newJSONReader(content io.Reader, row *row) (reader, error) {
	path, err := jsonscan.ParsePath(s.Path)
	if err != nil {
		return nil, err
	}
	scanner, err := jsonscan.New(content, s.inputCharset())
	if err != nil {
		return nil, err
	}
	scanner.Sequence = true
	return &jsonReader{row: row, scanner: scanner, matcher: jsonscan.Matcher{Path: path}, envelope: formats.JSONEnvelope{Ignored: s.IgnoreElements}}, nil
}

func (r *jsonReader) position() string { return r.start }
func (r *jsonReader) skipped() int64   { return r.envelope.Skipped }

// at adds the current position to an error.
func (r *jsonReader) at(err error) error {
	if err == nil {
		return nil
	}
	return sdk.At(r.scanner.Position(), err)
}

func (r *jsonReader) next() ([]value, error) {
	for {
		t, err := r.scanner.Next()
		if err != nil {
			return nil, err
		}
		isRecord, err := r.startsRecord(t)
		switch {
		case err != nil:
			return nil, err
		case r.unmatched && t.Depth == 0 && t.Last:
			return nil, r.at(errors.New("the JSON has no value at path; check the setting"))
		case t.Depth == 0 && t.Last && r.envelope.Err() != nil:
			return nil, r.envelope.Err()
		case isRecord && t.Raw[0] != '{':
			return nil, r.at(fmt.Errorf("a record must be an object, but this is %s; check path", t.TypeName()))
		case isRecord:
			r.reset()
			r.start = r.scanner.Position()
			err := r.readObject()
			return r.values, err
		}
	}
}

func (r *jsonReader) startsRecord(t *jsonscan.Token) (bool, error) {
	if r.inArray || t.Kind != jsonscan.Value {
		r.inArray = r.inArray && t.Kind != jsonscan.Close
		return t.Kind == jsonscan.Value, nil
	}
	if t.Depth == 0 {
		r.matcher, r.unmatched = jsonscan.Matcher{Path: r.matcher.Path}, true
	}
	matched, err := r.matcher.Match(r.scanner)
	if r.envelope.Value(r.scanner, &r.matcher, t); !matched {
		return false, err
	}
	r.unmatched, r.inArray = false, t.Raw[0] == '['
	return !r.inArray, nil
}

// readObject reads the rest of an object. The scanner limits the depth of the recursion.
func (r *jsonReader) readObject() error {
	parent, unexpected := len(r.path), r.checkNested()
	for {
		t, err := r.scanner.Next()
		switch {
		case err != nil || t.Kind == jsonscan.Close:
			return err
		case t.Kind == jsonscan.Key:
			err = r.at(cmp.Or(unexpected, r.checkVarying(r.path[:parent]), r.enter(parent, jsonscan.Unquote(t.Raw))))
		case t.Kind == jsonscan.Value:
			err = r.readValue(t)
		}
		if err != nil {
			return err
		}
	}
}

func (r *jsonReader) readValue(t *jsonscan.Token) (err error) {
	switch first := t.Raw[0]; {
	case first == '{':
		return r.readObject()
	case first == '[' && r.lists[string(r.path)] && !r.unindexed[string(r.path)]:
		return r.readItems()
	case !r.wants(r.path) && (first != '[' || !r.unindexed[string(r.path)]):
		for depth := t.Depth; err == nil && (!t.Last || t.Depth > depth); {
			t, err = r.scanner.Next()
		}
		return err
	case first == '[':
		return r.at(r.repeatedError())
	case first == '"':
		return r.readString(t)
	case first == 'n':
		return r.store(value{kind: kindNull})
	case first == 't' || first == 'f':
		return r.store(value{kindBoolean, string(t.Raw)})
	}
	return r.store(value{kindNumber, string(t.Raw)})
}

func (r *jsonReader) store(v value) error { return r.at(r.set(v)) }

func (r *jsonReader) readString(t *jsonscan.Token) (err error) {
	for r.raw = append(r.raw[:0], t.Raw...); !t.Last; r.raw = append(r.raw, t.Raw...) {
		if err := r.checkRoom(len(r.raw)); err != nil {
			return r.at(err)
		}
		if t, err = r.scanner.Next(); err != nil {
			return err
		}
	}
	text := jsonscan.Unquote(r.raw)
	// Unquote turns half a surrogate pair into U+FFFD.
	if n := strings.Count(text, "\ufffd"); n > 0 {
		if raw := strings.ToLower(string(r.raw)); n > strings.Count(raw, "\ufffd")+strings.Count(raw, `\ufffd`) {
			return r.at(fmt.Errorf("field %q has an escape for half a UTF-16 surrogate pair, which is not a character; correct the value", r.path))
		}
	}
	return r.store(value{kindString, text})
}

type jsonFormatter struct {
	style, ending string
	keys          [][]byte
	records       int
}

func (s settings) newJSONFormatter(columns []column) *jsonFormatter {
	f := &jsonFormatter{style: s.JSONStyle, ending: s.lineEnding()}
	for _, c := range columns {
		f.keys = append(f.keys, append(appendJSONString(nil, c.Name), ':'))
	}
	return f
}

func (f *jsonFormatter) isArray() bool { return f.style == "" || f.style == "array" }

func (f *jsonFormatter) begin(b []byte) []byte {
	if f.isArray() {
		return append(b, '[')
	}
	return b
}

var errNotOneRecord = errors.New("json_style: object requires exactly one record; split the file first, or use json_style: array")

func (f *jsonFormatter) record(b []byte, values []value) ([]byte, error) {
	return f.item(b, func(b []byte) []byte { return f.appendObject(b, values) })
}

// item appends a record with the separators around it.
func (f *jsonFormatter) item(b []byte, appendRecord func([]byte) []byte) ([]byte, error) {
	if f.records++; f.style == "object" && f.records > 1 {
		return nil, errNotOneRecord
	}
	if !f.isArray() {
		return append(appendRecord(b), f.ending...), nil
	}
	if f.records > 1 {
		b = append(b, ',')
	}
	return appendRecord(append(b, f.ending...)), nil
}

func (f *jsonFormatter) appendObject(b []byte, values []value) []byte {
	b = append(b, '{')
	for i, v := range values {
		if i > 0 {
			b = append(b, ',')
		}
		switch b = append(b, f.keys[i]...); v.kind {
		case kindAbsent, kindNull:
			b = append(b, "null"...)
		case kindString:
			b = appendJSONString(b, v.text)
		default:
			b = append(b, v.text...)
		}
	}
	return append(b, '}')
}

func (f *jsonFormatter) end(b []byte) ([]byte, error) {
	switch {
	case f.style == "object" && f.records == 0:
		return nil, errNotOneRecord
	case !f.isArray():
		return b, nil
	case f.records > 0:
		b = append(b, f.ending...)
	}
	return append(append(b, ']'), f.ending...), nil
}

func appendJSONString(b []byte, text string) []byte {
	b = append(b, '"')
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r == '\n':
			b = append(b, `\n`...)
		case r == '\t':
			b = append(b, `\t`...)
		case r < ' ':
			b = fmt.Appendf(b, `\u%04x`, r)
		default:
			b = utf8.AppendRune(b, r)
		}
	}
	return append(b, '"')
}
