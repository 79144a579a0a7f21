package deployments

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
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
