package restorerisk

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

const fileSchema = `{"properties": {
	"name": {"default": "{{fairlead.id}}"},
	"if_exists": {"default": "replace", "x-fairlead-replaces": "replace"},
	"latest_only": {"x-fairlead-latest-only": "name if_exists=replace"}}}`

const deployment = `
counters: {icn: {digits: 4}}
receive_locations:
  reader: {adapter: queue, endpoint: {queue: orders}, to: [out]}
send_ports:
  enqueue: {adapter: queue, endpoint: {queue: orders}}
  out: {adapter: file, SETTINGS}
`

func TestHarmIsFoundBehindQueuesAndBatches(t *testing.T) {
	const batch = "batch: {format: lines, max_age: 1h}, "
	for settings, want := range map[string]struct{ out, enqueue string }{
		`endpoint: {if_exists: replace}`:                       {},
		`endpoint: {name: "{{filename}}", if_exists: rename}`:  {},
		`endpoint: {name: "{{filename}}", if_exists: replace}`: {"overwrite", "overwrite"},
		`endpoint: {name: "{{filename}}"}`:                     {"overwrite", "overwrite"},
		`endpoint: {}, in_doubt: suspend`:                      {"", "in_doubt"},
		`endpoint: {}, counters: [icn]`:                        {"", "number"},
		batch + `endpoint: {name: "{{filename}}"}`:             {},
		batch + `endpoint: {name: "{{batch.date}}"}`:           {"out-send", "out-send"},
	} {
		d, err := config.ParseDeployment("a.yaml", []byte(strings.Replace(deployment, "SETTINGS", settings, 1)), config.Facts{})
		if err != nil {
			t.Fatal(err)
		}
		queues := []apitypes.QueueUse{{Ports: []string{"enqueue"}, Locations: []string{"reader"}}}
		flows := New(d, map[string]config.AdapterFacts{"file": {SendSchema: []byte(fileSchema)}}, queues)
		for port, want := range map[string]string{"out": want.out, "enqueue": want.enqueue} {
			harm, rolledBack := flows.At(port)
			if !strings.Contains(harm, want) || (harm == "") != (want == "") {
				t.Errorf("%s: port %s: got %q, want %q", settings, port, harm, want)
			}
			if rolledBack != (port == "enqueue" || strings.HasPrefix(settings, batch)) {
				t.Errorf("%s: port %s: rolled back: %t", settings, port, rolledBack)
			}
		}
	}
}
