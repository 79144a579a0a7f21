package view

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/sorted"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/attention"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// Status implements api.Backend.
func (v *View) Status(ctx context.Context) (*api.Status, error) {
	reports := v.Reports(ctx)
	s := &api.Status{
		Cluster:          api.ClusterStatus{Name: v.cfg.Cluster, Leader: v.cfg.Ledger.Leader()},
		Nodes:            []api.NodeStatus{},
		Hosts:            []api.HostStatus{},
		ReceiveLocations: []api.LocationStatus{},
		SendPorts:        []api.PortStatus{},
		FormerSources:    []api.FormerSource{},
	}
	// Without a majority there is no leader, or no lease.
	quorum, err := v.cfg.Quorum(func(node string) bool { _, answers := reports[node]; return answers })
	if err != nil {
		return nil, err
	}
	s.Cluster.Quorum, s.Cluster.QuorumText, s.Cluster.Refused = quorum.OK, quorum.Text, quorum.Refused
	if reports[v.cfg.Node].LeaseMS == 0 && quorum.OK && reports[v.cfg.Node].Unfit == "" {
		s.Cluster.Quorum, s.Cluster.QuorumText = false, "the leader "+s.Cluster.Leader+" does not renew this node's lease"
	}
	voters, err := v.cfg.Ledger.Voters()
	if err != nil {
		return nil, err
	}
	s.Cluster.Voters = voters
	undecided := v.cfg.Ledger.Undecided()
	kept := keptOf(undecided, time.Now())
	since := map[string]time.Time{}
	s.Cluster.Clones = clonesIn(reports)
	var cluster placement.Cluster
	v.cfg.Deployed.View(func(state *pb.State) {
		since, cluster = concernedSince(state), v.cfg.Placement(state)
		s.Cluster.ID = state.GetClusterId()
		if ds := state.GetDeployments(); len(ds) > 0 {
			s.Cluster.Deployment = ds[len(ds)-1].GetVersion()
			s.Cluster.Findings = v.cfg.Findings(s.Cluster.Deployment)
		}
		s.Nodes = v.nodeStatuses(state, reports, voters)
		judgeCopies(s.Nodes, len(voters), state.GetEvents(), time.Now())
		if d := v.cfg.Deployed.Of(state); d != nil {
			s.Hosts = hostStatuses(state, d, cluster, reports)
			s.ReceiveLocations = locationStatuses(state, v.cfg.Deployed.Now(state), reports, undecided, kept)
			s.SendPorts = v.portStatuses(state, d, reports)
			s.FormerSources = formerSources(state, undecided)
		}
	})
	if s.Cluster.Quorum {
		v.addReadiness(s, cluster, reports)
	} else {
		withoutQuorum(s)
		explainByDisks(s, quorum.Missing)
	}
	s.Attention = attention.Of(s)
	date(s.Attention, since)
	return s, nil
}

// date gives the lines without a time that of their concern.
func date(lines []api.Attention, since map[string]time.Time) {
	for i := range lines {
		if at, known := since[lines[i].Key]; known && lines[i].Since == nil {
			lines[i].Since = &at
		}
	}
}

// concernedSince returns since when the cluster has known what needs attention now, by key.
func concernedSince(state *pb.State) map[string]time.Time {
	since := map[string]time.Time{}
	for key, c := range state.GetConcerns() {
		if c.GetEndedMs() == 0 {
			since[key] = time.UnixMilli(c.GetSinceMs()).UTC()
		}
	}
	return since
}

// withoutQuorum corrects the states of clustered hosts after the leases have run out: no node
// works for them, although the replica still names owners.
func withoutQuorum(s *api.Status) {
	for i := range s.Hosts {
		if h := &s.Hosts[i]; h.Clustered && h.State != "running" {
			h.State, h.Reason = "unowned", "no quorum: nobody may run it"
		}
	}
}

func (v *View) nodeStatuses(state *pb.State, reports map[string]Report, voters []string) []api.NodeStatus {
	sessions := planning.NewestSessions(state)
	owns := map[string][]string{}
	for _, name := range sorted.Keys(state.GetGroups()) {
		owner := state.GetGroups()[name].GetOwner()
		owns[owner] = append(owns[owner], name)
	}
	list := []api.NodeStatus{}
	for _, m := range v.cfg.Members() {
		if isForgotten(m.State, state.GetNodes()[m.Name]) {
			continue
		}
		st := api.NodeStatus{
			Name: m.Name, Role: m.Role, State: string(m.State), Incarnation: m.Incarnation, Version: m.Version,
			LeaseMS: reports[m.Name].LeaseMS, Adapters: []api.AdapterStatus{},
			NotifyError: reports[m.Name].Mute, CertificateExpires: reports[m.Name].Expires, CertificateLate: reports[m.Name].Late,
			Voter: slices.Contains(voters, m.Name), Owns: api.List(owns[m.Name]), Stuck: reports[m.Name].Stuck,
			QueueServer: reports[m.Name].Queues, DataDir: reports[m.Name].DataDir, DeployFileError: reports[m.Name].DeployFileError,
		}
		session := sessions[m.Name]
		for _, a := range session.GetAdapters() {
			st.Adapters = append(st.Adapters, api.AdapterStatus{Name: a.GetName(), Version: a.GetVersion()})
		}
		st.Incarnation = cmp.Or(session.GetIncarnation(), st.Incarnation)
		if m.State == membership.Alive {
			_, answers := reports[m.Name]
			st.State, st.Reason = aliveState(session, state.GetNodes()[m.Name], answers, time.Now())
			if why := reports[m.Name].Unfit; why != "" {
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

// isForgotten reports whether a node that has ended was removed by order. Gossip still remembers it
// for a while.
func isForgotten(state membership.State, record *pb.Node) bool {
	return state != membership.Alive && record.GetOrder() == pb.SetNode_REMOVE
}

// deadSince says when a dead node's lease ran out; empty if the ledger does not know.
func deadSince(record *pb.Node) string {
	expired := record.GetExpiredAtMs()
	if len(expired) == 0 {
		return ""
	}
	return "its lease ran out at " + time.UnixMilli(expired[len(expired)-1]).Local().Format(time.DateTime)
}

// aliveState returns the state of a node that gossips, with the reason.
func aliveState(session *pb.Session, record *pb.Node, answers bool, now time.Time) (state, reason string) {
	switch {
	case session == nil && record.GetOrder() == pb.SetNode_REMOVE:
		return "suspect", "it was removed by order, and has not registered since; if its log says that its certificate is refused, `fairlead cluster token` admits it again"
	case session == nil:
		return "suspect", "it gossips, but holds no place in the ledger; that ends by itself when it reaches the leader: look at its log if it lasts"
	case !answers:
		return "suspect", "it does not answer on its cluster port: let the other nodes reach its listen.cluster"
	case record.GetOrder() == pb.SetNode_DRAIN:
		return "draining", "by order of " + time.UnixMilli(record.GetOrderAtMs()).UTC().Format(time.RFC3339) + "; `fairlead node resume` ends it"
	case record.GetOrder() == pb.SetNode_PAUSE:
		return "paused", "by order of " + time.UnixMilli(record.GetOrderAtMs()).UTC().Format(time.RFC3339) + "; `fairlead node resume` ends it"
	}
	if why := planning.Quarantined(record, now); why != "" {
		return "quarantined", why
	}
	return "alive", ""
}
