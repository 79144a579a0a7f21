package config

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestValidationLoadsOnlyTheAdaptersThatItNeeds(t *testing.T) {
	installed := map[string]AdapterFacts{
		"disk": {
			ReceiveSchema: []byte(`{"type": "object", "x-fairlead-context": ["disk.path"]}`),
			SendSchema:    []byte(`{"type": "object", "properties": {"name": {"type": "string", "examples": ["{{fairlead.id}}"]}}}`),
		},
		"mail":  {ReceiveSchema: []byte(`{"type": "object", "x-fairlead-context": ["letter.subject"]}`)},
		"steps": {Steps: []StepFacts{{Name: "trim", Schema: []byte(`{"type": "object"}`)}}},
	}
	const flow = "receive_locations: {in: {adapter: disk, endpoint: {}, to: [out]}}\nsend_ports: {out: {adapter: disk, endpoint: {name: '{{disk.path}}'}}}\n"
	for _, tt := range []struct{ name, from, to, loaded, problem string }{
		{"valid", "", "", "disk", ""},
		{"other error", "[out]", "[typo]", "disk", "there is no send port"},
		{"pin", "receive_locations", "adapters: {mail: {sha256: [" + strings.Repeat("a", 64) + "]}}\nreceive_locations", "disk mail", ""},
		// The files are not real, so each may provide steps.
		{"step", "to: [out]", "to: [out], steps: [{step: trim}]", "disk mail steps", ""},
		{"misspelled adapter", "in: {adapter: disk", "in: {adapter: mial", "disk mail steps", "did you mean mail?"},
		{"placeholder of an unused adapter", "disk.path", "letter.subject", "disk mail steps", ""},
		{"misspelled placeholder", "disk.path", "letter.subjet", "disk mail steps", "did you mean letter.subject?"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			loaded := map[string]AdapterFacts{}
			load := func(wanted func(name, path string) bool) (map[string]AdapterFacts, error) {
				for name, facts := range installed {
					if wanted(name, "") {
						loaded[name] = facts
					}
				}
				return loaded, nil
			}
			source := []byte(strings.Replace(flow, tt.from, tt.to, 1))
			_, err := ParseDeployment("app.yaml", source, Facts{Load: load})
			if got := strings.Join(sortedKeys(loaded), " "); got != tt.loaded {
				t.Errorf("loaded %q, want %q", got, tt.loaded)
			}
			if (err == nil) != (tt.problem == "") || !strings.Contains(fmt.Sprint(err), tt.problem) {
				t.Errorf("got %v, want %q", err, tt.problem)
			}
			_, want := ParseDeployment("app.yaml", source, Facts{Adapters: installed})
			if asJSON(t, err) != asJSON(t, want) {
				t.Errorf("got %v, but with all adapters loaded %v", err, want)
			}
		})
	}
}

func TestValidationStopsIfAdaptersCannotBeLoaded(t *testing.T) {
	failure := errors.New("out of time")
	load := func(func(string, string) bool) (map[string]AdapterFacts, error) { return nil, failure }
	if _, err := ParseDeployment("app.yaml", file(goodDeployment), Facts{Load: load}); !errors.Is(err, failure) {
		t.Errorf("got %v, want %v", err, failure)
	}
}
