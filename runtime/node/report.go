package node

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// report returns this node's own status report.
func (n *Node) report() view.Report {
	s := view.Report{
		LeaseMS: max(0, n.leaseHolder.Lease().Left().Milliseconds()),
		Hosts:   map[string]view.HostReport{}, Locations: map[string]api.LocationStatus{}, Ports: map[string]api.PortStatus{},
		Kept: n.kept.Unknown(keptUnknown), Queues: n.queues.Status(), Mute: n.alertLog.Failure(), Credentials: n.credentials.InUse(),
		NotifyWarning: n.alertLog.CertificateWarning(),
		DataDir:       n.dataDir(), Obstacles: n.selfCheck.Obstacles(), DeployFileError: n.backend.FileError(), HasTotals: true,
	}
	s.NotifyFailures = n.alertLog.ApplicationFailures()
	s.MailsApplications = n.alertLog.MailsApplications()
	s.Clock = time.Now()
	s.GossipAddress = n.membership.Address()
	s.ClusterID = n.ledger.ClusterID()
	s.Duplicates = n.duplicates.Running()
	for _, c := range n.membership.Clones() {
		s.Clones = append(s.Clones, api.Clone(c))
	}
	s.Adapters = n.adapters.Installed()
	s.Unfit, s.Transition = n.startupWait(), n.transition(time.Now())
	if err := n.leaseHolder.Unfit(); err != nil {
		s.Unfit, s.Transition = err.Error(), ""
	}
	n.reportCertificates(&s, time.Now())
	s.ConnectErrors = n.connectErrors()
	s.UsedTokens = n.backend.UsedTokens(time.Now())
	s.HistorySince = map[string]time.Time{}
	stats := n.history.Stats()
	needed := max(stats.Bytes+stats.ContentBytes, 2*stats.ContentBytes) // content gets at most half
	for origin, replica := range n.replicas.Stats() {
		s.HistorySince[origin] = replica.Oldest
		needed = max(needed, replica.Bytes)
	}
	s.HistoryBytes = &needed
	if stats.Steps > 0 {
		s.HistorySince[n.name] = stats.Oldest
	}
	s.ShortHistory = n.shortHistory(stats.CutShort)
	s.Originals = n.storedCopies(stats.Originals)
	s.Outputs = n.storedCopies(stats.Outputs)
	s.Journal = n.journal.Report()
	n.groups.Report(&s)
	return s
}

// startGrace is how long a node counts as starting. It ends before an alert would be notified.
const startGrace = 20 * time.Second

func (n *Node) transition(now time.Time) string {
	switch {
	case n.stopping.Load():
		return "shutting down"
	case now.Sub(n.created) < startGrace:
		return "starting"
	}
	return ""
}

// reportCertificates adds the expiry of the node's certificate, and the certificates that are due.
func (n *Node) reportCertificates(s *view.Report, now time.Time) {
	if s.Expires, s.Late = n.credentials.Expiry(now); s.Late {
		own := n.credentials.Chain().MostUrgent(now)
		s.CAExpiring = own.IsBuiltInCA()
		s.DueCertificates = append(s.DueCertificates, own)
	}
	if n.consoleChain == nil {
		return
	}
	if console := n.consoleChain().MostUrgent(now); console.Due(now) {
		s.DueCertificates = append(s.DueCertificates, console)
	}
}

// connectErrors returns the error of the latest connection to each unreachable node.
func (n *Node) connectErrors() map[string]string {
	byNode := map[string]string{}
	for _, m := range n.membership.Members() {
		if err := n.transport.LastError(m.ClusterAddress); err != nil {
			byNode[m.Name] = err.Error()
		}
	}
	return byNode
}

// snapshot returns the input for the metrics.
func (n *Node) snapshot() telemetry.Snapshot {
	now := time.Now()
	counts := n.leaseHolder.Counts()
	snap := telemetry.Snapshot{
		At:   now,
		Node: n.name, Leader: n.ledger.Leading(), Quorum: n.backend.Ready(n.ctx) == nil,
		LeaseSeconds:  max(0, n.leaseHolder.Lease().Left().Seconds()),
		LeaseRenewals: counts.Renewals, LeaseRenewalFailures: counts.RenewalFailures, LeaseLost: counts.Lost,
		Adapters: n.launcher.Metrics(),
	}
	if end, _ := n.credentials.Expiry(now); end != nil {
		snap.CertificateEnds = float64(end.Unix())
	}
	disk := n.monitor.Health()
	snap.DiskFreeBytes, snap.DiskTotalBytes = disk.Free, disk.Total
	stats := n.journal.Stats()
	snap.JournalBytes, snap.JournalLimitBytes, snap.JournalSince = stats.Bytes, stats.Limit, stats.Spans.Since()
	acting := map[string]bool{}
	if n.leaseHolder.Lease().Valid() {
		for _, group := range n.groups.Names() {
			acting[group] = true
		}
	}
	if q := n.queues.Status(); q != nil {
		snap.QueueServer = &telemetry.QueueServerSample{Running: q.State == "running", Messages: q.Messages, Bytes: q.Bytes, MaxBytes: q.MaxBytes, Waiting: map[string]uint64{}}
		for _, one := range q.Queues {
			snap.QueueServer.Waiting[one.Name] = one.Waiting
		}
	}
	n.backend.AddTo(&snap, acting)
	return snap
}
