package config

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
)

func versionedFacts() Facts {
	schema := func(properties string) []byte {
		return []byte(`{"type": "object", "additionalProperties": false, "properties": {"id": {"type": "string"}, ` + properties + `}}`)
	}
	return Facts{Adapters: map[string]AdapterFacts{"box": {
		ReceiveSchema: schema(`"wait": {"type": "integer", "x-fairlead-defaults": {"0.6": 30}}`),
		SendSchema:    schema(`"safe": {"type": "boolean", "x-fairlead-defaults": {"0.6": true}}`),
		Steps:         []StepFacts{{Name: "sort", Schema: schema(`"order": {"type": "string", "x-fairlead-defaults": {"0.4": "input"}}`)}},
	}}}
}

// The location and the port share an endpoint, but not its defaults.
const versionedFlow = `
receive_locations:
  in: {adapter: box, endpoint: &shared {id: a}, steps: [{step: sort}], to: [out]}
  own: {adapter: box, endpoint: {id: b, wait: 0}, keep: none, to: [out]}
send_ports:
  out: {adapter: box, endpoint: *shared}
`

func parseVersioned(t *testing.T, head string) *Deployment {
	t.Helper()
	d, err := ParseDeployment("a.yaml", []byte(head+versionedFlow), versionedFacts())
	if err != nil {
		t.Fatalf("%s: %v", head, err)
	}
	return d
}

func TestDefaultsLineStandsForOrdinarySettings(t *testing.T) {
	const released = `["",{"id":"a"},null,{"id":"a"}]`
	const latest = `["suspended",{"id":"a","wait":30},null,{"id":"a","safe":true}]`
	for line, want := range map[string]string{
		"":                released,
		`defaults: "0.5"`: released,
		`defaults: "0.4"`: `["",{"id":"a"},{"order":"input"},{"id":"a"}]`,
		`defaults: "0.6"`: latest,
		`defaults: 0.6`:   latest,
		`defaults: 0.6.0`: latest,
	} {
		d := parseVersioned(t, line)
		in, own := d.ReceiveLocations["in"], d.ReceiveLocations["own"]
		if got := asJSON(t, []any{in.Keep, in.Endpoint, in.Steps[0].With, d.SendPorts["out"].Endpoint}); got != want {
			t.Errorf("%q: got %s, want %s", line, got, want)
		}
		if got := asJSON(t, []any{own.Keep, own.Endpoint["wait"]}); got != `["none",0]` {
			t.Errorf("%q overrides the file's own settings: %s", line, got)
		}
	}
}

func TestEveryVersionOfTheDefaultsNeedsLedger8(t *testing.T) {
	for _, version := range defaults.Versions {
		_, err := parseVersioned(t, "defaults: "+version).EncodeFor(7)
		if needs, ok := errors.AsType[*NeedsVersionError](err); !ok || *needs != (NeedsVersionError{Key: "defaults", Version: 8}) {
			t.Errorf("version %s: got %v", version, err)
		}
	}
}

func TestUnknownDefaultsAreRefused(t *testing.T) {
	for _, value := range []string{`"0.9"`, "latest", "{retry: 3}", ""} {
		_, err := ParseDeployment("a.yaml", []byte("defaults: "+value+versionedFlow), versionedFacts())
		if found, _ := errors.AsType[Findings](err); len(found) != 1 || found[0].Line != 1 || !strings.Contains(found[0].Remedy, defaults.Line) {
			t.Errorf("%q: got %v, want one error that shows the line", value, err)
		}
	}
}

func TestInheritedDefaultsApplyOnlyToTheirApplication(t *testing.T) {
	old, recent := parseVersioned(t, "application: old"), parseVersioned(t, "application: recent")
	old.Defaults = defaults.Oldest
	all := Union([]*Deployment{old.Qualified(), recent.Qualified()})
	resolved := all.WithAdapterDefaults(versionedFacts().Adapters).ReceiveLocations
	if got := asJSON(t, []any{resolved["old.in"].Steps[0].With, resolved["recent.in"].Steps[0].With}); got != `[{"order":"input"},null]` {
		t.Errorf("got %s, want a setting only in the old application", got)
	}
	if with := all.ReceiveLocations["old.in"].Steps[0].With; with != nil {
		t.Errorf("the stored step has changed, and so has its ID: %v", with)
	}
}

func TestDifferenceShowsWhatTheDefaultsChange(t *testing.T) {
	got, err := Difference(parseVersioned(t, ""), parseVersioned(t, defaults.Line), versionedFacts().Adapters)
	want := []string{
		"defaults is 0.8, was not set", "receive location in: endpoint.wait is 30, was not set",
		"receive location in: keep is suspended, was not set", "receive location in: settle_after is chain, was not set",
		"receive location own: settle_after is chain, was not set", "send port out: endpoint.safe is true, was not set",
		"send port out: implicit_overwrite is refuse, was not set", "send port out: response_keeps is all, was not set",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestFilesOfOneApplicationMustAgreeOnDefaults(t *testing.T) {
	for second, agrees := range map[string]bool{"defaults: 0.6": true, `defaults: "0.5"`: false} {
		_, err := Merge([]Part{{Name: "a.yaml", Data: []byte(`defaults: "0.6"`)}, {Name: "b.yaml", Data: []byte(second)}}, nil)
		if (err == nil) != agrees {
			t.Errorf("%s: got %v", second, err)
		}
	}
}

func TestDefaultsOfOtherToolsStayUnrelated(t *testing.T) {
	for content, want := range map[string]bool{"defaults:\n  run: {shell: bash}\n": true, "default:\n  image: go\n": true, defaults.Line: false} {
		path := filepath.Join(t.TempDir(), "a.yaml")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := IsUnrelatedFile(path); got != want {
			t.Errorf("%q: unrelated = %t, want %t", content, got, want)
		}
	}
}

func TestWritePauseThatClosedFilesSkipGetsAWarning(t *testing.T) {
	adapter := AdapterFacts{
		ReceiveSchema: []byte(`{"type": "object", "properties": {"max_write_pause": {"type": "string", "x-fairlead-defaults": {"0.6": "30s"}}}}`),
		SendSchema:    []byte(`{"type": "object"}`),
	}
	for location, versions := range map[string]string{
		"file, endpoint: {max_write_pause: 30s}":                 "0.6 0.7",
		"file, endpoint: {max_write_pause: 0.5m}":                "0.6 0.7",
		"file, endpoint: {max_write_pause: 31s}":                 "0.6",
		"file, endpoint: {max_write_pause: 30s, stable_for: 9s}": "",
		"sftp, endpoint: {max_write_pause: 30s}":                 "",
		"file, endpoint: {}":                                     "",
	} {
		for _, version := range []string{"0.6", "0.7", "0.8"} {
			text := "defaults: " + version + "\nreceive_locations: {in: {adapter: " + location + ", to: [out]}}\nsend_ports: {out: {adapter: file, endpoint: {id: a}}}"
			d, err := ParseDeployment("a.yaml", []byte(text), Facts{Adapters: map[string]AdapterFacts{"file": adapter, "sftp": adapter}})
			if err != nil {
				t.Fatalf("%s: %v", location, err)
			}
			want := strings.Contains(versions, version)
			if got := asJSON(t, d.Warnings); strings.Contains(got, "a closed file") != want {
				t.Errorf("%s with %s: got %s, want a warning: %t", location, version, got, want)
			}
		}
	}
}

func TestSettingThatIsNewerThanTheDefaultsIsNotStored(t *testing.T) {
	facts := versionedFacts()
	box := facts.Adapters["box"]
	box.SendSchema = []byte(`{"type": "object", "properties": {"id": {"type": "string"},
		"safe": {"type": "boolean", "x-fairlead-defaults": {"0.7": true}, "x-fairlead-since": "0.8"}}}`)
	facts.Adapters["box"] = box
	safe := func(d *Deployment) any { return d.SendPorts["out"].Endpoint["safe"] }
	for version, want := range map[string][2]any{"0.6": {nil, nil}, "0.7": {nil, true}, "0.8": {true, true}} {
		d, err := ParseDeployment("a.yaml", []byte("defaults: "+version+versionedFlow), facts)
		if err != nil {
			t.Fatal(err)
		}
		stored := d.WithStoredDefaults(facts.Adapters)
		if got := [2]any{safe(stored), safe(stored.WithAdapterDefaults(facts.Adapters))}; got != want {
			t.Errorf("%s: the stored and effective values are %v, want %v", version, got, want)
		}
	}
}

func TestHarmfulDefaultWarnsUnlessTheFileChoosesAValue(t *testing.T) {
	facts := Facts{Adapters: map[string]AdapterFacts{"box": {SendSchema: []byte(`{
		"properties": {"fast": {"x-fairlead-defaults": {"0.7": true, "0.8": false}}},
		"x-fairlead-default-hazards": [{"property": "fast", "problem": "it loses data", "if": {"properties": {"fast": {"const": true}, "safe": false}}}]}`)}}}
	for _, c := range []struct {
		version, endpoint string
		warns             bool
	}{
		{"0.7", "{}", true},
		{"0.7", "{fast: true}", false},
		{"0.7", "{safe: 1}", false},
		{"0.6", "{}", false},
		{"0.8", "{}", false},
	} {
		file := "defaults: " + c.version + "\nsend_ports: {out: {adapter: box, endpoint: " + c.endpoint + "}}"
		d, err := ParseDeployment("a.yaml", []byte(file), facts)
		if err != nil {
			t.Fatal(err)
		}
		if got := asJSON(t, d.Warnings); strings.Contains(got, "it loses data") != c.warns {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
