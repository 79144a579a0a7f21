package main

import (
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"
)

func TestEditorAcceptsTablesAndStillFindsMistakes(t *testing.T) {
	const file = `
tables: {t: {defaults: {n: null}, rows: {a: {n: 1}, b: }}}
counters: {c: {for_each: t, digits: "${row:n}"}}
receive_locations:
  in:
    adapter: file
    endpoint: {}
    to: [all, {for_each: t, entry: "out-${row}"}]
    expect: [{for_each: t, name: "${row}", at_least: 1}]
send_ports:
  out: {for_each: t, adapter: file, in_doubt: "${row:policy}", retry: {interval: "${var:wait}"}}
routes: [{for_each: t, to: ["out-${row}"]}]
`
	schema, err := jsonschema.NewCompiler().Compile("deployment.json")
	if err != nil {
		t.Fatal(err)
	}
	validate := func(text string) error {
		var content any
		if err := yaml.Unmarshal([]byte(text), &content); err != nil {
			t.Fatal(err)
		}
		return schema.Validate(content)
	}
	if err := validate(file); err != nil {
		t.Error(err)
	}
	for correct, wrong := range map[string]string{"rows:": "row:", "entry:": "value:", "${row:n}": "many", "${row:policy}": "guess", "${var:wait}": "soon"} {
		if validate(strings.Replace(file, correct, wrong, 1)) == nil {
			t.Errorf("the schema accepts %s in place of %s", wrong, correct)
		}
	}
}
