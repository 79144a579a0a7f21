package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestWarningAboutResponsesOnOneDisk(t *testing.T) {
	t.Parallel()
	const text = `hosts: {one: {clustered: true}, all: {clustered: false}}
receive_locations:
  in: {%s}
send_ports:
  call: {host: one, adapter: web, endpoint: {}, response_to: [out]}
  lookup: {host: one, adapter: web, endpoint: {method: GET}, response_steps: [{step: split}], response_to: [out]}
  careful: {host: one, adapter: web, endpoint: {method: GET}, response_steps: [{step: split}], response_to: [out], in_doubt: suspend}
  first: {host: one, adapter: web, endpoint: {method: GET}, response_steps: [{step: split}], response_to: [call]}
  primary: {host: one, adapter: web, endpoint: {}, backup: call}
  out: {host: one, adapter: plain, endpoint: {}}
`
	facts := stepFacts()
	facts.Adapters["web"] = AdapterFacts{
		ReceiveSchema: []byte(`{"x-fairlead-listens": true}`),
		SendSchema:    []byte(`{"x-fairlead-responds": true, "x-fairlead-read-only-if": {"required": ["method"]}}`),
	}
	facts.Adapters["plain"] = AdapterFacts{ReceiveSchema: []byte(`{}`), SendSchema: []byte(`{}`)}
	const (
		files     = "host: one, adapter: plain, endpoint: {}, "
		listener  = "host: one, adapter: web, endpoint: {}, "
		everyNode = "host: all, adapter: plain, endpoint: {}, "
	)
	for location, want := range map[string]string{
		files + "to: [call]":                                        "",
		files + "to: [call], settle_after: call":                    "call",
		files + "to: [first], settle_after: call":                   "first",
		files + "to: [primary], settle_after: call":                 "call",
		files + "to: [lookup], settle_after: call":                  "lookup",
		listener + "to: [call]":                                     "",
		listener + "to: [out], failed_to: call, settle_after: call": "call",
		listener + "to: [call], keep: cluster, settle_after: call":  "",
		everyNode + "to: [call], settle_after: chain":               "call",
		everyNode + "to: [lookup]":                                  "",
		everyNode + "to: [careful]":                                 "careful",
		everyNode + "to: [first], settle_after: chain":              "call",
	} {
		d, err := ParseDeployment("d.yaml", file(fmt.Sprintf(text, location)), facts)
		if err != nil {
			t.Fatalf("%s: %v", location, err)
		}
		got := ""
		for _, w := range d.Warnings {
			if warning := fmt.Sprint(w); strings.Contains(warning, "one node only") {
				_, path, _ := strings.Cut(warning, "send_ports.")
				port, _, _ := strings.Cut(path, ".")
				got += port
			}
		}
		if got != want {
			t.Errorf("%s: got a warning for %q, want %q", location, got, want)
		}
	}
}
