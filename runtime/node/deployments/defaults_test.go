package deployments

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

func TestPinThatChangesADefaultWarns(t *testing.T) {
	version := func(table string) handler.Binary {
		schema := `{"properties": {"limit": {"default": 5}, "table": {"default": "` + table + `"}}}`
		return handler.Binary{Name: "rows", SHA256: table, Receive: &handler.Side{Schema: []byte(schema)}}
	}
	binaries := adapters.Of(version("old"))
	binaries.SetStored([]handler.Binary{version("new")})
	before := config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{
		"unset": {Adapter: "rows"},
		"set":   {Adapter: "rows", Endpoint: map[string]any{"table": "old"}},
	}}
	after := before
	after.Adapters = config.Pins{"rows": {SHA256: []string{"new"}}}
	got := changedDefaults(binaries, &before, &after)
	if len(got) != 1 || !strings.Contains(got[0], "receive_locations.unset.endpoint.table") {
		t.Errorf("got %q, want one warning for the location without a table", got)
	}
}

func TestNewDefaultsWarnOfOldItemsOnce(t *testing.T) {
	before := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{"files": {}, "queue": {}}}
	after := &config.Deployment{Defaults: "0.6", ReceiveLocations: map[string]config.ReceiveLocation{
		"files": {Endpoint: map[string]any{"ignore_case": true}}, "queue": {},
	}}
	if got := widenedLocations(before, after); len(got) != 1 || !strings.Contains(got[0], ": files;") {
		t.Errorf("got %q, want a warning about the location files", got)
	}
	before.Defaults = after.Defaults
	if got := widenedLocations(before, after); got != nil {
		t.Errorf("the same defaults: got %q", got)
	}
}

func TestNewDefaultsWarnOnlyOfLocationsThatSelectMore(t *testing.T) {
	type endpoint = map[string]any
	for name, c := range map[string]struct {
		before, after endpoint
		warns         bool
	}{
		"listener":             {nil, endpoint{"upload_order": true}, false},
		"queue":                {nil, endpoint{"jms_names": true}, false},
		"mailbox":              {nil, endpoint{"search": "auto"}, true},
		"table":                {endpoint{"on_change": "alert"}, endpoint{"on_change": "send"}, true},
		"old value kept":       {nil, endpoint{"ignore_case": false}, false},
		"already ignores case": {endpoint{"ignore_case": true}, endpoint{"ignore_case": true, "tls": "auto"}, false},
	} {
		before := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{"in": {Endpoint: c.before}}}
		after := &config.Deployment{Defaults: "0.8", ReceiveLocations: map[string]config.ReceiveLocation{"in": {Endpoint: c.after}}}
		if got := widenedLocations(before, after); (got != nil) != c.warns {
			t.Errorf("%s: got %q, want a warning: %t", name, got, c.warns)
		}
	}
}

func TestSettingThatAReleaseAddsToTheDefaultsIsNoChange(t *testing.T) {
	parse := func(endpoint string) *config.Deployment {
		file := "defaults: 0.7\nsend_ports: {out: {adapter: rows, endpoint: " + endpoint + "}}"
		d, err := config.ParseDeployment("app.yaml", []byte(file), config.Facts{})
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	encoded, err := parse("{}").EncodeFor(ledger.MachineVersion)
	if err != nil {
		t.Fatal(err)
	}
	const schema = `{"properties": {"strict": {"x-fairlead-defaults": {"0.7": true}},
		"unstored": {"x-fairlead-defaults": {"0.7": true}, "x-fairlead-since": "0.8"}}}`
	binaries := adapters.Of(handler.Binary{Name: "rows", Send: &handler.Side{Schema: []byte(schema)}})
	for endpoint, want := range map[string]bool{"{strict: true}": true, "{strict: false}": false} {
		if got := isUnchanged(binaries, parse(endpoint), &pb.Deployment{Parsed: encoded}); got != want {
			t.Errorf("%s: got %t, want %t", endpoint, got, want)
		}
	}
}
