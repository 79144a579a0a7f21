package config

import (
	"fmt"
	"strings"
	"testing"
)

// readingFacts has adapters whose property names only their declarations explain.
func readingFacts() Facts {
	source := func(values map[string]any) string { return fmt.Sprint(values["at"]) }
	return Facts{Adapters: map[string]AdapterFacts{
		"bucket": {
			Source: source,
			ReceiveSchema: []byte(`{"properties": {"directory": {}, "glob": {}, "then": {"default": "delete"}},
				"x-fairlead-reads": {"directory": "directory", "pattern": "glob", "keeps": "then=leave", "refuse": true}}`),
			SendSchema: []byte(`{"properties": {"directory": {"default": "."}, "name": {"default": "{{fairlead.id}}"}}}`),
		},
		"bus": {
			Source:        source,
			ReceiveSchema: []byte(`{"x-fairlead-reads": {"cursor": "group", "topic": "about", "wildcards": "#", "requires": "never"}}`),
			SendSchema:    []byte(`{}`),
		},
	}}
}

func TestOverlapsFollowTheAdaptersDeclaration(t *testing.T) {
	for other, refused := range map[string]bool{`glob: "a*"`: true, `glob: "*.xml"`: false, `glob: "a*", directory: b`: false} {
		_, err := ParseDeployment("app.yaml", []byte(`hosts: {h: {clustered: true}}
receive_locations:
  one: {host: h, adapter: bucket, endpoint: {glob: "*.csv"}, to: [out]}
  two: {host: h, adapter: bucket, endpoint: {`+other+`}, to: [out]}
send_ports: {out: {host: h, adapter: bus, endpoint: {}}}
`), readingFacts())
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "reads the same items as receive_locations.one.endpoint") {
			t.Errorf("%s: got %v, want refused: %t", other, err, refused)
		}
	}
}

func TestTwoReadersOfAClaimMayNotRemoveItsContent(t *testing.T) {
	for name, c := range map[string]struct {
		one, two, contents, to string
		refused                bool
	}{
		"each gets every message":  {"at: q, group: a", "at: q, group: b", "", "q", true},
		"content is kept":          {"at: q, group: a", "at: q, group: b", "then: leave", "q", false},
		"they share the messages":  {"at: q, group: a", "at: q, group: a, x: 1", "", "q", false},
		"different topics":         {"at: q, group: a, about: x", "at: q, group: b, about: z", "", "q", false},
		"a wildcard":               {"at: q, group: a, about: x", "at: q, group: b, about: '#'", "", "q", true},
		"two queues, one message":  {"at: q", "at: r", "", "q, r", true},
		"two queues, two messages": {"at: q", "at: r", "", "q", false},
	} {
		text := fmt.Appendf(nil, `hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: bucket, endpoint: {at: in}, to: [%s]}
  one: {host: h, adapter: bus, endpoint: {%s}, claims: contents, to: [out]}
  two: {host: h, adapter: bus, endpoint: {%s}, claims: contents, to: [out]}
  contents: {host: h, adapter: bucket, endpoint: {%s}}
send_ports:
  q: {host: h, adapter: bus, endpoint: {at: q}, claim_check: {port: store}}
  r: {host: h, adapter: bus, endpoint: {at: r}, claim_check: {port: store}}
  store: {host: h, adapter: bucket, endpoint: {}}
  out: {host: h, adapter: bucket, endpoint: {directory: out}}
`, c.to, c.one, c.two, c.contents)
		_, err := ParseDeployment("app.yaml", text, readingFacts())
		if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "or set then: leave at contents") {
			t.Errorf("%s: got %v, want refused: %t", name, err, c.refused)
		}
		if found, err := Reconsider("app.yaml", text, readingFacts()); err != nil || (len(found) > 0) != c.refused {
			t.Errorf("%s, already running: got %v, %v, want a finding: %t", name, found, err, c.refused)
		}
	}
}
