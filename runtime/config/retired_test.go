package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func parseWithRetired(head, endpoint, port, with string) (*Deployment, Findings) {
	closed := []byte(`{"type": "object", "additionalProperties": false, "properties": {"id": {}}}`)
	own := []byte(`{"type": "object", "properties": {"strict": {}}}`)
	facts := Facts{Adapters: map[string]AdapterFacts{
		"queue":          {ReceiveSchema: closed, SendSchema: closed},
		"fairlead-batch": {ReceiveSchema: []byte(`{}`), SendSchema: []byte(`{}`)},
		"steps":          {Steps: []StepFacts{{Name: "transform", Schema: closed}}},
		"mine":           {Steps: []StepFacts{{Name: "own", Schema: own}}},
	}}
	// Both steps share their settings.
	file := head + `
receive_locations: {in: {adapter: queue, endpoint: {id: a}, steps: [{step: transform, with: &with {` + with + `}}, {step: own, with: *with}], to: [out]}}
send_ports: {out: {adapter: queue, endpoint: {id: b, ` + endpoint + `}, ` + port + `}}`
	d, err := ParseDeployment("a.yaml", []byte(file), facts)
	if found, failed := errors.AsType[Findings](err); failed {
		return nil, found
	}
	return d, d.Warnings
}

func TestDefaultsLineChangesNothing(t *testing.T) {
	without, _ := parseWithRetired("", "", "", "")
	for line, warnings := range map[string]int{`"0.8"`: 0, "0.8": 0, "0.8.0": 0, `"0.4"`: 1, "0.7": 1} {
		d, found := parseWithRetired("defaults: "+line, "", "", "")
		if d == nil || !d.SameAs(without) || len(found) != warnings {
			t.Errorf("%s: got %v, want the same deployment and %d warnings", line, found, warnings)
		}
	}
	for _, line := range []string{`"0.9"`, "latest", "{retry: 3}", ""} {
		if d, found := parseWithRetired("defaults: "+line, "", "", ""); d != nil || len(found) != 1 || found[0].Line != 1 {
			t.Errorf("%q: got %v, want one error in the first line", line, found)
		}
	}
}

func TestRetiredSettingWithTheRemainingValueIsDropped(t *testing.T) {
	d, found := parseWithRetired("", "jms_names: true", "response_keeps: all", "strict: true")
	if d == nil || len(found) != 3 {
		t.Fatalf("got %v, want three warnings", found)
	}
	steps := d.ReceiveLocations["in"].Steps
	if got := asJSON(t, []any{d.SendPorts["out"].Endpoint, steps[0].With, steps[1].With}); got != `[{"id":"b"},null,{"strict":true}]` {
		t.Errorf("got %s, want only the custom step's setting to stay", got)
	}
}

func TestRetiredSettingWithAnotherValueNamesItsRemedy(t *testing.T) {
	for _, c := range []struct{ endpoint, port, with, remedy string }{
		{endpoint: "omit_credentials: false", remedy: "headers"},
		{port: "implicit_overwrite: warn", remedy: "if_exists"},
		{port: "batch: {format: lines, max_messages: 2, own_format: true}", remedy: "line_endings"},
		{with: "strict: false", remedy: "fairlead test"},
	} {
		d, found := parseWithRetired("", c.endpoint, c.port, c.with)
		if d != nil || found.Errors() != 1 || found[0].Line < 2 || !strings.Contains(found[0].Remedy, c.remedy) {
			t.Errorf("%+v: got %v, want one error with that remedy", c, found)
		}
	}
}

func TestDefaultsOfOtherToolsStayUnrelated(t *testing.T) {
	for content, want := range map[string]bool{"defaults:\n  run: {shell: bash}\n": true, "default:\n  image: go\n": true, `defaults: "0.8"`: false} {
		path := filepath.Join(t.TempDir(), "a.yaml")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := IsUnrelatedFile(path); got != want {
			t.Errorf("%q: unrelated = %t, want %t", content, got, want)
		}
	}
}
