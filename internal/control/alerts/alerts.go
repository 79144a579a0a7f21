// Package alerts derives alerts from a cluster's status. Each alert has a type, a subject, a short
// title, a cause, an action and, where one helps, a command to run. types.go describes and ranks the types.
//
// Alerts are a pure function of the status, which already records what is overdue and what an
// operator has stopped, and of a few [Facts]. audience.go decides which applications an alert
// concerns, and symptoms.go keeps one outage to one alert.
package alerts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Facts holds what a node knows beyond the status. Every field is optional.
type Facts struct {
	Zone *time.Location
	// Suspended has up to MaxFailures messages by location, the newest first.
	Suspended map[string][]Failure
	// Duplicates may list a node more than once.
	Duplicates []DuplicateNode
	// ShortHistories has an entry for each node whose history is cut short.
	ShortHistories []ShortHistory
	// ShortOriginals and ShortOutputs are the same for its stored content.
	ShortOriginals, ShortOutputs []ShortHistory
	// Journals has the problems of the journal, by node.
	Journals map[string]JournalFacts
	// WrongClocks names the nodes whose clocks differ from the most others. ClockSkew is the largest difference.
	WrongClocks []string
	ClockSkew   time.Duration
	// DueCertificates has the certificates that must be replaced, by node.
	DueCertificates map[string][]nodecerts.Expiry
	// ExpiredCertificate is set if this node has no quorum and its certificate has expired.
	ExpiredCertificate *nodecerts.Expiry
	// UpgradeBlocker is set while an upgrade waits for an operator.
	UpgradeBlocker *UpgradeBlocker
	// Removed is the set of nodes that an operator has removed.
	Removed map[string]bool
	// Overloaded is the set of nodes that are quarantined only because of their load.
	Overloaded map[string]bool
	// Transitions has "starting" or "shutting down" for each node in that phase that has no known fault.
	Transitions map[string]string
	// Stops has the objects that an operator has stopped, drained or cordoned, by kind and name.
	Stops map[[2]string]Stop
	// FindingOwners has the application of each finding in the status.
	FindingOwners map[string]string
	// Recorded has the alerts that are open in the ledger.
	Recorded []api.Attention
	// Acknowledged has, by an alert's key, the time up to which an operator has acknowledged its events.
	Acknowledged map[string]time.Time
	// Recording omits the recorded alerts that cannot be observed, because [ToRecord] keeps their original text.
	Recording bool
	// FormerFolders has the folder that each former source was read from.
	FormerFolders map[api.FormerSource]string
	// QueueUsers returns the applications that use a queue.
	QueueUsers func(queue string) []string
	// PortsInDoubt returns the pending ports of a location's messages in doubt.
	PortsInDoubt func(location string) []string
	// SuspendedCalls counts, by node, a location's suspended messages that need the node only for a stored response.
	SuspendedCalls func(location string) map[string]int
}

// UpgradeBlocker says why an upgrade cannot complete, and what an operator must do.
type UpgradeBlocker struct {
	Cause, Action string
	// HoldsHosts is set if this node starts no hosts meanwhile.
	HoldsHosts bool
}

// With returns the alerts for a status and the node's facts.
func With(s *api.Status, facts Facts) []api.Attention {
	raised, _ := WithSymptoms(s, facts)
	return raised
}

// WithSymptoms is like [With], but also returns the alerts that outages have absorbed.
func WithSymptoms(s *api.Status, facts Facts) ([]api.Attention, []Symptom) {
	l := &list{
		s: s, facts: facts, zone: cmp.Or(facts.Zone, time.Local), alerts: []api.Attention{},
		outages: map[subject]string{}, impacts: map[string]impact{}, downSince: map[subject]*time.Time{},
		certificateUsers: map[partnerCertificate][]subject{},
	}
	l.descriptions = descriptionsOf(s)
	l.collect()
	sortAlerts(l.alerts)
	for i := range l.alerts {
		a := &l.alerts[i]
		l.impacts[a.Key].addTo(a)
		a.Text = fullText(a)
	}
	return l.alerts, l.symptoms
}

// NoQuorum returns the alert for a lost quorum, with the cause that the status shows.
func NoQuorum(s *api.Status) api.Attention {
	cluster := api.ClusterStatus{Name: s.Cluster.Name, Leader: s.Cluster.Leader, Voters: s.Cluster.Voters}
	l := &list{s: &api.Status{Cluster: cluster, Nodes: s.Nodes}}
	l.cluster()
	a := l.alerts[0]
	for _, rejected := range s.Attention {
		if rejected.Type == typeCertificateRejected { // starting the other nodes would not help
			a.Cause, a.Action, a.Order = rejected.Cause, rejected.Action, ""
		}
	}
	if slices.ContainsFunc(s.Attention, func(other api.Attention) bool { return other.Type == typeClusterDuplicated }) {
		// Without a quorum, that alert is not sent, and starting the missing nodes could duplicate messages.
		a.Action = "a second cluster with this one's data is running; decide which to keep before you start any node"
		a.Order = "fairlead status"
	}
	a.Text = fullText(&a)
	return a
}

func descriptionsOf(s *api.Status) map[subject]string {
	all := map[subject]string{}
	for _, l := range s.ReceiveLocations {
		all[subject{"location", l.Name}] = l.Description
	}
	for _, p := range s.SendPorts {
		all[subject{"port", p.Name}] = p.Description
	}
	return all
}

func fullText(a *api.Attention) string {
	return a.Title + because(a.Cause) + "; " + a.Action + because(a.Order)
}

func (l *list) collect() {
	s := l.s
	l.cluster()
	if s.Cluster.Refused {
		return // this node knows nothing about the others
	}
	l.duplicateClusters()
	l.clones()
	l.expiringCertificates()
	l.clocks()
	if b := l.facts.UpgradeBlocker; b != nil {
		l.add(l.clusterSubject(), alert{
			typ: typeUpgradeBlocked, id: "upgrade", applications: everyone, title: "the upgrade is blocked", cause: b.Cause, action: b.Action,
		})
		if b.HoldsHosts {
			return // all other alerts would be symptoms
		}
	}
	for i := range s.Nodes {
		l.node(&s.Nodes[i])
	}
	l.queues()
	if s.Cluster.Rehearsal {
		l.rehearsal()
		return // no host is meant to run
	}
	if !s.Cluster.Quorum {
		return // all other alerts would be symptoms
	}
	l.absentNodes()
	l.expiringTokens()
	l.shortHistory()
	l.shortJournal()
	l.notifyFailures()
	l.missingAdapters()
	l.hosts()
	l.findPortOutages()
	for i := range s.ReceiveLocations {
		l.location(&s.ReceiveLocations[i])
	}
	for _, f := range s.FormerSources {
		l.formerSource(f)
	}
	for _, p := range downFirst(s.SendPorts) {
		l.port(p)
		l.notices(p)
		l.counters(p)
	}
	l.partnerCertificates()
	l.readiness()
	l.replicas()
	l.drills()
	l.addresses()
	l.unobserved()
}

// list collects the alerts for one status.
type list struct {
	s      *api.Status
	zone   *time.Location
	alerts []api.Attention
	facts  Facts
	// outages has, for each object that is down, the key of the alert that reports it. That alert
	// must be fit to read for every application that its symptoms add.
	outages   map[subject]string
	symptoms  []Symptom
	impacts   map[string]impact      // by the key of the outage
	downSince map[subject]*time.Time // of the ports in outages

	descriptions     map[subject]string
	certificateUsers map[partnerCertificate][]subject
}

// subject is the object that an alert is about.
type subject struct{ kind, name string }

// key returns the key of the subject's alert with the given ID. The ledger stores keys, so changing
// an ID resolves the alert and raises it again during an upgrade.
func (s subject) key(id string) string { return strings.Join([]string{s.kind, s.name, id}, "/") }

// alert holds the parts of an [api.Attention]. Texts are lower-case clauses without a final period.
type alert struct {
	typ string
	// id distinguishes the alerts of one subject.
	id                            string
	title, cause, action, command string
	since                         *time.Time
	planned                       bool
	lastFailure                   *time.Time
	// eventAt is the time of the latest event, if the alert is about past events.
	eventAt time.Time
	// applications is the audience of an alert about the cluster or a node.
	applications []string
	// symptomOf has the keys of the outages that explain the alert, if any.
	symptomOf []string
}

func (l *list) add(of subject, a alert) {
	if l.isAcknowledged(of.key(a.id), a.eventAt) {
		return
	}
	if !a.eventAt.IsZero() {
		a.action = withAcknowledgment(of, a.action)
	}
	raised := api.Attention{
		Key: of.key(a.id), Kind: of.kind, Name: of.name, Type: a.typ,
		Severity: TypeOf(a.typ).Severity, Description: l.descriptions[of],
		Title: a.title, Cause: errtext.Readable(a.cause), Action: a.action, Order: a.command,
		Since: a.since, Planned: a.planned, LastFailure: a.lastFailure, EventAt: api.Time(a.eventAt),
		Applications: Audience(of.kind, of.name, a.applications),
	}
	if len(a.symptomOf) == 0 {
		l.alerts = append(l.alerts, raised)
		return
	}
	raised.Text = fullText(&raised)
	l.symptoms = append(l.symptoms, Symptom{alert: raised, outages: a.symptomOf})
}

// addNeedingQuorum adds an alert whose command needs a quorum. Without one it omits the command and
// uses the fallback action.
func (l *list) addNeedingQuorum(of subject, a alert, fallback string) {
	if !l.s.Cluster.Quorum {
		a.action, a.command = fallback, ""
	}
	l.add(of, a)
}

func (l *list) clusterSubject() subject { return subject{"cluster", l.s.Cluster.Name} }

func (l *list) cluster() {
	of := l.clusterSubject()
	if c := l.s.Cluster; l.facts.ExpiredCertificate != nil {
		l.expiredCertificate(*l.facts.ExpiredCertificate)
	} else if c.Refused {
		l.add(of, alert{
			typ: typeCertificateRejected, id: "quorum", applications: everyone,
			title:  "the other nodes reject this node's certificate",
			cause:  "the node was removed from the cluster, or its certificate is not valid there",
			action: "run `fairlead doctor` on it. If it was removed, stop it, move only the raft and tls directories away, and join it again with a token from `fairlead cluster token create`; with cluster.secret, just start it",
		})
	} else if why := UnwritableVoters(l.s); !c.Quorum && why != "" {
		l.add(of, alert{
			typ: typeNoQuorum, id: "quorum", applications: everyone, title: "no quorum",
			cause:  "the ledger cannot be written because " + why,
			action: "free up space or repair the file system",
		})
	} else if why := SlowVoters(l.s); !c.Quorum && why != "" {
		l.add(of, alert{
			typ: typeNoQuorum, id: "quorum", applications: everyone, title: "no quorum",
			cause: "leases are not renewed in time because " + why, action: slowDiskAction,
		})
	} else if !c.Quorum {
		a := alert{
			typ: typeNoQuorum, id: "quorum", applications: everyone, title: "no quorum",
			cause:  "clustered hosts cannot run on this node until it reaches a majority of the voters",
			action: "start or reconnect the missing nodes; to see which are missing", command: "fairlead node list",
		}
		if isMajorityWorking(l.s) {
			a.cause = "a majority of the voters is working, but no leader is renewing this node's lease"
			a.action, a.command = "this clears soon after a start or an election; if it persists, check this node's connections", "fairlead doctor"
		}
		l.add(of, a)
	}
	l.findings()
}

func isMajorityWorking(s *api.Status) bool {
	working := slices.DeleteFunc(slices.Clone(s.Nodes), func(n api.NodeStatus) bool { return !n.Voter || n.LeaseMS == 0 })
	return len(working) > len(s.Cluster.Voters)/2
}

func (l *list) findings() {
	count := map[string]int{}
	for _, finding := range l.s.Cluster.Findings {
		application := cmp.Or(l.facts.FindingOwners[finding], appname.Default)
		command := "fairlead application show"
		if application != appname.Default {
			command += " " + application
		}
		l.addNeedingQuorum(l.clusterSubject(), alert{
			typ: typeDeploymentInvalid, id: appname.Qualify(application, fmt.Sprint("finding ", count[application])),
			title: "the running deployment is no longer valid", cause: finding, applications: []string{application},
			action: "fix this before the next deployment; to print the current one", command: command,
		}, "fix this before the next deployment")
		count[application]++
	}
}

func (l *list) clones() {
	for _, c := range l.s.Cluster.Clones {
		l.add(subject{"node", c.Name}, alert{
			typ: typeNodeCloned, id: "clone",
			title:  "two nodes named " + c.Name + " are running",
			cause:  "one is at " + c.Addresses[0] + " and the other at " + c.Addresses[1],
			action: "stop the clone; to keep its machine, empty its data directory and join it under another name",
		})
	}
}
