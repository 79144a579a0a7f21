package files

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestAHostThatIsNotClusteredAdoptsTheClaimsOfEveryEpoch(t *testing.T) {
	at := func(epoch uint64) *Claims { return NewClaims(sdk.Env{Cluster: "c", Endpoint: "in", Epoch: epoch}) }
	for _, c := range []struct {
		made, now uint64
		adopts    bool
	}{{7, 0, true}, {0, 0, true}, {0, 7, true}, {7, 6, false}} {
		claimed, err := at(c.made).Path("a.csv", "key")
		if err != nil {
			t.Fatal(err)
		}
		if name, why := at(c.now).original(claimed); (name == "a.csv") != c.adopts {
			t.Errorf("a claim of epoch %d is listed at epoch %d as %q: %s", c.made, c.now, name, why)
		}
	}
}
