package send

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

func withDefaults(more settings) settings {
	all := settings{"driver": "mysql", "address": "127.0.0.1", "database": "d", "user": "u", "statement": "DO :a"}
	maps.Copy(all, more)
	return all
}

func TestInvalidSettingsAreRejected(t *testing.T) {
	for want, more := range map[string]settings{
		"never pasted":              {"statement": "DO '{{custom.a}}'"},
		"begin or end":              {"statement": "commit"},
		"must not begin":            {"driver": "sqlserver", "statement": "BEGIN TRAN; DELETE t; COMMIT"},
		"several statements":        {"statement": "DO 1; DO 2"},
		"commit implicitly":         {"statement": "TRUNCATE t"},
		"has no parameter :b":       {"parameters": settings{"b": "body"}},
		"optional":                  {"optional": []string{"b"}},
		"such as {value: EUR}":      {"parameters": settings{"a": "custom.order"}},
		"not a 64-bit integer":      {"parameters": settings{"a": settings{"value": "x"}}, "types": settings{"a": "integer"}},
		"or a constant":             {"parameters": settings{"a": settings{"valeu": "x"}}},
		"not a supported JSON path": {"parameters": settings{"a": "$amount"}},
		"a: use body":               {"parameters": settings{"a": 5}},
		"did you mean":              {"parameters": settings{"a": "{{fairlead.idd}}"}},
		"without wildcards":         {"rows": "$.lines[*]"},
		"use one of: binary":        {"types": settings{"a": "blob"}},
		"body together with rows":   {"rows": "$", "parameters": settings{"a": "body"}},
		"not a table name":          {"id_table": "a; b"},
	} {
		data, _ := json.Marshal(withDefaults(more))
		if _, err := sdk.DecodeProperties[Properties](data); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %q", more, err, want)
		}
	}
}

// bind returns the arguments of every row.
func bind(t testing.TB, more settings, content io.Reader, size int) (rows []string, err error) {
	t.Helper()
	p, err := sqltest.Decode[Properties](t, withDefaults(more)).compile()
	if err != nil {
		t.Fatal(err)
	}
	m := &sdk.Message{Parts: []sdk.MessagePart{{Size: int64(size)}}}
	err = p.eachRow(m, content, func(r boundRow) error {
		args := r.args
		rows = append(rows, fmt.Sprint(args...))
		return nil
	})
	return rows, err
}

func TestContentIsBoundOrRejectedWithItsCause(t *testing.T) {
	array, lines := settings{"rows": "$", "max_row_size": 1024}, settings{"rows": "$.o[1].lines"}
	typed := func(name string) settings { return settings{"types": settings{"a": name}} }
	source := func(s any) settings { return settings{"parameters": settings{"a": s}} }
	for _, c := range []struct {
		more       settings
		body, want string
	}{
		{array, "\ufeff[ {\"a\": 1e400},\r\n{\"a\": 18446744073709551615} ]\n", "[1e400 18446744073709551615]"},
		{lines, `{"lines": [{"a": 0}], "o": [{"lines": [{"a": 0}]}, {"x": 1e999, "lines": [{"a": 1}]}], "z": {}}`, "[1]"},
		{settings{"rows": "$", "parameters": settings{"a": "$"}}, `[1, "x", null, [2]]`, "[1 x <nil> [2]]"},
		{settings{"optional": []string{"a"}}, `{}`, "[<nil>]"},
		{nil, `{"a": "\ufffd\ud83d\ude00"}`, "[\ufffd😀]"},
		{typed("json"), `{"a": "x"}`, `["x"]`},
		{nil, `{"a": "\ud83d"}`, "half a UTF-16 surrogate"},
		{nil, "{\"a\": \"\xe4\"}", "not valid UTF-8"},
		{array, "[{\"a\": \"\xe4\"}]", "not valid UTF-8"},
		{nil, "\xff\xfe{\x00\"\x00a\x00\"\x00:\x007\x00}\x00", "[7]"},
		{source("$.b.Amount(EUR)"), `{"a": 1, "b": {"c": {"Amount(EUR)": 2}, "Amount(EUR)": {"x": [3, 4]}}}`, `[{"x": [3, 4]}]`},
		{source(`$["a.b"][1]`), `{"a.b": [1, "` + strings.Repeat("x", 70_000) + `y", 3]}`, "xxy]"},
		{source("$.b.c"), `{"b": {"d": 1}, "e": {"c": 2}}`, "field $.b.c is missing"},
		{settings{"parameters": settings{"a": "$.b.c"}, "optional": []string{"a"}}, `{"b": [{"c": 1}]}`, "$.b is an array"},
		{source(settings{"value": "O'Brien {{x}} $.a"}), "not JSON", "[O'Brien {{x}} $.a]"},
		{source(settings{"value": json.Number("1.10")}), "", "[1.10]"},
		{source(settings{"value": nil}), "", "[<nil>]"},
		{source(settings{}), "", "[<nil>]"},
		{nil, `<a/>`, "not valid JSON"},
		{nil, ``, "such as Kafka tombstones"},
		{nil, `[{"a": 1}]`, "set rows"},
		{nil, `{"a": 1, "a": 2}`, "appears twice"},
		{array, ``, "it is empty"},
		{array, `{"a": 1}`, "no array at $"},
		{array, `[] []`, "text after the first value"},
		{array, `["` + strings.Repeat("x", 1024) + `"]`, "larger than max_row_size"},
		{lines, `{"o": [0, {"lines": [], "lines": []}]}`, "appears twice"},
		{lines, strings.Repeat("[", 2000), "levels of nesting"},
		{settings{"max_row_size": 1024}, strings.Repeat(" ", 1025), "max_row_size is 1024"},
		{settings{"parameters": settings{"a": "body"}}, "\xe4", "declare the parameter as binary"},
		{typed("integer"), `{"a": 1.5}`, "not a 64-bit integer"},
		{typed("decimal"), `{"a": "1,5"}`, "not a decimal"},
		{typed("instant"), `{"a": "2026-01-01T00:00:00"}`, "not a time with a zone"},
		{typed("binary"), `{"a": "!"}`, "not base64"},
	} {
		rows, err := bind(t, c.more, strings.NewReader(c.body), len(c.body))
		got := fmt.Sprint(rows)
		if _, suspends := errors.AsType[contentError](err); suspends {
			got = err.Error()
		} else if err != nil {
			t.Errorf("%.60q: error %v would not suspend the message", c.body, err)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%.60q: got %s, want %s", c.body, got, c.want)
		}
	}
}

// endless repeats a text, and counts the bytes read.
type endless struct {
	text string
	read int
}

func (e *endless) Read(p []byte) (int, error) {
	n := copy(p, e.text[e.read%len(e.text):])
	e.read += n
	return n, nil
}

func TestRowsAreStreamed(t *testing.T) {
	const element = `{"a": 1},`
	source, count, enough := &endless{text: strings.Repeat(element, 1000)}, 0, errors.New("enough")
	err := readArray(io.MultiReader(strings.NewReader("["), source), nil, func(s *jsonscan.Scanner) error {
		if _, err := s.ReadValues(nil, 1024); err != nil {
			return err
		}
		if count++; source.read-count*len(element) > 128<<10 {
			t.Fatalf("%d bytes were read for %d rows", source.read, count)
		}
		if count == 50_000 {
			return enough
		}
		return nil
	})
	if !errors.Is(err, enough) {
		t.Error(err)
	}
	_, err = bind(t, settings{"rows": "$.a", "max_row_size": 1024}, io.MultiReader(strings.NewReader(`{"a": ["`), &endless{text: "x"}), 0)
	if err == nil || !strings.Contains(err.Error(), "max_row_size") {
		t.Errorf("an endless string: got %v", err)
	}
}

func FuzzRows(f *testing.F) {
	f.Add("$.a[0]", `{"a": [[{"b": "\u00e4"}, 1.5]], "c": null}`)
	f.Add(`$["a b"]`, `{"a b": [[`)
	f.Fuzz(func(t *testing.T, text, body string) {
		path, err := parsePath(text)
		if err != nil {
			return
		}
		err = readArray(strings.NewReader(body), path, func(s *jsonscan.Scanner) error {
			fields, err := s.ReadValues([]jsonscan.Path{path}, 1024)
			if err == nil && fields[0] != nil {
				jsonValue(fields[0])
			}
			return err
		})
		isUTF8 := !strings.Contains(body, "\x00")
		if err == nil && isUTF8 && !json.Valid([]byte(strings.TrimPrefix(body, utf8BOM))) {
			t.Errorf("accepted invalid JSON %q", body)
		}
	})
}
