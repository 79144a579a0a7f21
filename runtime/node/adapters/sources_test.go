package adapters

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Another version of an adapter may spell the same source differently.
func TestUnchangedSourceKeepsIdentity(t *testing.T) {
	b := Of()
	d := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{
		"same":  {Adapter: "ftp", Endpoint: map[string]any{"user": "orders", "pattern": "*.xml"}},
		"other": {Adapter: "ftp", Endpoint: map[string]any{"user": "orders"}, Source: "moved"},
	}}
	before := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{
		"same":  {Adapter: "ftp", Endpoint: map[string]any{"user": "orders"}},
		"other": {Adapter: "ftp", Endpoint: map[string]any{"user": "orders"}},
	}}
	sources, err := b.Sources(d)
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]*pb.Source{
		"same": {Identity: "as it was", Folder: "/as it was", Settings: sources["same"].Settings}, "other": {Identity: "as it was"},
	}
	b.KeepIdentities(sources, d, before, known)
	got := []string{sources["same"].GetIdentity(), sources["same"].GetFolder(), sources["other"].GetIdentity()}
	if want := []string{"as it was", "/as it was", "moved"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
