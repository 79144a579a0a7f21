package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestInFlightIsTheLowestLimitAlongThePath(t *testing.T) {
	declaring := func(n int) []byte { return fmt.Appendf(nil, `{"properties": {"at": {"x-fairlead-in-flight": %d}}}`, n) }
	adapters := map[string]AdapterFacts{"q": {ReceiveSchema: declaring(256), SendSchema: declaring(256)}, "dir": {SendSchema: declaring(128)}}
	const step = "steps: [{step: transform}]"
	for _, c := range []struct {
		location, port string
		want           int
		reason         string
	}{
		{"to: [out], " + step, "", 256, "adapter q"},
		{"to: [out]", step, 256, "adapter q"},
		{"", "", 128, "port archive has that limit"},
		{"to: [out, archive]", "", 128, "port archive"},
		{"to: [out]", "backup: mail", 16, "port mail"},
		{"to: [out]", "max_in_flight: 32", 32, "sets max_in_flight"},
		{"to: [out]", "in_doubt: suspend", 16, "suspend"},
		{"to: [out]", "response_to: [archive]", 16, "responses"},
		{"to: [out], delivery: at-least-once", "", 256, "adapter q"},
		{"to: [out], max_in_flight: 8", "", 8, "set in the deployment"},
	} {
		d, err := ParseDeployment("app.yaml", fmt.Appendf(nil, `
receive_locations: {in: {adapter: q, endpoint: {at: a}, %s}}
send_ports: {out: {adapter: q, endpoint: {at: b}, %s}, archive: {adapter: dir, endpoint: {at: c}}, mail: {adapter: smtp, endpoint: {}}}
routes: [{to: [out, archive]}]
`, c.location, c.port), Facts{})
		if err != nil {
			t.Fatal(err)
		}
		l := d.WithAdapterDefaults(adapters).ReceiveLocations["in"]
		isPaced := l.MinInFlight() == 16
		if l.MaxInFlight != c.want || isPaced != (c.want > 16) || !strings.Contains(l.InFlightReason(), c.reason) {
			t.Errorf("%+v: got %d to %d because %q", c, l.MinInFlight(), l.MaxInFlight, l.InFlightReason())
		}
	}
}

func TestListenerAdmitsNoRequestThatWouldWait(t *testing.T) {
	schema := []byte(`{"properties": {"at": {"x-fairlead-in-flight": 64, "x-fairlead-listener": "address"}}}`)
	for flow, want := range map[string]int{"to: [out]": 64, "to: [out], steps: [{step: transform}]": 16, "": 16} {
		d, err := ParseDeployment("app.yaml", fmt.Appendf(nil, `
defaults: "0.8"
receive_locations: {in: {adapter: web, endpoint: {at: a}, %s}}
send_ports: {out: {adapter: web, endpoint: {at: b}}}
routes: [{to: [out]}]
`, flow), Facts{})
		if err != nil {
			t.Fatal(err)
		}
		l := d.WithAdapterDefaults(map[string]AdapterFacts{"web": {ReceiveSchema: schema, SendSchema: schema}}).ReceiveLocations["in"]
		if l.MaxInFlight != want || l.MinInFlight() != 0 {
			t.Errorf("%q: got %d to %d, want a fixed %d", flow, l.MinInFlight(), l.MaxInFlight, want)
		}
	}
}
