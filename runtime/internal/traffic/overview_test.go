package traffic

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var twoApplications = Names{
	Locations: map[string]bool{"in": true, "hr.in": true},
	Records:   map[string]string{"in": "in", "in#2": "in", "hr.in": "hr.in"},
	Ports:     map[string]string{"out": "out", "copy": "copy"},
}

func overviewOf(t *testing.T, s *Store, f apitypes.OverviewFilter) *apitypes.Overview {
	t.Helper()
	o, err := s.OverviewIn(t.Context(), api.ApplicationSet{All: true}, f)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func TestOverviewCountsEachMessageOnce(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		owner := open(filepath.Join(t.TempDir(), "traffic"), twoApplications)
		leader := open(filepath.Join(t.TempDir(), "traffic"), twoApplications)
		for _, record := range []string{"in", "in#2", "in", "hr.in"} {
			owner.Received(record, 1)
		}
		owner.Sent("in", "out", 1, time.Second)
		owner.Sent("in", "copy", 1, 28*time.Second)
		owner.PortFailed("out")
		owner.LocationFailed("in")
		owner.MessageFailed("in")
		for _, s := range []*Store{owner, leader} { // as around a change of leader
			s.SampleBacklog([]api.LocationStatus{{Name: "in", Undelivered: 3}, {Name: "hr.in", Undelivered: 1}})
			s.flush()
		}
		time.Sleep(time.Minute)
		owner.Completed("in", 28*time.Second)
		copyAll(owner, leader)

		o := overviewOf(t, leader, apitypes.OverviewFilter{})
		if want := (apitypes.OverviewPoint{Received: 4, Delivered: 1, Failures: 1, Waiting: 4}); o.Total != want || o.LatencyMS != 28_000 {
			t.Errorf("got %+v in %v ms, want %+v in 28 s", o.Total, o.LatencyMS, want)
		}
		want := apitypes.OverviewPoint{Received: 1, Waiting: 1}
		if got := overviewOf(t, leader, apitypes.OverviewFilter{Application: "hr"}).Total; got != want {
			t.Errorf("one application has %+v, want %+v", got, want)
		}
		if o, _ := leader.OverviewIn(t.Context(), api.ApplicationSet{Names: []string{"hr"}}, apitypes.OverviewFilter{}); o.Total != want {
			t.Errorf("a user of one application sees %+v, want %+v", o.Total, want)
		}
	})
}

func TestYesterdayIsExactUntilMidnightInAnyZone(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s := newStore(t)
		midnight := time.Date(2000, 1, 3, 0, 0, 0, 0, time.FixedZone("Nepal", (5*60+45)*60))
		for _, at := range []time.Duration{-time.Second, 0, 24*time.Hour - time.Second, 24 * time.Hour} {
			time.Sleep(time.Until(midnight.Add(at)))
			s.Received("in", 1)
			s.flush()
		}
		time.Sleep(25*time.Hour - time.Second) // today is longer, because daylight saving time ends
		s.prune()
		o := overviewOf(t, s, apitypes.OverviewFilter{Since: midnight, Until: midnight.AddDate(0, 0, 1)})
		if o.Total.Received != 2 || !o.Start.Equal(midnight) || len(o.Points) != 96 {
			t.Errorf("got %d messages in %d steps from %v, want 2 in 96 from %v", o.Total.Received, len(o.Points), o.Start, midnight)
		}
		if got := overviewOf(t, s, apitypes.OverviewFilter{Since: time.Now().AddDate(0, 0, -7)}).Total.Received; got != 4 {
			t.Errorf("the last week has %d messages, want 4", got)
		}
		for _, since := range []time.Time{time.Now().AddDate(-1, 0, 0), time.Now().AddDate(1, 0, 0)} {
			if o := overviewOf(t, s, apitypes.OverviewFilter{Since: since, Until: since.Add(time.Hour)}); len(o.Points) > 0 {
				t.Errorf("%v is outside the stored period, but has %d steps", since, len(o.Points))
			}
		}
	})
}

func TestOverviewKeepsRemovedAndRenamedLocations(t *testing.T) {
	s := open(filepath.Join(t.TempDir(), "traffic"), Names{
		Locations: map[string]bool{"hr.renamed": true},
		Records:   map[string]string{"hr.old": "hr.renamed", "hr.removed": "hr.removed", "removed": "removed"},
		Dropped: droppedNames([]*pb.NameSpan{
			{Name: "hr.old", Record: "hr.old", Location: "hr.renamed"},
			{Name: "hr.moved", Location: "sales.in"},
			{Name: "hr.reused", Location: "sales.other"},
			{Name: "hr.reused", Location: "hr.reused"},
		}),
	})
	for record, messages := range map[string]int{"hr.old": 1, "hr.removed": 2, "hr.dropped#2": 4, "removed": 8, "hr.moved": 16, "hr.reused": 32} {
		for range messages {
			s.Received(record, 1)
			s.Sent(record, "removed-port", 1, 0)
		}
	}
	s.flush()
	s.prune()
	if got := overviewOf(t, s, apitypes.OverviewFilter{}).Total.Received; got != 63 {
		t.Errorf("the cluster has received %d messages, want 63", got)
	}
	for application, want := range map[string]uint64{"hr": 7, "default": 8, "sales": 16} {
		if got := overviewOf(t, s, apitypes.OverviewFilter{Application: application}).Total.Received; got != want {
			t.Errorf("%s has received %d messages, want %d", application, got, want)
		}
		if o, _ := s.OverviewIn(t.Context(), api.ApplicationSet{Names: []string{application}}, apitypes.OverviewFilter{}); o.Total.Received != want {
			t.Errorf("a user of %s sees %d messages, want %d", application, o.Total.Received, want)
		}
	}
}
