package config

import (
	"fmt"
	"strings"
	"testing"
)

func withCall(location, lookup, erp string) []byte {
	return fmt.Appendf(nil, `
receive_locations:
  orders: {adapter: http, endpoint: {}, to: [lookup], %s}
send_ports:
  lookup: {adapter: http, endpoint: {}, %s}
  erp: {adapter: http, endpoint: {}, %s}
`, location, lookup, erp)
}

func TestCallsAreValidated(t *testing.T) {
	facts := Facts{Partial: true, Adapters: map[string]AdapterFacts{"steps": {Steps: []StepFacts{{Name: "split", Schema: []byte("{}"), Splits: true}}}}}
	const splits = "response_to: [erp], response_steps: [{step: split}]"
	for _, c := range []struct{ location, lookup, erp, want string }{
		{"", splits, "", "<nil>"},
		{"reply_from: erp", splits, "", "several replies"},
		{"reply_from: erp", "", "", "gets no messages"},
		{"", "response_steps: [{step: split}]", "", "nothing gets the result"},
		{"", "response_routes: [{to: [erp]}]", "response_routes: [{when: 'false', to: [lookup]}]", "circulate forever"},
		{"", "response_routes: [{to: [erp]}]", "failed_to: lookup", "circulate forever"},
		{"", "response_routes: [{to: [epr]}]", "", "there is no send port"},
		{"", "response_routes: [{when: '1 +', to: [erp]}]", "", "when"},
	} {
		if _, err := ParseDeployment("app.yaml", withCall(c.location, c.lookup, c.erp), facts); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestResponseStepsAreRedacted(t *testing.T) {
	file := withCall("", "response_to: [erp], response_steps: [{step: pgp, with: {passphrase: hunter2}}]", "")
	d, err := ParseDeployment("app.yaml", file, Facts{})
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(d.WithoutSecrets(nil).SendPorts); strings.Contains(got, "hunter2") {
		t.Errorf("the secret is visible: %s", got)
	}
}
