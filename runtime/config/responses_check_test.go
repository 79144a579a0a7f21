package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestResponseFindings(t *testing.T) {
	t.Parallel()
	const text = `hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, endpoint: {}, %s}
send_ports:
  service: {host: h, adapter: web, endpoint: {}, %s}
  other: {host: h, endpoint: {}, %s}
`
	facts := stepFacts()
	facts.Adapters["web"] = AdapterFacts{ReceiveSchema: []byte(`{"x-fairlead-listens": true}`), SendSchema: []byte(`{"x-fairlead-responds": true}`)}
	facts.Adapters["plain"] = AdapterFacts{ReceiveSchema: []byte(`{}`), SendSchema: []byte(`{}`)}
	const web, plain, both = "adapter: web, ", "adapter: plain, ", "to: [service, other], "
	for _, c := range []struct{ location, service, other, want string }{
		{web + both + "reply_from: service", "", plain, ""},
		{web + both + "reply_from: servce", "", plain, "did you mean service?"},
		{plain + both + "reply_from: service", "", plain, "no sender that waits"},
		{web + both + "reply_from: other", "", plain, "returns no responses"},
		{web + "to: [other], reply_from: service", "", plain, "gets no messages from this location"},
		{web + both + "reply_from: service, steps: [{step: split}]", "", plain, "several responses"},
		{plain + "to: [service]", "response_to: [other]", plain, ""},
		{plain + "to: [service]", "response_to: [other, other]", plain, "listed twice"},
		{plain + "to: [service]", "response_to: [other]", web + "response_to: [service]", "circulate forever"},
		{plain + "to: [other]", "", plain + "response_to: [service]", "returns no responses"},
	} {
		d, err := ParseDeployment("d.yaml", file(fmt.Sprintf(text, c.location, c.service, c.other)), facts)
		got := fmt.Sprint(err)
		if err == nil {
			got = ""
			for _, w := range d.Warnings {
				got += fmt.Sprint(w)
			}
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" || err == nil && strings.Contains(got, "nothing is sent") {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
