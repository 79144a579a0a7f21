package alerts

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestEveryPastEventCanBeAcknowledged(t *testing.T) {
	at := time.Now().Add(-time.Minute)
	warning := pastevent.Warning(at, "an order was refused"+pastevent.Separator+"says its sender")
	onQueues := func(q api.QueueServer) api.Status {
		q.State = "running"
		return api.Status{Nodes: []api.NodeStatus{{Name: "a", State: "alive", QueueServer: &q}}}
	}
	node := api.Status{Nodes: []api.NodeStatus{{Name: "a", State: "alive"}}}
	steps := &api.StepsStatus{WarningDetails: []apitypes.StepWarning{{Step: "step 1", Text: warning}}}
	for name, c := range map[string]struct {
		status  api.Status
		journal JournalFacts
		command string
	}{
		"adapter":  {status: api.Status{ReceiveLocations: []api.LocationStatus{{Name: "in", Warning: warning}}}, command: "location acknowledge in"},
		"step":     {status: api.Status{SendPorts: []api.PortStatus{{Name: "out", State: "ready", Steps: steps}}}, command: "port acknowledge out"},
		"refusals": {status: api.Status{SendPorts: []api.PortStatus{{Name: "out", State: "ready", Refused: 3, RefusedAt: at}}}, command: "port acknowledge out"},
		"damage":   {status: node, journal: JournalFacts{DamagedAt: &at}, command: "node acknowledge a"},
		"hole":     {status: node, journal: JournalFacts{HoleFrom: &at, HoleTo: &at}, command: "node acknowledge a"},
		"reset":    {status: onQueues(api.QueueServer{Resets: []api.QueueReset{{Queue: "q", Detected: at}}}), command: "cluster acknowledge"},
		"loss":     {status: onQueues(api.QueueServer{Losses: []apitypes.QueueLoss{{Queue: "q", Detected: at}}}), command: "cluster acknowledge"},
		"rebuild":  {status: onQueues(api.QueueServer{RebuiltFrom: "a", RebuiltAt: at}), command: "cluster acknowledge"},
	} {
		c.status.Cluster.Quorum = true
		facts := Facts{Journals: map[string]JournalFacts{"a": c.journal}}
		raised := With(&c.status, facts)
		if len(raised) != 1 || raised[0].EventAt == nil || !strings.Contains(raised[0].Action, "`fairlead "+c.command+"`") {
			t.Errorf("%s: got %+v, want one alert that names %q", name, raised, c.command)
			continue
		}
		for through, want := range map[time.Time]int{at: 0, at.Add(-time.Second): 1} {
			facts.Acknowledged = map[string]time.Time{raised[0].Key: through}
			if got := With(&c.status, facts); len(got) != want {
				t.Errorf("%s, acknowledged %v before the event: got %+v, want %d alerts", name, at.Sub(through), got, want)
			}
		}
	}
}

func TestOnlyEventsLeaveAWarning(t *testing.T) {
	const condition = "queue orders: it discards messages"
	now := time.Now()
	acknowledged := pastevent.Warning(now.Add(-time.Minute), "a message was refused")
	expired := pastevent.Warning(now.Add(-pastevent.Lifetime), "a message was lost")
	for event, through := range map[string]time.Time{acknowledged: now, expired: {}} {
		s := &api.Status{Cluster: api.ClusterStatus{Quorum: true}}
		s.ReceiveLocations = []api.LocationStatus{{Name: "in", Warning: event + pastevent.Separator + condition}}
		got := With(s, Facts{Acknowledged: map[string]time.Time{"location/in/warning": through}})
		if len(got) != 1 || got[0].Cause != condition || got[0].EventAt != nil {
			t.Errorf("%s: got %+v, want only the condition", event, got)
		}
	}
}
