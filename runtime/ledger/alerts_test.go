package ledger

import (
	"testing"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func deployExpecting(version uint64, location, folder string, texts ...string) *pb.Command {
	return &pb.Command{AtMs: int64(version), Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{
		Version: version, Groups: []string{"g"}, Locations: map[string]string{location: "g"},
		Sources:  map[string]*pb.Source{location: {Identity: "ftp://a", Folder: folder}},
		Expected: map[string]*pb.Expectations{location: {Texts: texts}},
	}}}
}

func arrival(location, text string, period, count int64) *pb.Command {
	return &pb.Command{Kind: &pb.Command_Arrived{Arrived: &pb.Arrived{Arrivals: []*pb.Arrival{
		{Location: location, Expectation: text, PeriodMs: period, Count: count},
	}}}}
}

func TestArrivalCountsSurviveDeploysAndRenames(t *testing.T) {
	m := NewMachine()
	play(t, m,
		&pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: MachineVersion}}},
		deployExpecting(1, "in", "/out", "daily"),
		arrival("in", "daily", 100, 2), arrival("in", "daily", 200, 1), arrival("in", "daily", 200, 3),
		arrival("in", "daily", 200, 2), // a late report
		arrival("in", "daily", 100, 9), // from an earlier period
		arrival("in", "weekly", 100, 1),
		deployExpecting(2, "orders", "/out", "daily", "weekly"),
	)
	now := m.State().GetExpecting()["orders"].GetByText()
	if e := now["daily"]; e.GetSinceMs() != 1 || e.GetPeriodMs() != 200 || e.GetCount() != 3 || e.GetEarlierCount() != 2 {
		t.Errorf("the renamed location has %v, want 3 since deployment 1, and 2 before", e)
	}
	if e := now["weekly"]; e.GetSinceMs() != 2 || e.GetCount() != 0 {
		t.Errorf("the new expectation has %v, want nothing since deployment 2", e)
	}
	if m.State().GetExpecting()["in"] != nil {
		t.Error("the old location name still has expectations")
	}
}

func TestAlertIsKeptUntilResolutionIsNotified(t *testing.T) {
	update := func(a *pb.Attend) *pb.Command {
		return &pb.Command{AtMs: 7, Kind: &pb.Command_Attend{Attend: a}}
	}
	key := []string{"port/erp"}
	begin := update(&pb.Attend{Begin: []*pb.Concern{{Key: key[0], Text: "port erp is down"}}})
	end := update(&pb.Attend{End: key})
	notified := update(&pb.Attend{Telling: &pb.Telling{Way: "mail", Node: "a", Begun: key, Done: true}})
	resolutionNotified := update(&pb.Attend{Telling: &pb.Telling{Way: "mail", Node: "a", Over: key, Done: true}})
	for name, c := range map[string]struct {
		commands []*pb.Command
		there    bool
		events   int
	}{
		"begun twice":             {[]*pb.Command{begin, begin}, true, 1},
		"never notified":          {[]*pb.Command{begin, end}, false, 2},
		"notified, then resolved": {[]*pb.Command{begin, notified, end, end}, true, 2},
		"resolution notified":     {[]*pb.Command{begin, notified, end, resolutionNotified}, false, 2},
		"begun again":             {[]*pb.Command{begin, notified, end, begin}, true, 3},
		"over without one":        {[]*pb.Command{end, notified}, false, 0},
	} {
		m := NewMachine()
		play(t, m, c.commands...)
		if got := m.State().GetConcerns()[key[0]]; (got != nil) != c.there || len(m.State().GetItemEvents()) != c.events {
			t.Errorf("%s: concern %v and %d events, want there %v and %d", name, got, len(m.State().GetItemEvents()), c.there, c.events)
		}
	}
}

func TestNotificationClaimIsExclusiveUntilItExpires(t *testing.T) {
	claim := func(node string, at time.Duration) *pb.Command {
		return &pb.Command{AtMs: at.Milliseconds(), Kind: &pb.Command_Attend{Attend: &pb.Attend{
			Telling: &pb.Telling{Way: "mail", Node: node, Begun: []string{"x"}},
		}}}
	}
	m := NewMachine()
	play(t, m, &pb.Command{Kind: &pb.Command_Attend{Attend: &pb.Attend{Begin: []*pb.Concern{{Key: "x"}}}}}, claim("a", 0), claim("a", time.Second))
	refuse(t, m, ErrStale, claim("b", 2*time.Second))
	play(t, m, claim("b", time.Second+notifyClaimTTL))
	refuse(t, m, ErrStale, claim("a", 2*time.Second+notifyClaimTTL))
}
