package intake

import (
	"testing"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestUnstableItemKeepsItsFateAndItsTurn(t *testing.T) {
	for _, ordered := range []bool{false, true} {
		cfg := newSimulation(t, ordered).cfg
		cfg.Lane = nil
		m := New(cfg, Inherited{Fates: map[string]*pb.Fate{"old": {State: pb.Fate_INTENDED, Pending: []string{"a"}}}})
		m.Attached()
		for range confirmingListings {
			m.listed(&adapterpb.Listing{UnstableKeys: []string{"old"}})
			m.listed(&adapterpb.Listing{Final: true, Items: []*adapterpb.Item{{Key: "new"}}})
		}
		m.Ready()
		if started := m.flights.has("new"); started == ordered {
			t.Errorf("ordered %t: the new item started: %t", ordered, started)
		}
		if changes := m.Absent(cfg.Now().Add(time.Hour)); len(changes) > 0 {
			t.Errorf("ordered %t: the unstable item counts as missing: %v", ordered, changes)
		}
	}
}

func TestListingsOfACronPollShareItsLimit(t *testing.T) {
	cfg := &Config{PollItems: 1}
	cfg.Timetable.Next = func(now time.Time) time.Time { return now.Add(time.Hour) }
	s := newSchedule(cfg, nil)
	for range 2 {
		s.poll.request(time.Now())
		for i, want := range []bool{true, false} {
			s.listed()
			if got := s.limit.take(1); got != want {
				t.Errorf("listing %d may pick up an item: %t, want %t", i, got, want)
			}
		}
	}
}
