package view

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/sdk"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// ago returns the times that are ds before noon, in Unix milliseconds.
func ago(ds ...time.Duration) (ms []int64) {
	for _, d := range ds {
		ms = append(ms, noon.Add(-d).UnixMilli())
	}
	return ms
}

func TestUndeliveredItemsBecomeOverdue(t *testing.T) {
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	left := func() *api.LocationStatus {
		return &api.LocationStatus{Left: []api.Left{
			{Reason: "grows", Count: 2, Since: now.Add(-time.Hour)},
			{Reason: "pattern", Count: 5, Since: now.Add(-2 * time.Hour), Unwanted: true},
			{Reason: "new", Count: 1, Since: now.Add(-time.Minute)},
		}}
	}
	for name, c := range map[string]struct {
		after time.Duration
		taken bool
		late  string
	}{
		"after an hour":                      {time.Hour, true, "grows"},
		"after two":                          {2 * time.Hour, true, ""},
		"its settings never let any through": {time.Hour, false, "grows pattern"},
		"never":                              {0, false, ""},
	} {
		st := left()
		countUndelivered(st)
		markOverdueItems(st, config.ReceiveLocation{Attention: sdk.Duration(c.after)}, nil, c.taken, now)
		late := ""
		for _, g := range st.Left {
			if g.Late {
				late += " " + g.Reason
			}
		}
		if c.late != "" {
			c.late = " " + c.late
		}
		if late != c.late || st.Undelivered != 3 || !st.UndeliveredSince.Equal(now.Add(-time.Hour)) {
			t.Errorf("%s: overdue:%s, want%s; %d undelivered since %v, want 3 for an hour", name, late, c.late, st.Undelivered, st.UndeliveredSince)
		}
	}
}

func TestPortState(t *testing.T) {
	noon := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for want, c := range map[string]struct {
		st   api.PortStatus
		p    config.SendPort
		runs bool
	}{
		"ready":          {runs: true, p: config.SendPort{Window: "06:00-22:00"}},
		"stopped":        {runs: true, st: api.PortStatus{Stopped: true}},
		"backing-off":    {runs: true, st: api.PortStatus{Down: true}},
		"outside-window": {runs: true, p: config.SendPort{Window: "22:00-06:00"}},
	} {
		if got := portState(&c.st, c.p, c.runs, noon); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAliveNodeState(t *testing.T) {
	session := &pb.Session{Incarnation: "a1"}
	drained := &pb.Node{Order: pb.SetNode_DRAIN, OrderAtMs: noon.UnixMilli()}
	for _, c := range []struct {
		name    string
		session *pb.Session
		record  *pb.Node
		answers bool
		want    string
	}{
		{"healthy", session, nil, true, "alive"},
		{"not registered", nil, nil, true, "suspect"},
		{"silent", session, drained, false, "suspect"},
		{"drained", session, drained, true, "draining"},
		{"paused", session, &pb.Node{Order: pb.SetNode_PAUSE}, true, "paused"},
		{"flapping", session, &pb.Node{ExpiredAtMs: ago(3*time.Minute, 2*time.Minute, time.Minute)}, true, "quarantined"},
	} {
		t.Run(c.name, func(t *testing.T) {
			state, reason := aliveState(c.session, c.record, c.answers, noon)
			if state != c.want || (reason == "") != (state == "alive") {
				t.Errorf("got %s (%s), want %s", state, reason, c.want)
			}
		})
	}
}

func TestRemovedNodeIsHiddenUnlessRunning(t *testing.T) {
	removed := &pb.Node{Order: pb.SetNode_REMOVE}
	for _, c := range []struct {
		state  membership.State
		record *pb.Node
		want   bool
	}{
		{membership.Dead, removed, true}, {membership.Left, removed, true},
		{membership.Alive, removed, false}, {membership.Dead, nil, false}, {membership.Dead, &pb.Node{Order: pb.SetNode_DRAIN}, false},
	} {
		if got := isRemoved(c.state, c.record); got != c.want {
			t.Errorf("%s, %v: got %v", c.state, c.record, got)
		}
	}
}

func TestDeadNodeReportsLeaseExpiry(t *testing.T) {
	if got := deadSince(nil); got != "" {
		t.Errorf("of an unknown node: %q", got)
	}
	want := "lease expired at " + noon.Add(-time.Minute).UTC().Format(time.RFC3339)
	if got := deadSince(&pb.Node{ExpiredAtMs: ago(time.Hour, time.Minute)}); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOwnerChangesAreCountedByCause(t *testing.T) {
	var count ownerChanges
	count.add([]*pb.Event{
		{Kind: "group-owned", Group: "edi", To: "a", Cause: "start", GapMs: -1},
		{Kind: "group-owned", Group: "edi", To: "b", Cause: "death", GapMs: 1500},
		{Kind: "group-unowned", Group: "edi", Cause: "death"},
		{Kind: "group-owned", Group: "edi", To: "a", Cause: "death", GapMs: 40},
	}, "a")
	if c := count.of("edi"); c["start"] != 1 || c["death"] != 2 {
		t.Errorf("%v", c)
	}
	if s := count.takeovers()["edi"]; s != 0.04 {
		t.Errorf("took over after %v s", s)
	}
}

func TestAlertsGetStartTimes(t *testing.T) {
	state := &pb.State{Concerns: map[string]*pb.Concern{
		"backs off": {SinceMs: noon.UnixMilli()},
		"over":      {SinceMs: noon.UnixMilli(), EndedMs: noon.Add(time.Hour).UnixMilli()},
		"port":      {SinceMs: noon.UnixMilli()},
	}}
	own := noon.Add(-time.Minute)
	lines := []api.Attention{{Key: "backs off"}, {Key: "over"}, {Key: "port", Since: &own}, {Key: "new"}}
	setStartTimes(lines, alertStartTimes(state))
	if at := lines[0].Since; at == nil || !at.Equal(noon) {
		t.Errorf("a location that backs off since noon: %v", at)
	}
	if lines[1].Since != nil || lines[3].Since != nil {
		t.Errorf("alerts without a recorded start: %v, %v", lines[1].Since, lines[3].Since)
	}
	if lines[2].Since != &own {
		t.Errorf("alert with its own start time: %v", lines[2].Since)
	}
}

func TestUnreadableItemsAreLateUnlessTheAlertIsDisabled(t *testing.T) {
	now := time.Now()
	for after, want := range map[time.Duration]bool{time.Hour: true, 0: false} {
		st := &api.LocationStatus{Left: []api.Left{{Count: 1, Since: now, Late: true}}}
		markOverdueItems(st, config.ReceiveLocation{Attention: sdk.Duration(after)}, nil, true, now)
		if got := st.Left[0].Late; got != want {
			t.Errorf("attention_after %v: late is %t, want %t", after, got, want)
		}
	}
}

func TestAnOutageKeepsItsAgeAfterAFailover(t *testing.T) {
	failover := noon.Add(time.Hour)
	port := api.PortStatus{Down: true, DownSince: &failover}
	continueOutage(&port, &pb.Concern{SinceMs: noon.UnixMilli()})
	raised := []api.Attention{{Key: "port", Since: &failover}}
	setStartTimes(raised, map[string]time.Time{"port": noon})
	if !port.DownSince.Equal(noon) || !raised[0].Since.Equal(noon) {
		t.Errorf("down since %v with an alert since %v, want both at noon", port.DownSince, raised[0].Since)
	}
}

func TestAnyHostCanTestAPort(t *testing.T) {
	for sent, want := range map[uint64]bool{0: true, 1: false} {
		port := addPort(api.PortStatus{Sent: sent}, api.PortStatus{Untested: true})
		continueOutage(&port, &pb.Concern{})
		if port.Untested != want {
			t.Errorf("another host has sent %d: untested is %t, want %t", sent, port.Untested, want)
		}
		if noteUntested(&port); (port.LastError != "") != want {
			t.Errorf("another host has sent %d: the error is %q", sent, port.LastError)
		}
	}
}

func TestPortThatRecoveredJustBeforeAMoveIsNotUntested(t *testing.T) {
	for name, c := range map[string]struct {
		failedAgo, sentAgo time.Duration
		untested           bool
	}{
		"recovered":              {time.Hour, 40 * time.Second, false},
		"sent before the outage": {time.Minute, 70 * time.Second, true},
		"failed again":           {time.Hour, 10 * time.Minute, true},
	} {
		port := api.PortStatus{Untested: true, LastSent: api.Time(time.Now().Add(-c.sentAgo))}
		continueOutage(&port, &pb.Concern{SinceMs: time.Now().Add(-c.failedAgo).UnixMilli()})
		if port.Untested != c.untested {
			t.Errorf("%s: untested is %t, want %t", name, port.Untested, c.untested)
		}
	}
}

func TestRetryWaitsForTheWindow(t *testing.T) {
	port := config.SendPort{Window: "08:00-17:00"}
	window, err := port.Hours()
	if err != nil {
		t.Fatal(err)
	}
	at := func(hour int) time.Time { return time.Date(2026, 3, 2, hour, 0, 0, 0, time.UTC) }
	for _, c := range []struct{ now, retry, want int }{{9, 10, 10}, {16, 18, 24 + 8}, {20, 16, 24 + 8}, {7, 9, 9}} {
		if got := retryWithin(window, api.Time(at(c.retry)), at(c.now)); !got.Equal(at(c.want)) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestUntestedPortHasAnErrorWhileMessagesWaitForItsWindow(t *testing.T) {
	port := api.PortStatus{State: "outside-window", Untested: true, Retrying: 2}
	if noteUntested(&port); port.LastError == "" {
		t.Error("the port has no error")
	}
}
