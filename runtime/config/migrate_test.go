package config

import (
	"fmt"
	"strings"
	"testing"
)

type storedFile struct{ source, parsed, inherited string }

func (storedFile) GetName() string                { return "app.yaml" }
func (s storedFile) GetSource() []byte            { return []byte(s.source) }
func (s storedFile) GetParsed() []byte            { return []byte(s.parsed) }
func (s storedFile) GetInheritedDefaults() string { return s.inherited }

func decodeStored(t *testing.T, s storedFile) *Deployment {
	t.Helper()
	d, err := DecodeStored(s)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestStoredDeploymentLosesWhatItsVersionAdded(t *testing.T) {
	d := decodeStored(t, storedFile{
		source: `
defaults: "0.7"
receive_locations:
  in: {adapter: file, endpoint: {directory: /in}, steps: [{step: transform, with: {strict: false}}, {step: own, with: {strict: false}}], to: [jms]}
  slow: {adapter: file, endpoint: {directory: /slow, max_write_pause: 30s}, to: [chosen]}
send_ports:
  jms: {adapter: queue, endpoint: {queue: a}}
  chosen: {adapter: queue, endpoint: {queue: b, deduplicate: true}}
  custom: {adapter: webdav, endpoint: {root: /, relay_pages: true}}
`,
		parsed: `{"defaults": "0.7", "step_adapters": {"transform": "steps", "own": "mine"},
"receive_locations": {
  "in": {"adapter": "file", "endpoint": {"directory": "/in", "ignore_case": true, "max_write_pause": "30s"},
    "steps": [{"step": "transform", "with": {"strict": false}}, {"step": "own", "with": {"strict": false}}]},
  "slow": {"adapter": "file", "endpoint": {"directory": "/slow", "ignore_case": true, "max_write_pause": "30s"}}},
"send_ports": {
  "jms": {"adapter": "queue", "endpoint": {"queue": "a", "deduplicate": true}, "implicit_overwrite": "refuse", "response_keeps": "all"},
  "chosen": {"adapter": "queue", "endpoint": {"queue": "b", "deduplicate": true}},
  "custom": {"adapter": "webdav", "endpoint": {"root": "/", "relay_pages": true, "attachment_names": true}}}}`,
	})
	in := d.ReceiveLocations["in"]
	for name, c := range map[string]struct {
		got  any
		want string
	}{
		"a pause that the version added":    {in.Endpoint, `{"directory":"/in"}`},
		"a pause in the file":               {d.ReceiveLocations["slow"].Endpoint, `{"directory":"/slow","max_write_pause":"30s"}`},
		"deduplicate from the version":      {d.SendPorts["jms"].Endpoint, `{"queue":"a"}`},
		"deduplicate in the file":           {d.SendPorts["chosen"].Endpoint, `{"deduplicate":true,"queue":"b"}`},
		"a custom adapter's own property":   {d.SendPorts["custom"].Endpoint, `{"relay_pages":true,"root":"/"}`},
		"a retired setting":                 {in.Steps[0].With, `{}`},
		"the settings that identify a step": {in.Steps[0].StoredSettings(), `{"strict":false}`},
		"a custom step's own setting":       {in.Steps[1].With, `{"strict":false}`},
	} {
		if got := asJSON(t, c.got); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestLocationsKeepTheDefaultsThatCouldPickUpOrRepeatItems(t *testing.T) {
	files := AdapterFacts{ReceiveSchema: []byte(`{"properties": {"ignore_case": {}, "stable_for": {}}}`)}
	adapters := map[string]AdapterFacts{
		"file": files, "webdav": files,
		"words": {ReceiveSchema: []byte(`{"properties": {"ignore_case": {}}}`)},
		"http":  {ReceiveSchema: []byte(`{"x-fairlead-listens": true}`)},
	}
	for _, c := range []struct{ version, inherited, location, want string }{
		{"", "", `"adapter": "file", "endpoint": {"pattern": "*.csv"}`, `{"ignore_case":false,"pattern":"*.csv"} chain`},
		{"0.5", "", `"adapter": "webdav", "endpoint": {"exclude": ["*.tmp"]}`, `{"exclude":["*.tmp"],"ignore_case":false} chain`},
		{"0.6", "0.4", `"adapter": "file", "endpoint": {"pattern": "*.csv"}`, `{"pattern":"*.csv"} chain`},
		{"", "", `"adapter": "file", "endpoint": {"pattern": "*.csv", "ignore_case": true}`, `{"ignore_case":true,"pattern":"*.csv"} chain`},
		{"", "", `"adapter": "file", "endpoint": {"pattern": "*"}`, `{"pattern":"*"} chain`},
		{"", "", `"adapter": "words", "endpoint": {"pattern": "a"}`, `{"pattern":"a"} chain`},
		{"", "", `"adapter": "imap", "endpoint": {"after_delivery": "move"}`, `{"after_delivery":"move","search":"unseen"} chain`},
		{"", "", `"adapter": "imap", "endpoint": {}`, `{} chain`},
		{"", "", `"adapter": "sql", "endpoint": {"query": "q"}`, `{"on_change":"alert","query":"q"} chain`},
		{"", "0.4", `"adapter": "sql", "endpoint": {"query": "q"}, "to": ["call"]`, `{"on_change":"send","query":"q"} call`},
		{"", "", `"adapter": "sql", "endpoint": {"cursor": ["at", "id"]}, "to": ["call"]`, `{"cursor":["at","id"]} chain`},
		{"", "", `"adapter": "http", "endpoint": {}, "to": ["first"]`, `{} call`},
		{"", "", `"adapter": "http", "endpoint": {}, "to": ["out"]`, `{} chain`},
		{"", "", `"adapter": "http", "endpoint": {}, "to": ["call"], "keep": "cluster"`, `{} chain`},
		{"", "", `"adapter": "http", "endpoint": {}, "to": ["call"], "settle_after": "chain"`, `{} chain`},
		{"", "", `"adapter": "file", "endpoint": {}, "to": ["call"]`, `{} chain`},
	} {
		const ports = `"send_ports": {"first": {"backup": "call"}, "call": {"response_to": ["out"]}, "out": {}}`
		parsed := fmt.Sprintf(`{"defaults": %q, "receive_locations": {"in": {%s}}, %s}`, c.version, c.location, ports)
		d := decodeStored(t, storedFile{source: parsed, parsed: parsed, inherited: c.inherited})
		l := d.Qualified().WithAdapterDefaults(adapters).ReceiveLocations["in"]
		if got := asJSON(t, l.Endpoint) + " " + l.SettleAfter; got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestLedgerHasWhatNodesOfTheLastReleaseNeed(t *testing.T) {
	const source = `
receive_locations: {in: {adapter: ftp, endpoint: {address: a}, to: [out]}}
send_ports: {out: {adapter: smtp, endpoint: {tls: none}}}
`
	d, err := ParseDeployment("app.yaml", []byte(source), Facts{})
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := d.EncodeForLedger()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"defaults":"0.8"`, `"keep":"suspended"`, `"settle_after":"chain"`, `"response_keeps":"all"`, `"tls":"auto"`, `"tls":"none"`} {
		if !strings.Contains(string(encoded), want) {
			t.Errorf("%s is missing from %s", want, encoded)
		}
	}
	stored := decodeStored(t, storedFile{source: source, parsed: string(encoded), inherited: "0.4"})
	lines, err := Difference(stored.WithAdapterDefaults(nil), d.WithAdapterDefaults(nil), nil)
	if err != nil || len(lines) > 0 || !d.SameAs(stored) {
		t.Errorf("the stored deployment differs from its file: %q, %v", lines, err)
	}
}
