package intake

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// simulatedStore holds the items that its simulation has not delivered yet.
type simulatedStore struct {
	items.ContentStore
	s           *simulation
	polled      bool // otherwise the items are requests
	unavailable string
	at          time.Time
}

func (f simulatedStore) Ready(string) string    { return f.unavailable }
func (f simulatedStore) Has(_, key string) bool { return slices.Contains(f.s.source, key) }

func (f simulatedStore) Items(string) (all []kept.Item) {
	for _, key := range f.s.source {
		item := &adapterpb.Item{Key: key}
		if !f.polled {
			item.Request = &adapterpb.Request{}
		}
		all = append(all, kept.Item{Item: item, At: f.at})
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

func TestADeliveredStoredItemIsSettledOnlyAfterAListing(t *testing.T) {
	const key = "/out/1"
	s := newSimulation(t, false)
	s.cfg.Store.Contents = simulatedStore{s: s, polled: true}
	s.source = []string{key}
	s.SetFate(key, &pb.Fate{State: pb.Fate_DELIVERED}, false)
	for _, state := range []adapterpb.EndpointState_State{adapterpb.EndpointState_POLLING, adapterpb.EndpointState_BACKING_OFF} {
		s.stateChanged(&adapterpb.EndpointState{State: state})
		s.Store.StoreChecked()
		s.Tick(false)
		if s.perform(); len(s.running) > 0 {
			t.Fatalf("a settle started while the unlisted source was %v", state)
		}
	}
	s.listed(&adapterpb.Listing{Final: true}) // the item has left the source
	s.stateChanged(&adapterpb.EndpointState{State: adapterpb.EndpointState_IDLE})
	s.Store.StoreChecked()
	s.Tick(false)
	if s.perform(); len(s.running) != 1 {
		t.Errorf("after the listing, %v are running, want the item", s.running)
	}
}

func TestALoadingStoreIsNoFailure(t *testing.T) {
	for why, want := range map[string]string{kept.Loading: "", kept.StillLoading: "location-loading", "no majority": "location-blocked"} {
		s := newSimulation(t, false)
		s.cfg.Listens = true
		s.cfg.Store.Contents = simulatedStore{s: s, unavailable: why}
		status := s.Status()
		if status.Note+status.LastError != why || !status.BacklogUnknown {
			t.Errorf("%s: got %+v, want that reason and an unknown backlog", why, status)
		}
		got := ""
		for _, a := range alerts.With(&apitypes.Status{Cluster: apitypes.ClusterStatus{Quorum: true}, ReceiveLocations: []apitypes.LocationStatus{status}}, alerts.Facts{}) {
			got += a.Type
		}
		if got != want {
			t.Errorf("%s: got the alert %q, want %q", why, got, want)
		}
	}
}

func TestAStoredBacklogKeepsItsAge(t *testing.T) {
	const key = "/out/1"
	for name, c := range map[string]struct {
		before func(s *simulation)
		want   time.Duration
	}{
		"after a move":             {func(*simulation) {}, time.Hour},
		"listed before the load":   {func(s *simulation) { s.Backlog.add(key, nil) }, time.Hour},
		"waited at its source too": {func(s *simulation) { s.Backlog.earlier[key] = s.cfg.Now().Add(-2 * time.Hour) }, 2 * time.Hour},
		"paused during the load":   {func(s *simulation) { s.setPaused(true) }, time.Hour},
		"resumed": {func(s *simulation) {
			s.Fates.byKey[key] = &knownItem{fate: &pb.Fate{State: pb.Fate_INTENDED, Suspensions: 1}}
		}, 0},
	} {
		s := newSimulation(t, false)
		s.cfg.Store.Contents = simulatedStore{s: s, at: s.cfg.Now().Add(-time.Hour)}
		s.source = []string{key}
		c.before(s)
		s.Store.StoreChecked()
		left := s.Status().Left
		if len(left) != 1 || left[0].Count != 1 || s.cfg.Now().Sub(left[0].Since).Round(time.Minute) != c.want {
			t.Errorf("%s: got %+v, want one item that has waited for %v", name, left, c.want)
		}
	}
}
