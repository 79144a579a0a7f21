package deployments

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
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

func TestFileMustSetWhatItsLocationKeeps(t *testing.T) {
	file := func(name, more string) string {
		return "receive_locations: {" + name + ": {adapter: imap, to: [out], " + more + "}}\nsend_ports: {out: {adapter: rows}}"
	}
	parse := func(source string) *config.Deployment {
		d, err := config.ParseDeployment("app.yaml", []byte(source), config.Facts{})
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	source := file("in", "endpoint: {after_delivery: delete}")
	earlier, err := parse(source).Encode() // without the line defaults
	if err != nil {
		t.Fatal(err)
	}
	stored := &pb.Deployment{Name: "app.yaml", Source: []byte(source), Parsed: earlier}
	if !isUnchanged(parse(source), stored) {
		t.Error("deploying the same file would drop the kept setting")
	}
	for next, want := range map[string]int{
		file("in", "endpoint: {after_delivery: move}"):                   1,
		file("mail", "was: in, endpoint: {after_delivery: delete}"):      1,
		file("in", "endpoint: {after_delivery: delete, search: unseen}"): 0,
		file("in", "endpoint: {after_delivery: delete, search: auto}"):   0,
		file("other", "endpoint: {mailbox: other}"):                      0,
	} {
		if got := keptSettings(adapters.Of(), parse(next), stored); len(got) != want {
			t.Errorf("%s: got %q, want %d lines", next, got, want)
		}
	}
}
