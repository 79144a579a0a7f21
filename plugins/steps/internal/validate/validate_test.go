package validate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

// check runs each message, and expects an error that contains its value, or none for "".
func check(t *testing.T, c steptest.Config, messages map[string]string) {
	t.Helper()
	s, err := steptest.Open(t, Step(), c)
	if err != nil {
		t.Fatal(err)
	}
	for content, want := range messages {
		out, err := s.Run(t.Context(), steptest.Input{Content: []byte(content)})
		switch {
		case (err != nil) != (want != ""), err != nil && !strings.Contains(err.Error(), want):
			t.Errorf("%.60q: got %v, want %q", content, err, want)
		case err != nil && strings.Contains(err.Error(), "SECRET"):
			t.Errorf("the error quotes a value: %v", err)
		case err == nil && string(out[0].Content) != content:
			t.Errorf("%.60q: the content changed", content)
		}
	}
}

func TestWellFormedness(t *testing.T) {
	check(t, steptest.Config{With: with{"format": "xml"}}, map[string]string{
		"\uFEFF<a/>": "", "<a>\n<b></a>": "line 2, column 4: expected </b>", "<a/><a/>": "more than one root", "": "empty",
	})
	check(t, steptest.Config{With: with{"format": "json"}}, map[string]string{
		"\uFEFF{}": "", "[\x001\x00]\x00": "", `{"a":1`: "truncated", "{}x": "after the first value", "": "empty",
	})
	check(t, steptest.Config{With: with{"format": "csv"}}, map[string]string{
		"a;b\r\n1;\"x\ny\"\r\n": "", "a,b\n1,2\n3\n4,5\n": "line 3: expected 2 fields", "": "empty",
	})
}

var schemas = map[string][]byte{
	"s/order 1.json": []byte("\uFEFF" + `{"type":"object","required":["id"],"additionalProperties":false,"properties":{
		"id":{"type":"string","pattern":"^A"},"day":{"format":"date"},"lines":{"items":{"$ref":"../common/line.json"}}}}`),
	"common/line.json": []byte(`{"properties":{"amount":{"$ref":"https://schemas.invalid/money"}}}`),
	"money.json":       []byte(`{"$id":"https://schemas.invalid/money","multipleOf":0.01,"maximum":9007199254740992}`),
}

func TestSchema(t *testing.T) {
	messages := map[string]string{
		`{"id":"A` + strings.Repeat("é", 3000) + `","day":"2024-02-29","lines":[{"amount":19.99},null,[]]}`: "",

		`{}`:                        "/: the message does not match the schema: missing property 'id'",
		`{"id":"SECRET"}`:           "/id: the message does not match the schema: does not match the pattern ^A",
		`{"id":"A","day":"SECRET"}`: "is not a valid date",
		`{"id":"B","id":"A"}`:       "appears twice",
		`{"id":"A"} {}`:             "after the first value",
		`[1e999999999]`:             "exponent",

		`{"id":"A","lines":[{"amount":9007199254740993}]}`:   "/lines/0/amount: the message does not match the schema: must be at most 9007199254740992",
		`{"id":1,"x":1,"day":"","lines":[{"amount":0.001}]}`: "'x' not allowed; at /day: is not a valid date; at /id: got number, want string; and 1 more",
	}
	if large := testsize.Pick(t, false, true); large {
		messages["["+strings.Repeat("0,", maxDocumentValues)+"0]"] = "1000000 values"
		messages[`"`+strings.Repeat("x", maxDocumentBytes)+`"`] = "32 MiB"
		messages[`{"id":"A","lines":[`+strings.Repeat(`[1,2,3,4,5,6,7,"`+strings.Repeat("x", 170)+`"],`, 100_000)+`null]}`] = ""
	}
	check(t, steptest.Config{With: with{"format": "json", "schema": "./s/order 1.json"}, Files: schemas}, messages)
}

func TestUnusableSchemasAreRefusedInAdvance(t *testing.T) {
	onDisk := filepath.Join(t.TempDir(), "disk.json")
	if err := os.WriteFile(onDisk, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{
		"disk.json":    []byte(`{"$ref":"file://` + filepath.ToSlash(onDisk) + `"}`),
		"other.json":   []byte(`{"$ref":"unlisted.json"}`),
		"broken.json":  []byte(`{"type":`),
		"invalid.json": []byte(`{"type":"text"}`),
	}
	for schema, want := range map[string]string{
		"disk.json": "never downloaded", "other.json": "unlisted.json", "broken.json": "incomplete", "invalid.json": "not a usable JSON Schema",
		"absent.json": "not listed under the step's files", "order.XSD": "xsd step",
	} {
		if _, err := steptest.Open(t, Step(), steptest.Config{With: with{"format": "json", "schema": schema}, Files: files}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", schema, err, want)
		}
	}
}

func TestConformance(t *testing.T) {
	steptest.Conformance(t, steptest.Case{
		Step: Step(), Config: steptest.Config{With: with{"format": "json", "schema": "s/order 1.json"}, Files: schemas},
		Samples: []steptest.Input{{Content: []byte(`{"id":"A"}`)}, {Content: []byte(`{"id":"A2","lines":[]}`)}},
		Invalid: []steptest.Input{{Content: []byte(`{"a":1,"b":2}`)}},
	})
}
