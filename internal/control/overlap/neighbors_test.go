package overlap

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestFilesOfOtherEndpointsBelongElsewhere(t *testing.T) {
	rules := Rules{Reads: sdk.Reads{Files: true, Directory: "directory"}, writes: &sdk.Writes{Directory: "directory", Name: "name"}}
	at := func(name, source string, e Endpoint) Location {
		return Location{Name: name, Source: source, Rules: rules, Endpoint: e}
	}
	f := NewFlows([]Location{
		at("orders", "bank", Endpoint{"directory": "/in", "pattern": "*.csv", "max_depth": 1}),
		at("invoices", "bank", Endpoint{"directory": "/in", "pattern": "*.xml", "done_file": "{{name}}.ok"}),
		at("other folder", "bank", Endpoint{"directory": "/out", "pattern": "*"}),
		at("other server", "shop", Endpoint{"directory": "/in", "pattern": "*"}),
	}, []Port{Port(at("receipts", "bank", Endpoint{"directory": "/in", "name": "{{filename}}.ack"}))},
		func(string) map[string]Trigger { return nil })
	for name, want := range map[string]bool{"a.xml": true, "a.xml.ok": true, "a.csv.ack": true, "a.CSV": false, "sub/a.xml": false} {
		if got := f.BelongsElsewhere("orders", name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}
