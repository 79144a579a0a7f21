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
