package telemetry

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// collector builds all samples of a scrape from one snapshot, so that they are consistent. It is
// stateless: a series disappears when its object is no longer in the snapshot.
type collector struct {
	snapshot func() Snapshot
}

var _ prometheus.Collector = (*collector)(nil)

// Describe implements prometheus.Collector.
func (c *collector) Describe(ch chan<- *prometheus.Desc) {
	for _, m := range families {
		ch <- m.desc
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(ch chan<- prometheus.Metric) {
	s := c.snapshot()
	out := emitter{ch}
	out.node(&s)
	for _, g := range s.Groups {
		out.group(g)
	}
	for group, seconds := range s.LastTakeoverSeconds {
		out.add(groupTakeover, seconds, group)
	}
	for _, l := range s.Locations {
		out.location(&l, s.At)
	}
	for _, p := range s.Ports {
		out.add(portSent, float64(p.Sent), p.Name)
		out.add(portWaiting, float64(p.Waiting), p.Name)
		out.add(portRetrying, float64(p.Retrying), p.Name)
		out.flag(portDown, p.Down || p.Untested, p.Name)
	}
	for _, n := range s.Notices {
		out.add(portDuplicates, float64(n.Resent), n.Port)
		out.add(portNotices, float64(n.PossibleDuplicates), n.Port, api.NoticePossibleDuplicate)
		out.add(portNotices, float64(n.ReplacedFiles), n.Port, api.NoticeFileReplaced)
		out.add(portNotices, float64(n.InferredDeliveries), n.Port, api.NoticeDeliveryInferred)
	}
	for _, a := range s.Adapters {
		out.adapter(a)
	}
	out.queueServer(s.QueueServer)
	out.muted(s.Muted)
	for location, n := range s.Missing {
		out.add(locationMissing, float64(n), location)
	}
	for _, c := range s.Concerns {
		out.add(attention, float64(c.Count), c.Kind, c.Name)
	}
}

// emitter sends the samples of a scrape.
type emitter struct {
	ch chan<- prometheus.Metric
}

func (p emitter) add(m metric, value float64, labels ...string) {
	sample, err := prometheus.NewConstMetric(m.desc, m.kind, value, labels...)
	if err != nil {
		// A label is not valid UTF-8. Report a scrape error, because a panic would crash the node.
		sample = prometheus.NewInvalidMetric(m.desc, err)
	}
	p.ch <- sample
}

func (p emitter) adapter(s AdapterSample) {
	family := adapterValue
	if s.Counter {
		family = adapterEvents
	}
	side := "send"
	if s.Receive {
		side = "receive"
	}
	p.add(family, s.Value, s.Host, s.Adapter, s.Endpoint, side, s.Name)
}

func (p emitter) queueServer(s *QueueServerSample) {
	if s == nil {
		return
	}
	p.flag(queueServerUp, s.Running)
	p.add(queueServerMessages, float64(s.Messages))
	p.add(queueServerBytes, float64(s.Bytes))
	p.add(queueServerMaxBytes, float64(s.MaxBytes))
	for queue, n := range s.Waiting {
		p.add(queueWaiting, float64(n), queue)
	}
}

func (p emitter) muted(names map[string][]string) {
	byKind := map[string]metric{"node": nodeMuted, "group": groupMuted, "location": locationMuted, "port": portMuted}
	for kind, family := range byKind {
		for _, name := range names[kind] {
			p.add(family, 1, name)
		}
	}
}

func (p emitter) flag(m metric, on bool, labels ...string) {
	value := 0.0
	if on {
		value = 1
	}
	p.add(m, value, labels...)
}

// state adds a series for each known state, and for the current state if it is not a known one.
func (p emitter) state(m metric, name, state string, known []string) {
	for _, s := range known {
		p.flag(m, s == state, name, s)
	}
	if state != "" && !slices.Contains(known, state) {
		p.flag(m, true, name, state)
	}
}

func (p emitter) node(s *Snapshot) {
	p.add(nodeInfo, 1, s.Node)
	p.flag(nodeLeader, s.Leader)
	p.add(nodeLease, s.LeaseSeconds)
	if s.CertificateEnds > 0 {
		p.add(nodeCertificate, s.CertificateEnds)
	}
	if s.DiskTotalBytes > 0 {
		p.add(nodeDiskFree, float64(s.DiskFreeBytes))
		p.add(nodeDiskSize, float64(s.DiskTotalBytes))
	}
	if !s.JournalSince.IsZero() {
		p.add(journalOldest, float64(s.JournalSince.Unix()))
		p.add(journalBytes, float64(s.JournalBytes))
		p.add(journalLimit, float64(s.JournalLimitBytes))
	}
	p.add(nodeRenewals, float64(s.LeaseRenewals))
	p.add(nodeRenewalFailures, float64(s.LeaseRenewalFailures))
	p.add(nodeLeasesLost, float64(s.LeaseLost))
	p.flag(clusterQuorum, s.Quorum)
	for name, state := range s.Nodes {
		p.state(nodeState, name, state, nodeStates)
	}
	for _, d := range s.Dependencies {
		p.flag(hostDependency, d.Met, d.Host, d.Name)
	}
	for name, risks := range s.FailoverRisks {
		for _, kind := range api.RiskKinds {
			p.add(nodeFailoverRisks, float64(risks[kind]), name, kind)
		}
	}
}

func (p emitter) group(g GroupSample) {
	p.add(groupOwners, float64(g.Owners), g.Name)
	if g.Owner != "" {
		p.add(groupOwnerInfo, 1, g.Name, g.Owner)
	}
	p.flag(groupActing, g.Acting, g.Name)
	p.add(groupEpoch, float64(g.Epoch), g.Name)
	p.add(groupUnowned, g.SinceOwnedSeconds, g.Name)
	p.flag(groupFailed, g.Failed, g.Name)
	p.flag(groupPlanned, g.Planned, g.Name)
	for cause, n := range g.Changes {
		p.add(groupChanges, float64(n), g.Name, cause)
	}
}

func (p emitter) location(l *api.LocationStatus, now time.Time) {
	p.state(locationState, l.Name, l.State, locationStates)
	p.add(locationReceived, float64(l.Received), l.Name)
	p.add(locationInFlight, float64(l.InFlight), l.Name)
	p.add(locationInDoubt, float64(l.InDoubt), l.Name)
	p.add(locationSuspended, float64(l.Suspended), l.Name)
	p.add(locationHeld, float64(l.Held), l.Name)
	p.add(locationSettling, float64(l.Settling), l.Name)
	p.flag(locationBacklogUnknown, l.BacklogUnknown, l.Name)
	p.add(locationUndelivered, float64(l.Undelivered), l.Name)
	age := 0.0
	if l.UndeliveredSince != nil {
		age = max(0, now.Sub(*l.UndeliveredSince).Seconds())
	}
	p.add(locationUndeliveredAge, age, l.Name)
}
