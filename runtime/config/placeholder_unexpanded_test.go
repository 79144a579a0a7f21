package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestPlaceholderOutsideATemplateIsReported(t *testing.T) {
	const schema = `{"type": "object", "x-fairlead-templates": {"topic": "tags"}, "properties": {
		"topic": {"type": "string"},
		"queue": {"type": "string"},
		"tags": {"type": "array", "items": {"type": "string"}},
		"password": {"type": "string", "writeOnly": true},
		"name": {"type": "string", "examples": ["{{fairlead.id}}"]},
		"parameters": {"type": "object", "description": "Text such as {{custom.order}}."}}}`
	for _, c := range []struct{ version, endpoint, want string }{
		{"0.6", `queue: "{{queue.reply_to}}"`, "warning"},
		{"0.7", `queue: "{{queue.reply_to}}"`, "error"},
		{"0.6", `topic: "{{filename}}"`, "warning"},
		{"0.7", `topic: "{{filename}}"`, "error"},
		{"0.7", `topic: "{{filename}}", tags: [a]`, ""},
		{"0.7", `tags: [a, "x-{{ filename }}"]`, "error"},
		{"0.7", `queue: "{{customer}}"`, "warning"},
		{"0.7", `queue: "{{1,2},{3,4}}"`, ""},
		{"0.7", `password: "a{{filename}}"`, ""},
		{"0.7", `name: "{{filename}}"`, ""},
		{"0.7", `parameters: {id: "{{filename}}"}`, ""},
	} {
		facts := testFacts()
		facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(schema)}
		text := append(file(placing+c.endpoint+"}\n"), fmt.Sprintf("defaults: %q\n", c.version)...)
		d, err := ParseDeployment("app.yaml", text, facts)
		got := ""
		switch {
		case strings.Contains(fmt.Sprint(err), "is not a template"):
			got = "error"
		case err != nil:
			t.Fatalf("%s: %v", c.endpoint, err)
		case strings.Contains(fmt.Sprint(d.Warnings), "is not a template"):
			got = "warning"
		}
		if got != c.want {
			t.Errorf("%s with the defaults of %s: got %q, want %q", c.endpoint, c.version, got, c.want)
		}
	}
}
