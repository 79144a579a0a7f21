package alerts

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// site is a healthy cluster in which application hr has one flow, and shares queue q with billing.
type site struct {
	api.Status

	facts Facts
	host  *api.HostStatus
	in    *api.LocationStatus
	out   *api.PortStatus
	queue *api.Queue
}

func newSite() *site {
	queues := []api.Queue{{Name: "q", Replicas: 3}}
	s := &site{Status: api.Status{
		Cluster: api.ClusterStatus{Name: "edi", Quorum: true},
		Nodes: []api.NodeStatus{
			{Name: "a", State: "alive", QueueServer: &api.QueueServer{State: "running", Queues: queues}},
			{Name: "b", State: "alive"},
		},
		Hosts:            []api.HostStatus{{Name: "hr.h", State: "running"}},
		ReceiveLocations: []api.LocationStatus{{Name: "hr.in", Host: "hr.h", State: "idle"}},
		SendPorts:        []api.PortStatus{{Name: "hr.out", Host: "hr.h", State: "ready"}},
	}}
	s.host, s.in, s.out, s.queue = &s.Hosts[0], &s.ReceiveLocations[0], &s.SendPorts[0], &queues[0]
	s.facts.QueueUsers = func(string) []string { return []string{"hr", "billing", "hr"} }
	return s
}

type fault = func(*site)

func alertsAfter(faults ...fault) []api.Attention {
	s := newSite()
	for _, f := range faults {
		f(s)
	}
	return With(&s.Status, s.facts)
}

func portDown(s *site) {
	s.out.State, s.out.Down, s.out.Retrying, s.out.Waiting = "backing-off", true, 2, 2
}
func portStopped(s *site) { s.out.State, s.out.Stopped = "stopped", true }
func replicaLost(s *site) { s.queue.Missing = []string{"b"} }
func queueUnread(s *site) { s.queue.Unread = true }

func portRetries(s *site)       { s.out.Retrying, s.out.Waiting = 2, 2 }
func portStepFails(s *site)     { s.out.Steps = &api.StepsStatus{Error: "no key"} }
func locationStepFails(s *site) { s.in.Steps = &api.StepsStatus{Error: "no key"} }
func queueServerFails(s *site)  { s.Nodes[1].QueueServer = &api.QueueServer{State: "failed"} }

func counterHeld(s *site) {
	s.out.Numbering = &apitypes.CounterList{Counters: []apitypes.CounterStatus{{Name: "hr.n", Hold: "restored"}}}
}

func downFor(d time.Duration) fault {
	return func(s *site) { s.out.DownSince = api.Time(time.Now().Add(-d)) }
}

func nodeIs(state string) fault { return func(s *site) { s.Nodes[1].State = state } }

func nodePhase(phase string) fault {
	return func(s *site) { s.facts.Transitions = map[string]string{"b": phase} }
}

func queueServerStarts(s *site) { s.Nodes[1].QueueServer = &api.QueueServer{State: "starting"} }

func hostIs(state, reason string) fault {
	return func(s *site) { s.host.State, s.host.Reason, s.out.State = state, reason, "stopped" }
}

func locationIs(state, reason string) fault {
	return func(s *site) { s.in.State, s.in.LastError = state, reason }
}

func late(reason string) fault {
	return func(s *site) { s.in.Left = append(s.in.Left, api.Left{Reason: reason, Count: 2, Late: true}) }
}

func inDoubtAt(ports ...string) fault {
	return func(s *site) {
		s.in.InDoubt = 1
		s.facts.PortsInDoubt = func(string) []string { return ports }
	}
}

// suspendedCall suspends one call, among the given number of messages that only a node has.
func suspendedCall(node string, kept int) fault {
	return func(s *site) {
		s.in.Node, s.in.Suspended, s.in.KeptOn = "a", 1, map[string]int{node: kept}
		s.facts.SuspendedCalls = func(string) map[string]int { return map[string]int{node: 1} }
	}
}

func shutDownRisks(kind string) fault {
	return func(s *site) {
		s.Nodes[0].Readiness = &api.Readiness{Risks: []api.Risk{{Kind: kind, Cause: "node b is shut down", StoppedNode: "b", Alert: true}}}
	}
}

func notOpenFor(d time.Duration) fault {
	return func(s *site) {
		s.out.DownSince, s.out.LastError = api.Time(time.Now().Add(-d)), "send port hr.out is not running"
	}
}

func TestOneAlertPerOutageReachesItsApplications(t *testing.T) {
	waiting := late("waiting for send port hr.out")
	blocked := late("waiting for send port hr.out: no key")
	failed := late("port hr.out did not accept the message: 500")
	const both = "port-failing[hr] items-undelivered[hr]"
	for name, c := range map[string]struct {
		faults     []fault
		want, text string
	}{
		"items wait for a port":    {[]fault{portDown, waiting, late("waiting for their turn")}, "port-failing[hr]", "as a result, location hr.in has not delivered 4 items"},
		"an unreadable file too":   {[]fault{portDown, waiting, late("permission denied")}, both, "has not delivered 2 items"},
		"another port is slow":     {[]fault{portDown, late("waiting for send port hr.out2")}, both, ""},
		"the location is slow":     {[]fault{portDown, late("waiting for their turn")}, both, ""},
		"a forgotten port":         {[]fault{portDown, portStopped, waiting}, "port-stopped[hr] items-undelivered[hr]", ""},
		"a forgotten host":         {[]fault{hostIs("stopped", ""), stoppedFor("host", "hr.h", 2*time.Hour), waiting}, "host-stopped[hr] items-undelivered[hr]", ""},
		"doubt at that port":       {[]fault{portDown, inDoubtAt("hr.out")}, "port-failing[hr]", "1 message in doubt"},
		"doubt at another port":    {[]fault{portDown, inDoubtAt("hr.out", "hr.out2")}, "port-failing[hr] messages-in-doubt[hr]", ""},
		"a paused broker":          {[]fault{portDown, locationIs("backing-off", "not receiving until send port hr.out recovers, so")}, "port-failing[hr]", "hr.in is not receiving"},
		"the source is down too":   {[]fault{portDown, locationIs("backing-off", "refused")}, "port-failing[hr] location-failing[hr]", "hr.in is failing"},
		"the port's host is down":  {[]fault{portDown, hostIs("unowned", ""), waiting}, "host-unowned[hr]", "2 items, port hr.out has 2 messages waiting"},
		"the port is opening":      {[]fault{portDown, notOpenFor(-time.Hour)}, "", ""},
		"the port does not open":   {[]fault{portDown, notOpenFor(time.Hour)}, "port-failing[hr]", ""},
		"a retrying port":          {[]fault{portRetries, failed, inDoubtAt("hr.out")}, "port-failing[hr]", "2 items"},
		"a backlog behind retries": {[]fault{portRetries, failed, waiting, late("waiting for their turn")}, both, "4 items"},
		"a flapping port":          {[]fault{portDown, downFor(-time.Hour), waiting}, both, ""},
		"a lasting outage":         {[]fault{portDown, downFor(time.Hour), waiting}, "port-failing[hr]", ""},
		"a location's step":        {[]fault{locationStepFails, late("no key"), late("waiting for their turn")}, "step-failing[hr]", "4 items"},
		"a step and a locked file": {[]fault{locationStepFails, late("locked")}, "step-failing[hr] items-undelivered[hr]", ""},
		"a port's step":            {[]fault{portStepFails, portRetries, blocked}, "step-failing[hr]", "2 items"},
		"a step and a destination": {[]fault{portStepFails, portDown}, "port-failing[hr] step-failing[hr]", ""},
		"a failed response step":   {[]fault{suspendedCall("a", 1)}, "messages-suspended[hr]", "only node a has"},
		"other content on a disk":  {[]fault{suspendedCall("a", 2)}, "content-stranded[hr] messages-suspended[hr]", ""},
		"a response out of reach":  {[]fault{suspendedCall("b", 1)}, "content-stranded[hr] messages-suspended[hr]", ""},
		"a held counter":           {[]fault{counterHeld, portRetries, blocked}, "counter-held[hr]", "2 items"},
		"a suspect node":           {[]fault{nodeIs("suspect"), replicaLost}, "node-suspect[] queue-replica-missing[billing hr]", ""},
		"a failed queue server":    {[]fault{queueServerFails, replicaLost}, "queue-server-down[] queue-replica-missing[billing hr]", ""},
		"a starting node":          {[]fault{nodePhase("starting"), nodeIs("suspect"), queueServerStarts, replicaLost}, "node-suspect[billing hr]", "node b is starting"},
		"its server starts":        {[]fault{nodePhase("starting"), queueServerStarts}, "node-suspect[]", "node b is starting"},
		"its server fails":         {[]fault{nodePhase("starting"), queueServerFails}, "queue-server-down[]", ""},
		"its replicas catch up":    {[]fault{nodePhase("starting"), replicaLost}, "node-suspect[billing hr]", "missing a replica"},
		"it has caught up":         {[]fault{nodePhase("starting")}, "", ""},
		"a server starts too long": {[]fault{queueServerStarts}, "queue-server-down[]", "is starting"},
		"a node is shutting down":  {[]fault{nodePhase("shutting down"), nodeIs("suspect"), replicaLost}, "node-suspect[billing hr]", "node b is shutting down"},
		"a dead node":              {[]fault{nodeIs("dead")}, "node-dead[]", ""},
		"a dead node with a queue": {[]fault{nodeIs("dead"), replicaLost}, "node-dead[billing hr]", "queues are missing a replica"},
		"a node that is shut down": {[]fault{shutDownRisks(api.RiskQuorum), replicaLost}, "failover-risk[billing hr]", ""},
		"a risk that names a host": {[]fault{shutDownRisks(api.RiskHost), replicaLost}, "failover-risk[] queue-replica-missing[billing hr]", ""},
		"a removed node":           {[]fault{replicaLost, func(s *site) { s.facts.Removed = map[string]bool{"b": true} }}, "queue-replica-missing[billing hr]", "was removed"},
		"an unread queue":          {[]fault{queueUnread}, "queue-unread[billing hr]", ""},
		"abandoned batches":        {[]fault{queueUnread, func(s *site) { s.queue.Name = batchstore.StreamOf("tax.out") }}, "batches-abandoned[tax]", ""},
		"no quorum":                {[]fault{func(s *site) { s.Cluster.Quorum = false }}, "no-quorum[*]", ""},
		"findings": {
			[]fault{func(s *site) {
				s.Cluster.Findings = []string{"a.yaml: x", "application hr: y"}
				s.facts.FindingOwners = map[string]string{"a.yaml: x": "hr"}
			}},
			"deployment-invalid[hr] deployment-invalid[default]", "application show hr",
		},
		"two teams' hosts start": {
			[]fault{hostIs("starting", ""), func(s *site) { s.Hosts = append(s.Hosts, api.HostStatus{Name: "tax.h", State: "starting"}) }},
			"host-starting[hr] host-starting[tax]", "",
		},
	} {
		raised := alertsAfter(c.faults...)
		var got []string
		for _, a := range raised {
			got = append(got, fmt.Sprint(a.Type, a.Applications.Names()))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
			continue
		}
		if c.text == "" {
			continue
		}
		i := max(0, slices.IndexFunc(raised, func(a api.Attention) bool { return a.Kind == "location" }))
		if !strings.Contains(raised[i].Text, c.text) {
			t.Errorf("%s: got %q, want it to contain %q", name, raised[i].Text, c.text)
		}
	}
}

func TestAbsorbedAlertKeepsItsKeyAndSharesTheOutagesMute(t *testing.T) {
	mutes := Mutes{{Kind: "port", Name: "hr.out"}, {Kind: "node", Name: "b"}, {Kind: "host", Name: "hr.h"}}
	for _, c := range []struct {
		symptom, outage fault
		mutes           Mutes
	}{
		{late("waiting for send port hr.out"), portDown, mutes[:1]},
		{inDoubtAt("hr.out"), portDown, mutes[:1]},
		{locationIs("backing-off", "not receiving until send port hr.out recovers"), portDown, mutes[:1]},
		{portDown, hostIs("unowned", ""), mutes},
		{replicaLost, nodeIs("dead"), mutes},
		{replicaLost, queueServerFails, mutes},
	} {
		key := alertsAfter(c.symptom)[0].Key
		s := newSite()
		c.symptom(s)
		c.outage(s)
		var symptoms []Symptom
		s.Attention, symptoms = WithSymptoms(&s.Status, s.facts)
		i := slices.IndexFunc(symptoms, func(y Symptom) bool { return y.alert.Key == key })
		if i < 0 {
			t.Fatalf("%s is not among the symptoms %v", key, symptoms)
		}
		if a := symptoms[i].Alert(&s.Status, nil); a.Type != alertsAfter(c.symptom)[0].Type || a.CausedBy == "" || a.Muted != nil {
			t.Errorf("got %+v, want a symptom that is not muted", a)
		}
		c.mutes.Mark(&s.Status)
		if symptoms[i].Alert(&s.Status, c.mutes).Muted == nil {
			t.Errorf("%s is not muted with its outage", key)
		}
	}
}

func TestOrphanedItemsAlertNamesTheFolder(t *testing.T) {
	for identity, want := range map[string]string{"file://": "reads /in anymore", "sftp://bank": "reads /in on sftp://bank anymore"} {
		raised := alertsAfter(func(s *site) {
			s.FormerSources = []api.FormerSource{{Location: "hr.old", Source: identity, Undelivered: 1}}
			s.facts.FormerFolders = map[api.FormerSource]string{s.FormerSources[0]: "/in"}
		})
		if got := raised[0].Cause; !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end in %q", got, want)
		}
	}
}

func TestOutageKeepsItsKeyInEveryState(t *testing.T) {
	newLeader := func(s *site) {
		s.queue.Replicas = 2
		s.Nodes[0].Name = "c"
	}
	for _, states := range [][]fault{
		{nodeIs("suspect"), nodeIs("dead"), shutDownRisks(api.RiskQuorum)},
		{hostIs("starting", ""), hostIs("failed", ""), hostIs("unowned", ""), hostIs("stopped", "")},
		{locationIs("backing-off", "x"), locationIs("stopped", "x")},
		{replicaLost, newLeader},
	} {
		var keys []string
		for _, state := range states {
			keys = append(keys, alertsAfter(state)[0].Key)
		}
		if keys = slices.Compact(keys); len(keys) != 1 {
			t.Errorf("got the keys %q, want one", keys)
		}
	}
}

func TestAlertsNameAndDateTheNewestFailure(t *testing.T) {
	at := time.Now()
	raised := alertsAfter(func(s *site) {
		s.in.Suspended = 9
		s.facts.Suspended = map[string][]Failure{"hr.in": {
			{"c.csv", "no route", at}, {Name: "b.csv", Reason: "no route"}, {Name: "a.csv", Reason: strings.Repeat("é\n", 9000) + "the end"},
		}}
		s.out.PossibleDuplicates = &api.RecentNotices{Last: at}
	})
	cause := raised[0].Cause
	if !strings.HasPrefix(cause, "most recently c.csv, b.csv (no route), a.csv (é é") || !strings.HasSuffix(cause, "the end)") || len(cause) > 500 {
		t.Errorf("got %q", cause)
	}
	for _, a := range raised {
		if a.LastFailure == nil || !a.LastFailure.Equal(at) {
			t.Errorf("%s: got %v, want %v", a.Type, a.LastFailure, at)
		}
	}
}

func TestNoQuorumBlamesMissingNodesOnlyWithoutAMajority(t *testing.T) {
	for leaseOfC, want := range map[int64]string{0: "start or reconnect the missing nodes", 900: "check this node's connections"} {
		s := &api.Status{
			Cluster: api.ClusterStatus{Voters: []string{"a", "b", "c"}},
			Nodes: []api.NodeStatus{
				{Name: "a", Voter: true},
				{Name: "b", Voter: true, LeaseMS: 900},
				{Name: "c", Voter: true, LeaseMS: leaseOfC},
				{Name: "d", LeaseMS: 900},
			},
		}
		if got := NoQuorum(s).Text; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
