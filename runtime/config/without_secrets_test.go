package config

import (
	"strings"
	"testing"
)

func TestWithoutSecretsHidesValuesAndKeepsTheOriginal(t *testing.T) {
	schema := []byte(`{"type": "object", "properties": {"url": {"type": "string"}, "password": {"type": "string", "writeOnly": true}, "key": {"type": "string", "writeOnly": true}}}`)
	d := &Deployment{
		ReceiveLocations: map[string]ReceiveLocation{"in": {Adapter: "known", Source: "ftp://u:hunter1@h", Endpoint: map[string]any{
			"url": "amqp://u:hunter2@broker", "password": "hunter3", "key": "${secret:key}",
		}}},
		SendPorts: map[string]SendPort{"out": {Adapter: "unknown", Endpoint: map[string]any{"anything": "hunter4"}}},
	}
	data, err := d.WithoutSecrets(map[string]AdapterFacts{"known": {ReceiveSchema: schema}}).Encode()
	if got := string(data); err != nil || strings.Contains(got, "hunter") || !strings.Contains(got, "@broker") || !strings.Contains(got, "${secret:key}") {
		t.Errorf("got %s, %v", got, err)
	}
	if d.ReceiveLocations["in"].Endpoint["password"] != "hunter3" || d.SendPorts["out"].Endpoint["anything"] != "hunter4" {
		t.Errorf("the original has changed: %+v", d)
	}
}

func TestWithoutSecretsHidesArgumentsQueriesAndNestedValues(t *testing.T) {
	schema := []byte(`{"type": "object", "$defs": {"login": {"properties": {"user": {"type": "string"}, "password": {"writeOnly": true}}}}, "properties": {
		"command": {"type": "array", "items": {"type": "string"}, "x-fairlead-command": true},
		"url": {"type": "string"},
		"logins": {"type": "array", "items": {"$ref": "#/$defs/login"}},
		"headers": {"type": "object", "additionalProperties": {"type": "string"}, "writeOnly": true},
		"keys": {"type": "array", "items": {"type": "string"}, "writeOnly": true},
		"optional": {"anyOf": [{"type": "string", "writeOnly": true}, {"type": "null"}]}}}`)
	d := &Deployment{SendPorts: map[string]SendPort{"out": {Adapter: "known", Endpoint: map[string]any{
		"command":  []any{"get-token", "--secret=hunter1", "${secret:key}"},
		"url":      "https://u:p@hunter2@login.example/token?code=hunter3",
		"logins":   []any{map[string]any{"user": "anna", "password": "hunter4"}},
		"headers":  map[string]any{"Authorization": "hunter5"},
		"keys":     []any{"hunter6"},
		"optional": "hunter7",
	}}}}
	data, err := d.WithoutSecrets(map[string]AdapterFacts{"known": {SendSchema: schema}}).Encode()
	if err != nil || strings.Contains(string(data), "hunter") {
		t.Errorf("got %s, %v", data, err)
	}
	for _, want := range []string{"get-token", "${secret:key}", "@login.example/token", "anna"} {
		if !strings.Contains(string(data), want) {
			t.Errorf("%s is missing from %s", want, data)
		}
	}
}

func TestDifferenceHidesArgumentsAndQueries(t *testing.T) {
	schema := []byte(`{"type": "object", "properties": {"url": {"type": "string"}, "command": {"type": "array", "x-fairlead-command": true}}}`)
	with := func(secret string) *Deployment {
		return &Deployment{SendPorts: map[string]SendPort{"out": {Adapter: "known", Endpoint: map[string]any{
			"command": []any{"get-token", secret}, "url": "https://login.example/token?code=" + secret,
		}}}}
	}
	lines, err := Difference(with("hunter1"), with("hunter2"), map[string]AdapterFacts{"known": {SendSchema: schema}})
	if err != nil || len(lines) != 2 || strings.Contains(strings.Join(lines, "\n"), "hunter") {
		t.Errorf("got %q, %v", lines, err)
	}
}
