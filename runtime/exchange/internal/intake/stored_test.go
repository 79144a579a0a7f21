package intake

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// simulatedStore holds the items that its simulation has not delivered yet.
type simulatedStore struct {
	items.ContentStore
	s *simulation
}

func (simulatedStore) Ready(string) string      { return "" }
func (f simulatedStore) Has(_, key string) bool { return slices.Contains(f.s.source, key) }

func (f simulatedStore) Items(string) (all []kept.Item) {
	for _, key := range f.s.source {
		all = append(all, kept.Item{Item: &adapterpb.Item{Key: key, Request: &adapterpb.Request{}}})
	}
	return all
}

func TestStoredItemsCountUntilTheyAreDelivered(t *testing.T) {
	for _, pushed := range []bool{false, true} {
		s := newSimulation(t, false)
		s.Source.pushed = pushed
		s.cfg.Store.Contents = simulatedStore{s: s}
		s.source = []string{"/out/1", "/out/2", "/out/3", "/out/4", "/out/5"}
		s.Store.StoreChecked()
		for want := len(s.source); want >= 0; want-- {
			if !pushed {
				s.listed(&adapterpb.Listing{Final: true})
			}
			s.Tick(false)
			s.perform()
			got := 0
			for _, group := range s.Status().Left {
				got += group.Count
			}
			if got != want {
				t.Fatalf("pushed=%t: %d items are undelivered, want %d", pushed, got, want)
			}
			if want > 0 {
				s.advance(s.running[0])
			}
		}
	}
}
