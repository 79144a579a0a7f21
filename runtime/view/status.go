package view

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// StatusWithSymptoms is like Status, but has the alerts as the ledger should record them.
func (v *View) StatusWithSymptoms(ctx context.Context) (*api.Status, error) {
	s, err := v.status(ctx, true)
	if err != nil {
		return nil, err
	}
	s.Attention = alerts.ToRecord(s, v.recordedAlerts(), v.mutes())
	return s, nil
}

// Status implements api.Backend.
func (v *View) Status(ctx context.Context) (*api.Status, error) {
	return v.status(ctx, false)
}

func (v *View) status(ctx context.Context, recording bool) (*api.Status, error) {
	reports, failed := v.reportsAndTotals(ctx)
	s := &api.Status{
		Cluster:          api.ClusterStatus{Name: v.cfg.Cluster, Leader: v.cfg.Ledger.Leader(), Rehearsal: v.cfg.Rehearsal},
		Nodes:            []api.NodeStatus{},
		Hosts:            []api.HostStatus{},
		ReceiveLocations: []api.LocationStatus{},
		SendPorts:        []api.PortStatus{},
		FormerSources:    []api.FormerSource{},
	}
	// Without a majority there is no leader, or no lease.
	quorum, err := v.cfg.Quorum(func(node string) bool {
		_, answers := reports[node]
		return answers || peererr.Answered(failed[node])
	})
	if err != nil {
		return nil, err
	}
	s.Cluster.Quorum, s.Cluster.QuorumText, s.Cluster.Refused = quorum.OK, quorum.Text, quorum.Refused
	if reports[v.cfg.Node].LeaseMS == 0 && quorum.OK && reports[v.cfg.Node].Unfit == "" {
		s.Cluster.Quorum, s.Cluster.QuorumText = false, "leader "+s.Cluster.Leader+" is not renewing this node's lease"
	}
	voters, err := v.cfg.Ledger.Voters()
	if err != nil {
		return nil, err
	}
	s.Cluster.Voters = voters
	if pending, due := v.cfg.Ledger.PendingUpgrade(); pending > ledger.MinVersion {
		s.Cluster.UpgradeFinishes = api.Time(due)
	}
	undecided := v.cfg.Ledger.Undecided()
	kept := keptOf(undecided, time.Now())
	since := map[string]time.Time{}
	s.NotifyFailures = notifyFailures(reports)
	s.Cluster.Clones = clonesIn(reports)
	facts := v.alertFacts(ctx, undecided)
	facts.Recorded = v.recordedAlerts()
	facts.Recording = recording
	clocks := v.clocksIn(reports)
	facts.WrongClocks, facts.ClockSkew = clocks.outliers(), clocks.skew()
	if recording && s.Cluster.Quorum {
		v.recordSkew(ctx, clocks)
	}
	if v.cfg.UpgradeBlocker != nil {
		facts.UpgradeBlocker = v.cfg.UpgradeBlocker()
	}
	addCertificates(&s.Cluster, &facts, v.cfg.Node, reports)
	for _, report := range reports {
		facts.Duplicates = append(facts.Duplicates, report.Duplicates...)
		if h := report.ShortHistory; h != nil {
			facts.ShortHistories = append(facts.ShortHistories, *h)
		}
		if h := report.Originals.Short; h != nil {
			facts.ShortOriginals = append(facts.ShortOriginals, *h)
		}
		if h := report.Outputs.Short; h != nil {
			facts.ShortOutputs = append(facts.ShortOutputs, *h)
		}
	}
	lastReceived, lastSent := v.latest()
	var cluster placement.Cluster
	v.cfg.Deployed.View(func(state *pb.State) {
		since, cluster = alertStartTimes(state), v.cfg.Placement(state)
		s.Cluster.ID = state.GetClusterId()
		if last := ledger.LastGrant(state); last != nil && !s.Cluster.Quorum {
			s.Cluster.LastLease = api.Time(time.UnixMilli(last.GetGrantedAtMs()))
		}
		if ds := state.GetDeployments(); len(ds) > 0 {
			s.Cluster.Deployment = ds[len(ds)-1].GetVersion()
			s.Cluster.Findings = v.cfg.Findings(s.Cluster.Deployment)
		}
		if v.cfg.FindingOwners != nil {
			facts.FindingOwners = v.cfg.FindingOwners()
		}
		s.Nodes = v.nodeStatuses(state, reports, failed, voters)
		facts.Acknowledged = acknowledgments(state)
		facts.Stops = stopsOf(state, v.cfg.Deployed.Of(state))
		facts.Overloaded = overloadedNodes(state, reports, time.Now())
		s.Cluster.AbsentNodes = absentNodes(state, s.Nodes, time.Now())
		s.Cluster.ExpiringTokens = expiringTokens(state.GetTokens(), reports, time.Now())
		flagCopiedDataDirs(s.Nodes, len(voters), state.GetEvents(), time.Now())
		if d := v.cfg.Deployed.Of(state); d != nil {
			s.Hosts = hostStatuses(state, d, cluster, reports)
			s.ReceiveLocations = locationStatuses(state, v.cfg.Deployed.Now(state), reports, undecided, kept)
			s.SendPorts = v.portStatuses(state, d, reports, lastSent)
			countWaiting(s.SendPorts, s.ReceiveLocations, d)
			countSuspended(s.SendPorts, undecided, ledger.PortsOf(state).Renames())
			s.FormerSources, facts.FormerFolders = formerSources(state, undecided)
		}
	})
	facts.Journals = addJournals(s.Nodes, reports, time.Now())
	v.setTotals(s)
	for i := range s.ReceiveLocations {
		s.ReceiveLocations[i].LastReceived = api.Time(lastReceived[s.ReceiveLocations[i].Name])
	}
	addConnectErrors(s, v.cfg.Node, reports)
	facts.Transitions = transitions(s.Nodes, reports)
	if s.Cluster.Quorum {
		v.addReadiness(s, cluster, reports)
		explainBlockedDrains(s)
		if v.cfg.MissingAdapters != nil {
			s.MissingAdapters = v.cfg.MissingAdapters()
		}
	} else {
		withoutQuorum(s)
		explainUnwritableDisks(s, quorum.Missing)
		noteWorkingNodes(s, v.cfg.Node)
	}
	if s.Cluster.Rehearsal {
		inRehearsal(s)
	}
	s.AlertsListed = true
	var symptoms []alerts.Symptom
	s.Attention, symptoms = alerts.WithSymptoms(s, facts)
	mutes := v.mutes()
	mutes.Mark(s)
	for i := range symptoms {
		s.Attention = append(s.Attention, symptoms[i].Alert(s, mutes))
	}
	setStartTimes(s.Attention, since)
	return s, nil
}

// setStartTimes dates alerts back to the time recorded in the ledger, so that a failover does not reset their age.
func setStartTimes(lines []api.Attention, since map[string]time.Time) {
	for i := range lines {
		if at, known := since[lines[i].Key]; known {
			lines[i].Since = earlier(lines[i].Since, &at)
		}
	}
}

// alertStartTimes returns the start time of each active alert in the ledger, by key.
func alertStartTimes(state *pb.State) map[string]time.Time {
	since := map[string]time.Time{}
	for key, c := range state.GetConcerns() {
		if c.GetEndedMs() == 0 {
			since[key] = time.UnixMilli(c.GetSinceMs()).UTC()
		}
	}
	return since
}

// withoutQuorum corrects the states of clustered hosts after the leases have expired. The owners
// in the local replica may be out of date.
func withoutQuorum(s *api.Status) {
	for i := range s.Hosts {
		if h := &s.Hosts[i]; h.Clustered && h.State != "running" {
			h.State, h.Reason = "unowned", "no quorum: this node cannot tell whether another one runs it"
		}
	}
}

// explainBlockedDrains adds to a draining node's reason the hosts that cannot leave it.
func explainBlockedDrains(s *api.Status) {
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.State == "draining" {
			n.Reason = strings.TrimPrefix(alerts.DrainObstacle(s, n.Name)+"; "+n.Reason, "; ")
		}
	}
}

// inRehearsal corrects the states of hosts that have an owner but will never start.
func inRehearsal(s *api.Status) {
	for i := range s.Hosts {
		s.Hosts[i].State, s.Hosts[i].Reason = "stopped", "a rehearsal starts no hosts"
	}
}

func (v *View) nodeStatuses(state *pb.State, reports map[string]Report, failed map[string]error, voters []string) []api.NodeStatus {
	sessions := planning.NewestSessions(state)
	owns := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(state.GetGroups())) {
		owner := state.GetGroups()[name].GetOwner()
		owns[owner] = append(owns[owner], name)
	}
	list := []api.NodeStatus{}
	for _, m := range v.cfg.Members() {
		if isRemoved(m.State, state.GetNodes()[m.Name]) {
			continue
		}
		st := api.NodeStatus{
			Name: m.Name, Role: m.Role, State: string(m.State), Incarnation: m.Incarnation, Version: m.Version,
			LeaseMS: reports[m.Name].LeaseMS, Adapters: []api.AdapterStatus{},
			NotifyError: reports[m.Name].Mute, NotifyWarning: reports[m.Name].NotifyWarning,
			CertificateExpires: reports[m.Name].Expires, CertificateLate: reports[m.Name].Late,
			CAExpiring: reports[m.Name].CAExpiring, OnlyHistoryOf: onlyHistories(m.Name, reports),
			Voter: slices.Contains(voters, m.Name), Owns: api.List(owns[m.Name]), Stuck: reports[m.Name].Stuck,
			QueueServer: reports[m.Name].Queues, DataDir: reports[m.Name].DataDir, DeployFileError: reports[m.Name].DeployFileError,
		}
		session := sessions[m.Name]
		for _, a := range session.GetAdapters() {
			st.Adapters = append(st.Adapters, api.AdapterStatus{Name: a.GetName(), Version: a.GetVersion()})
		}
		for _, name := range reports[m.Name].Adapters {
			if session != nil && ledger.AdapterOn(session, name, nil) == nil {
				st.Adapters = append(st.Adapters, api.AdapterStatus{Name: name, Pending: true})
			}
		}
		slices.SortStableFunc(st.Adapters, func(a, b api.AdapterStatus) int { return cmp.Compare(a.Name, b.Name) })
		for _, a := range session.GetAdapterStore().GetBinaries() {
			if ledger.AdapterOn(session, a.GetName(), nil).GetSha256() != a.GetSha256() {
				st.Adapters = append(st.Adapters, api.AdapterStatus{Name: a.GetName(), Version: a.GetVersion(), NeedsPin: true})
			}
		}
		st.Incarnation = cmp.Or(session.GetIncarnation(), st.Incarnation)
		if m.State == membership.Alive {
			_, answers := reports[m.Name]
			st.State, st.Reason = aliveState(session, state.GetNodes()[m.Name], answers, time.Now())
			if err := failed[m.Name]; peererr.Answered(err) {
				st.Reason = "its status is unknown, because it " + peererr.Describe(err)
			} else if why := reports[m.Name].Unfit; why != "" {
				st.State, st.Reason = "suspect", why
			} else if why := reports[m.Name].Burden; why != "" && st.State == "alive" {
				st.State, st.Reason = "quarantined", why
			}
		}
		if m.State == membership.Dead {
			st.Reason = deadSince(state.GetNodes()[m.Name])
		}
		list = append(list, st)
	}
	return list
}

// isRemoved reports whether a stopped node was removed by an operator. Gossip still lists it
// for a while.
func isRemoved(state membership.State, record *pb.Node) bool {
	return state != membership.Alive && record.GetOrder() == pb.SetNode_REMOVE
}

// deadSince describes when a dead node's lease expired, or returns "" if the ledger has no record.
func deadSince(record *pb.Node) string {
	expired := record.GetExpiredAtMs()
	if len(expired) == 0 {
		return ""
	}
	return "lease expired at " + time.UnixMilli(expired[len(expired)-1]).UTC().Format(time.RFC3339)
}

const reasonUnregistered = "visible in gossip but not registered in the ledger; this clears when it reaches the leader"

// aliveState returns the state and reason for a node that gossip reports as alive.
func aliveState(session *pb.Session, record *pb.Node, answers bool, now time.Time) (state, reason string) {
	switch {
	case session == nil && record.GetOrder() == pb.SetNode_REMOVE:
		return "suspect", "removed by an operator and has not registered since; if its log shows that its certificate is rejected, stop it, move only the raft and tls directories away, and join it again with a token from `fairlead cluster token create`"
	case session == nil:
		return "suspect", reasonUnregistered
	case !answers:
		return "suspect", "not responding on its cluster port: make sure that the other nodes can reach its listen.cluster address"
	case record.GetOrder() == pb.SetNode_DRAIN:
		return "draining", "drained by an operator at " + time.UnixMilli(record.GetOrderAtMs()).UTC().Format(time.RFC3339) + "; undo with `fairlead node uncordon`"
	case record.GetOrder() == pb.SetNode_PAUSE:
		return "paused", "cordoned by an operator at " + time.UnixMilli(record.GetOrderAtMs()).UTC().Format(time.RFC3339) + "; undo with `fairlead node uncordon`"
	}
	if why := planning.Quarantined(record, now); why != "" {
		return "quarantined", why
	}
	return "alive", ""
}
