package groups

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

func TestLocationIgnoresCaseAsItsAdapterDeclares(t *testing.T) {
	adapters := map[string]config.AdapterFacts{"dav": {ReceiveSchema: []byte(`{"x-fairlead-reads": {"ignore_case": "any_case"}}`)}}
	for _, want := range []bool{false, true} {
		d := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{"in": {Endpoint: map[string]any{"any_case": want}}}}
		p := &plan{locations: map[string]plannedLocation{"in": {Location: exchange.Location{Adapter: "dav"}}}}
		if p.markIgnoredCase(d, adapters); p.locations["in"].ignoresCase != want {
			t.Errorf("any_case: %t has the opposite effect", want)
		}
	}
}
