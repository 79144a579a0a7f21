package exchange

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

func TestRenamedPortRemovesTheMarkersOfItsFormerName(t *testing.T) {
	renamed := PortPolicy{Destination: ledger.Destination{ID: 1, FirstOf: []string{"new", "out"}, Renamed: []string{"out"}}}
	for at, cut := 1, true; cut; at++ {
		race.Synctest(t, func(t *testing.T) {
			f, _ := newBatchWorld(t, 3)
			cut = f.term(at, map[string]PortPolicy{"out": {}})
			f.location = func(l *Location) { l.Ports = []string{"new"} }
			f.delay = func(r Request) time.Duration {
				if r.Port != "new" {
					t.Errorf("cut at %d: request %v goes to port %s", at, r.Op, r.Port)
				}
				return time.Millisecond
			}
			f.term(0, map[string]PortPolicy{"new": renamed, "other.new": renamed})
			if f.left() > 0 || len(f.shared) > 0 {
				t.Errorf("cut at %d: %d items and %d markers left", at, f.left(), len(f.shared))
			}
		})
	}
}
