package preview

import (
	"reflect"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead"
	"github.com/fairlead-io/fairlead/runtime/config"
)

var flow = &config.Deployment{
	ReceiveLocations: map[string]config.ReceiveLocation{
		"plain": {Adapter: "ftp", Steps: []config.Step{{Step: "sort"}, {Step: "sort"}}},
		"tuned": {Adapter: "ftp", Endpoint: map[string]any{"wait": "5s"}, Keep: "cluster"},
	},
	SendPorts:    map[string]config.SendPort{"out": {Adapter: "ftp", Endpoint: map[string]any{"name": "{{now:yyyy}}"}}},
	StepAdapters: map[string]string{"sort": "ftp"},
}

func TestChangesNameTheEndpointsThatTheyCanAffect(t *testing.T) {
	const page = `
| Nodes | They start sooner. |
| Files | They [wait](files.md#wait). <!-- {in: 0.10, location: [ftp], without: [wait]} --> |
| Copies | Do this. | They vanish. <!-- {in: 0.6, location: [any], with: [keep]} --> |
| Dates | They work. <!-- {in: 0.6, port: [any], step: [any], containing: "absent,now:"} --> |
| Mail | It is read. <!-- {in: 0.6, location: [imap]} --> |
| Sorting | It is stable. <!-- {in: 0.5, step: [sort]} --> |
`
	all := []Change{
		{"Files", "They wait.", []string{"location plain"}, false},
		{"Copies", "Do this. Otherwise: They vanish.", []string{"location tuned"}, true},
		{"Dates", "They work.", []string{"port out"}, false},
		{"Sorting", "It is stable.", []string{"location plain"}, false},
	}
	for version, want := range map[string][]Change{"0.1.0-dev": all, "0.5.0-dev": all[:3], "v0.6.1": all[:1]} {
		from, err := ParseRelease(version)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Changes(page, flow, nil, from); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("from %s: got %v, %v, want %v", version, got, err, want)
		}
	}
}

func TestEverySelectorInTheManualIsRead(t *testing.T) {
	page := fairlead.BehaviorChanges
	rows, err := rowsOf(page)
	if want := strings.Count(page, "<!-- {"); err != nil || len(rows) != want || want == 0 {
		t.Errorf("got %d rows, %v, want %d", len(rows), err, want)
	}
	for _, r := range rows {
		if !Earliest.Before(r.In) || len(r.Location)+len(r.Port)+len(r.Step) == 0 {
			t.Errorf("row %q can never be shown", r.subject)
		}
	}
}

func TestEachSettingIsListedOnce(t *testing.T) {
	schema := []byte(`{"properties": {"wait": {"x-fairlead-defaults": {"0.6": "30s"}}}}`)
	adapters := map[string]config.AdapterFacts{"ftp": {ReceiveSchema: schema, SendSchema: schema, Steps: []config.StepFacts{{Name: "sort", Schema: schema}}}}
	want := []Setting{
		{"endpoint.wait", "30s", []string{"location plain", "port out"}},
		{"implicit_overwrite", "refuse", []string{"port out"}},
		{"keep", "suspended", []string{"location plain"}},
		{"response_keeps", "all", []string{"port out"}},
		{"settle_after", "chain", []string{"location plain", "location tuned"}},
		{"sort.wait", "30s", []string{"location plain"}},
	}
	if got, err := Settings(flow, adapters, "0.6"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestSettingsOfBatchSectionsAreListed(t *testing.T) {
	d := &config.Deployment{SendPorts: map[string]config.SendPort{"daily": {Adapter: "fairlead-batch", Steps: []config.Step{{Step: "convert"}}}}}
	want := []Setting{{"batch.own_format", true, []string{"port daily"}}}
	if got, err := Settings(d, nil, "0.4"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestValuesOfTheDefaultsLineAreNotChoices(t *testing.T) {
	schema := []byte(`{"properties": {"wait": {"x-fairlead-defaults": {"0.6": "30s"}}, "fold": {"x-fairlead-defaults": {"0.6": true}}}}`)
	adapters := map[string]config.AdapterFacts{"ftp": {ReceiveSchema: schema}}
	d := &config.Deployment{Defaults: "0.6", ReceiveLocations: map[string]config.ReceiveLocation{
		"filled": {Adapter: "ftp", Endpoint: map[string]any{"wait": "30s", "fold": true}, Keep: "suspended"},
		"chosen": {Adapter: "ftp", Endpoint: map[string]any{"wait": "45s", "fold": false}, Keep: "cluster"},
	}}
	for condition, want := range map[string]string{
		`with: [wait]`:                    "location chosen",
		`with: [keep]`:                    "location chosen",
		`with: [wait], defaults: ["0.6"]`: "location chosen",
		`with: [wait], defaults: ["0.7"]`: "",
		`without: [wait]`:                 "",
		`where: {fold: ["true"]}`:         "location filled",
	} {
		changes, err := Changes("| A | B <!-- {in: 0.8, location: [ftp], "+condition+"} --> |", d, adapters, Earliest)
		got := ""
		for _, c := range changes {
			got += strings.Join(c.Endpoints, ", ")
		}
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v, want %q", condition, got, err, want)
		}
	}
}
