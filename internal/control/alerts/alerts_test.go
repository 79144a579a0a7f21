package alerts

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/internal/lib/expiry"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// readOnly are the prefixes of commands that change nothing. An alert with such a command must also
// say what resolves it.
var readOnly = []string{"fairlead location show", "fairlead port show", "fairlead host show", "fairlead message list", "fairlead node list"}

// remedies are phrases that tell the operator what to do, or that no action is needed.
var remedies = []string{"change", "automatically", "start", "resume or discard", "discard the items", "see why each node", "contact the sender", "until the cause is fixed", "waiting for", "replace the files", "add CPUs", "join this node again"}

func TestEveryAlertHasARemedy(t *testing.T) {
	at := time.Now().Add(-time.Hour)
	left := []api.Left{{Reason: "open elsewhere", Count: 2, Names: []string{"a"}, Since: at, Late: true}, {Reason: `pattern "*.x"`, Count: 1, Since: at, Late: true, Unwanted: true}}
	states := map[string]*api.Status{
		"no quorum":         {},
		"removed node":      {Cluster: api.ClusterStatus{Refused: true}, Nodes: []api.NodeStatus{{State: "suspect"}}},
		"dead":              {Nodes: []api.NodeStatus{{State: "dead"}}},
		"suspect":           {Nodes: []api.NodeStatus{{State: "suspect", Reason: "change its cluster.profile"}}},
		"draining":          {Nodes: []api.NodeStatus{{State: "draining"}}},
		"paused":            {Nodes: []api.NodeStatus{{State: "paused"}}},
		"quarantined":       {Nodes: []api.NodeStatus{{Name: "a", State: "quarantined", Reason: "it expired 3 times; until noon, or `fairlead node resume`"}}},
		"overloaded":        {Nodes: []api.NodeStatus{{Name: "busy", State: "quarantined", Reason: "it cannot start all: give it more processors"}}},
		"mute":              {Nodes: []api.NodeStatus{{State: "alive", NotifyError: "403"}}},
		"old certificate":   {Nodes: []api.NodeStatus{{State: "alive", Name: "late"}}},
		"hung share":        {Nodes: []api.NodeStatus{{State: "alive", Stuck: []api.StuckProcess{{Shares: []string{"/mnt/a (nfs4, nas:/a)"}, MayChange: true}}}}},
		"stuck process":     {Nodes: []api.NodeStatus{{State: "alive", Stuck: []api.StuckProcess{{PID: 1}}}}},
		"failed host":       {Hosts: []api.HostStatus{{State: "failed"}}},
		"unowned host":      {Hosts: []api.HostStatus{{State: "unowned"}}},
		"stopped host":      {Hosts: []api.HostStatus{{State: "stopped", Name: "stopped"}}},
		"host without node": {Hosts: []api.HostStatus{{State: "stopped"}}},
		"starting host":     {Hosts: []api.HostStatus{{State: "starting", Reason: "it waits until this node can start it"}}},
		"stopped location":  {ReceiveLocations: []api.LocationStatus{{Stopped: true}}},
		"held location":     {ReceiveLocations: []api.LocationStatus{{State: "stopped", LastError: "another source"}}},
		"backing off":       {ReceiveLocations: []api.LocationStatus{{State: "backing-off"}}},
		"no room":           {ReceiveLocations: []api.LocationStatus{{State: "waiting-for-spool"}}},
		"silent listing":    {ReceiveLocations: []api.LocationStatus{{ListingSince: &at}}},
		"late":              {ReceiveLocations: []api.LocationStatus{{Expected: []api.Expected{{Missing: true, Due: &at}}}}},
		"suspended":         {ReceiveLocations: []api.LocationStatus{{Suspended: 1}}},
		"in doubt":          {ReceiveLocations: []api.LocationStatus{{InDoubt: 1}}},
		"kept elsewhere":    {ReceiveLocations: []api.LocationStatus{{KeptOn: map[string]int{"b": 1}}}},
		"held back":         {ReceiveLocations: []api.LocationStatus{{Held: 1}}},
		"left":              {ReceiveLocations: []api.LocationStatus{{Left: left[:1]}}},
		"left out":          {ReceiveLocations: []api.LocationStatus{{Left: left[1:]}}},
		"former source":     {FormerSources: []api.FormerSource{{Undelivered: 1}}},
		"stopped port":      {SendPorts: []api.PortStatus{{Stopped: true}}},
		"port down":         {SendPorts: []api.PortStatus{{State: "backing-off", Down: true}}},
	}
	facts := Facts{
		Stops: map[[2]string]Stop{{"host", "stopped"}: {}}, Overloaded: map[string]bool{"busy": true},
		DueCertificates: map[string][]nodecerts.Expiry{"late": {{Period: expiry.Period{End: at}, Source: nodecerts.External}}},
	}
	for name, s := range states {
		t.Run(name, func(t *testing.T) {
			s.Cluster.Quorum = name != "no quorum" && !s.Cluster.Refused
			lines := With(s, facts)
			if len(lines) != 1 {
				t.Fatalf("got alerts %+v, want one", lines)
			}
			t.Log(lines[0].Text)
			if a := lines[0]; a.Type == "" || a.Title == "" || a.Action == "" || !strings.HasPrefix(a.Text, a.Title) || !strings.HasSuffix(a.Text, a.Order) {
				t.Errorf("incomplete alert: %+v", a)
			}
			resolves := lines[0].Order != "" && strings.Contains(lines[0].Text, lines[0].Order)
			for _, order := range readOnly {
				resolves = resolves && !strings.HasPrefix(lines[0].Order, order)
			}
			for _, words := range remedies {
				resolves = resolves || strings.Contains(lines[0].Text, words)
			}
			if !resolves {
				t.Errorf("the alert has no remedy: %s", lines[0].Text)
			}
		})
	}
}

func TestLineShowsStartTimeOnce(t *testing.T) {
	at := time.Date(2025, 3, 1, 12, 0, 0, 0, time.Local)
	for text, want := range map[string]string{
		"location in is backing-off":                 "since 1 Mar 12:00: location in is backing-off",
		"port out is down since 2025-03-01 12:00:00": "port out is down since 2025-03-01 12:00:00",
	} {
		if got := Line(&api.Attention{Text: text, Since: &at}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestNoAdviceNeedsAMissingQuorum(t *testing.T) {
	s := &api.Status{Nodes: []api.NodeStatus{
		{Name: "a", State: "dead"},
		{Name: "b", State: "draining", NotifyError: "403"},
		{Name: "c", State: "quarantined", Reason: "it expired 3 times; until noon, or `fairlead node resume`"},
		{Name: "d", State: "alive", DataDir: &api.DataDir{Copy: &api.DataDirCopy{Alert: true}}},
	}}
	alerts := With(s, Facts{})
	if len(alerts) != 6 {
		t.Fatalf("got %d alerts, want 6: %+v", len(alerts), alerts)
	}
	for _, a := range alerts[1:] { // the first is about the quorum
		if a.Order != "" || strings.Contains(a.Text, "fairlead ") {
			t.Errorf("alert advises a command without a quorum: %s", a.Text)
		}
	}
}

func TestAHostOnEveryNodeIsNotMovedToItsContent(t *testing.T) {
	got := With(&api.Status{
		Cluster:          api.ClusterStatus{Quorum: true},
		ReceiveLocations: []api.LocationStatus{{Name: "in", Node: "a", Nodes: []string{"a"}, State: "stopped", KeptOn: map[string]int{"b": 1}}},
	}, Facts{})
	if len(got) != 1 || !strings.Contains(got[0].Text, "cannot read") || strings.Contains(got[0].Text, "host move") {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyCopyOnACordonedNodeNeedsAnUncordonFirst(t *testing.T) {
	for state, want := range map[string]bool{"draining": true, "paused": true, "alive": false} {
		got := With(&api.Status{
			Cluster:          api.ClusterStatus{Quorum: true},
			Nodes:            []api.NodeStatus{{Name: "b", State: state}},
			ReceiveLocations: []api.LocationStatus{{Name: "in", Node: "a", State: "idle", KeptOn: map[string]int{"b": 1}}},
		}, Facts{})
		if text := got[0].Text; !strings.Contains(text, "host move") || strings.Contains(text, "node uncordon b") != want {
			t.Errorf("%s: got %q", state, text)
		}
	}
}

func TestOnlyCopyOnTheOwnerNeedsNoMove(t *testing.T) {
	got := With(&api.Status{
		Cluster:          api.ClusterStatus{Quorum: true},
		ReceiveLocations: []api.LocationStatus{{Name: "in", Node: "a", State: "stopped", KeptOn: map[string]int{"a": 1}}},
	}, Facts{})
	if len(got) != 1 || !strings.Contains(got[0].Text, "cannot fail over") || strings.Contains(got[0].Text, "host move") {
		t.Errorf("got %+v", got)
	}
}

func TestPortOutageAnnouncesRetriesOnlyIfMessagesWait(t *testing.T) {
	at := time.Now()
	for _, waiting := range []int{0, 2} {
		port := api.PortStatus{State: "backing-off", Down: true, DownSince: &at, RetryAt: &at, Retrying: waiting}
		all := With(&api.Status{Cluster: api.ClusterStatus{Quorum: true}, SendPorts: []api.PortStatus{port}}, Facts{})
		if len(all) != 1 {
			t.Fatalf("%d waiting: got %v, want one alert", waiting, all)
		}
		line := Line(&all[0])
		for _, phrase := range []string{"messages waiting", "next retry", "retrying automatically"} {
			if got, want := strings.Contains(line, phrase), waiting > 0; got != want {
				t.Errorf("%q contains %q = %v, want %v", line, phrase, got, want)
			}
		}
	}
}

func TestSuspendedAlertCutsNoCommand(t *testing.T) {
	reason := func(id string) string {
		return "the answer has changed; `fairlead message resume " + id + "` repeats the call" + strings.Repeat("; check first", 20)
	}
	got := describeFailures([]Failure{{Name: "a", Reason: reason("1")}, {Name: "b", Reason: reason("2")}})
	if want := "a, b (the answer has changed)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
