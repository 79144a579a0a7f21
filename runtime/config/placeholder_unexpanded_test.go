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
	for _, c := range []struct{ endpoint, want string }{
		{`queue: "{{queue.reply_to}}"`, "error"},
		{`topic: "{{filename}}"`, "error"},
		{`topic: "{{filename}}", tags: [a]`, ""},
		{`tags: [a, "x-{{ filename }}"]`, "error"},
		{`queue: "{{customer}}"`, "warning"},
		{`queue: "{{1,2},{3,4}}"`, ""},
		{`password: "a{{filename}}"`, ""},
		{`name: "{{filename}}"`, ""},
		{`parameters: {id: "{{filename}}"}`, ""},
	} {
		facts := testFacts()
		facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(schema)}
		d, err := ParseDeployment("app.yaml", file(placing+c.endpoint+"}\n"), facts)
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
			t.Errorf("%s: got %q, want %q", c.endpoint, got, c.want)
		}
	}
}
