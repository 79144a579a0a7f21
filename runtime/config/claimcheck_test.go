package config

import (
	"strings"
	"testing"
)

const claiming = `
hosts: {h: {clustered: true}}
receive_locations:
  orders: {host: h, adapter: ftp, endpoint: {address: "ftp.example:21"}, to: [erp]}
send_ports:
  erp: {host: h, adapter: queue, endpoint: {broker: b}, claim_check: CHECK}
  contents: {host: h, adapter: disk, endpoint: {directory: /out, ENDPOINT}}
`

func TestClaimChecks(t *testing.T) {
	const check = "{port: contents, above: 1000000}"
	for _, c := range []struct{ name, check, endpoint, want string }{
		{"right", check, "", ""},
		{"own limit, longer names", "{port: contents}", `name: "{{ftp.name}}-{{fairlead.id}}"`, ""},
		{"no port", "{above: 5}", "", "claim_check.port: is missing"},
		{"unknown port", "{port: content}", "", `there is no send port "content"; did you mean contents?`},
		{"itself", "{port: erp}", "", "use a different port that writes files"},
		{"size", "{port: contents, above: 0}", "", "claim_check.above"},
		{"same names", check, `name: "{{ftp.name}}"`, "one claim's content could overwrite another's; add {{fairlead.id}}"},
		{"names known later", check, `name: "${env:NAME}"`, "use a literal value"},
		{"one file for all", check, "if_exists: append", "needs one file per message"},
	} {
		t.Run(c.name, func(t *testing.T) {
			facts := testFacts()
			facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(strings.Replace(testPlacing, `"fail"`, `"fail", "append"`, 1))}
			text := strings.NewReplacer("CHECK", c.check, "ENDPOINT", c.endpoint).Replace(claiming)
			d, err := ParseDeployment("app.yaml", file(text), facts)
			if c.want == "" {
				if err != nil || len(d.Warnings) > 0 {
					t.Fatalf("%v, warnings %v", err, d.Warnings)
				}
				if got := d.PortsOf("orders"); strings.Join(got, " ") != "erp contents" {
					t.Errorf("items of orders may go to %v", got)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want a finding with %q", err, c.want)
			}
		})
	}
	text := strings.NewReplacer("CHECK", "{port: other}", "ENDPOINT", "").Replace(claiming) + "  other: {host: h, adapter: queue, endpoint: {broker: c}}\n"
	facts := testFacts()
	facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(testPlacing)}
	if _, err := ParseDeployment("app.yaml", file(text), facts); err == nil || !strings.Contains(err.Error(), `"other" uses adapter queue, which does not write files`) {
		t.Errorf("a queue for the content: %v", err)
	}
}

const fetching = `
hosts: {h: {clustered: true}, other: {clustered: true}}
receive_locations:
  orders: {host: h, adapter: queue, endpoint: {broker: b}, claims: CLAIMS, to: [erp]}
  contents: {host: HOST, adapter: ADAPTER, endpoint: {address: "ftp.example:21"} MORE}
send_ports:
  erp: {host: h, adapter: queue, endpoint: {broker: b}}
`

func TestClaimsRequireAFileLocation(t *testing.T) {
	for _, c := range []struct{ name, claims, host, adapter, more, want string }{
		{"right", "contents", "h", "ftp", "", ""},
		{"unknown", "content", "h", "ftp", "", `there is no receive location "content"; did you mean contents?`},
		{"itself", "orders", "h", "ftp", ", to: [erp]", "also sets claims"},
		{"another group", "contents", "other", "ftp", "", "is in a different group"},
		{"not enabled", "contents", "h", "ftp", ", enabled: false", "is disabled"},
		{"with ports", "contents", "h", "ftp", ", to: [erp]", "only supplies claim content"},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := strings.NewReplacer("CLAIMS", c.claims, "HOST", c.host, "ADAPTER", c.adapter, "MORE", c.more).Replace(fetching)
			_, err := ParseDeployment("app.yaml", file(text), testFacts())
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestLocationThatHoldsClaimsNeedsNoOrder(t *testing.T) {
	const source = `
receive_locations:
  in: {adapter: file, endpoint: {directory: /in}, ordered: true}
  contents: {adapter: file, endpoint: {directory: /store}}
  reader: {adapter: queue, endpoint: {queue: q}, claims: contents, ordered: true}
send_ports: {out: {adapter: file, endpoint: {directory: /out}, ordered: true}}
routes: [{to: [out]}]
`
	if _, err := ParseDeployment("app.yaml", []byte(source), Facts{}); err != nil {
		t.Error(err)
	}
}
