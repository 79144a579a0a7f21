package config

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

func TestLocationsOnHostsThatAreNotClustered(t *testing.T) {
	const deployment = `hosts: {all: {}}
receive_locations:
  in: {host: all, to: [out], %s}
send_ports:
  out: {host: all, adapter: queue, endpoint: {broker: b}}
`
	const queue = "adapter: queue, endpoint: {broker: b}"
	facts := testFacts()
	declare := func(name string, exclusive bool, reads string) {
		schema := `{"type":"object","properties":{"claim":{"type":"boolean","default":false},"partitions":{}},"x-fairlead-reads":` + reads + `}`
		facts.Adapters[name] = AdapterFacts{ReceiveSchema: []byte(schema), Exclusive: exclusive}
	}
	declare("folder", true, `{"competing":"claim=true"}`)
	declare("topic", false, `{"solitary":["partitions"]}`)
	for settings, want := range map[string]string{
		queue:                             "",
		queue + ", expect: [{every: 1h}]": "",
		"adapter: folder, endpoint: {claim: true}":     "",
		"adapter: topic, endpoint: {}":                 "",
		"adapter: folder, endpoint: {}":                "folder does not lock items at the source; set clustered: true on host all (line 1), or set claim: true in the endpoint",
		"adapter: topic, endpoint: {partitions: all}":  "with partitions each node would receive every item",
		queue + ", ordered: true":                      "would overtake each other",
		queue + ", keep: cluster":                      "keep: cluster needs a single owner",
		queue + ", schedule: {cron: '@daily'}":         "scheduled poll",
		queue + ", schedule: {max_items: 5}":           "schedule.max_items separately",
		queue + ", expect: [{every: 1h, at_least: 2}]": "only its own items",
	} {
		d, err := ParseDeployment("app.yaml", fmt.Appendf(nil, deployment, settings), facts)
		if want != "" {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want an error with %q", settings, err, want)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", settings, err)
			continue
		}
		if data, err := d.EncodeForLedger(); err != nil || !bytes.Contains(data, []byte(`"in"`)) {
			t.Errorf("%s: encoded as %s: %v", settings, data, err)
		}
	}
}
