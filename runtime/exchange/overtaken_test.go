package exchange

import (
	"context"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// inTurnFolder stages a message only in its turn, like an FTP port.
type inTurnFolder struct{ *batchFolder }

func (inTurnFolder) Capabilities(context.Context, string) Capabilities {
	return Capabilities{Running: true, Stages: true, SharesMarkers: true}
}

func TestOvertakenFollowersLeaveNoUploadsAfterAFailover(t *testing.T) {
	t.Run("staged ahead", func(t *testing.T) { overtakeAfterEveryStep(t, true) })
	t.Run("staged in turn", func(t *testing.T) { overtakeAfterEveryStep(t, false) })
}

func overtakeAfterEveryStep(t *testing.T, ahead bool) {
	t.Helper()
	ports := map[string]PortPolicy{"a": {}, "b": {}}
	for at, cut := 1, true; cut; at++ {
		race.Synctest(t, func(t *testing.T) {
			f, keys := newBatchWorld(t, 5)
			f.location = oneLane
			if !ahead {
				f.configure = func(c *Config) { c.BatchCaller = singleCaller{inTurnFolder{f}} }
			}
			late, content := keys[1], f.items[keys[1]]
			delete(f.items, late)
			cut = f.term(at, ports)
			f.items[late] = content
			f.term(0, ports)
			for port := range ports {
				if got := f.contents(port); !slices.Equal(slices.Sorted(slices.Values(got)), keys) || f.leftovers() > 0 {
					t.Errorf("cut at %d: %s has %v, %d temporary files left", at, port, got, f.leftovers())
				}
			}
			if a, b := f.contents("a"), f.contents("b"); !slices.Equal(a, b) {
				t.Errorf("cut at %d: the ports have different orders: %v and %v", at, a, b)
			}
		})
	}
}
