package config

import (
	"strings"
	"testing"
)

func TestPlaceholdersAreCheckedAgainstDeclaredProperties(t *testing.T) {
	facts := testFacts()
	facts.Adapters["webdav"] = AdapterFacts{Version: "1.0.0", ReceiveSchema: []byte(`{"type": "object", "x-fairlead-context": ["webdav.name", "webdav.header."]}`)}
	facts.Adapters["older"] = AdapterFacts{Version: "1.0.0", ReceiveSchema: []byte(`{"type": "object"}`)}
	facts.Adapters["file"] = AdapterFacts{Version: "1.0.0", SendSchema: []byte(
		`{"type": "object", "properties": {"name": {"type": "string", "examples": ["{{fairlead.id}}.xml"]}}}`)}
	for name, want := range map[string]string{
		"{{webdav.name}}": "", "{{webdav.header.ETag}}": "", "{{older.anything}}": "", "{{ftp.name}}": "", "{{filename}}": "",
		"{{webdav.nmae}}": "did you mean webdav.name?", "{{nobody.name}}": "no installed adapter sets {{nobody.name}}",
	} {
		_, err := ParseDeployment("app.yaml", []byte(`
hosts: {outbound: {}}
send_ports: {out: {host: outbound, adapter: file, endpoint: {name: "`+name+`"}}}
`), facts)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
}
