package view

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
)

// ownerChanges counts the ownership changes that this node has seen since it started.
type ownerChanges struct {
	mu       sync.Mutex
	changes  map[string]map[string]uint64 // by group and cause
	takeover map[string]float64           // by group: seconds without an owner before this node took over
}

// follow counts until ctx is canceled.
func (t *ownerChanges) follow(ctx context.Context, l *ledger.Ledger, node string) {
	changes, stop := l.Changes()
	defer stop()
	var last uint64
	l.View(func(s *pb.State) { last = ledger.LastEvent(s) })
	for {
		l.View(func(s *pb.State) {
			es := s.GetEvents()
			i := len(es)
			for i > 0 && es[i-1].GetIndex() > last {
				i--
			}
			t.add(es[i:], node)
			last = ledger.LastEvent(s)
		})
		select {
		case <-changes:
		case <-ctx.Done():
			return
		}
	}
}

func (t *ownerChanges) add(es []*pb.Event, self string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, e := range es {
		if e.GetKind() != "group-owned" {
			continue
		}
		if t.changes == nil {
			t.changes, t.takeover = map[string]map[string]uint64{}, map[string]float64{}
		}
		if t.changes[e.GetGroup()] == nil {
			t.changes[e.GetGroup()] = map[string]uint64{}
		}
		t.changes[e.GetGroup()][e.GetCause()]++
		if e.GetTo() == self && hasGap(e) {
			t.takeover[e.GetGroup()] = float64(e.GetGapMs()) / 1000
		}
	}
}

func (t *ownerChanges) of(group string) map[string]uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.changes[group])
}

func (t *ownerChanges) takeovers() map[string]float64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.takeover)
}

// AlertSamples counts the active alerts for a caller who may not see all of them.
func (v *View) AlertSamples(visible func(*apitypes.Audience) bool) (samples []telemetry.ConcernSample) {
	v.cfg.Ledger.View(func(s *pb.State) { samples = alertSamples(s, visible) })
	return samples
}

// alertSamples counts the active alerts whose audience is visible.
func alertSamples(s *pb.State, visible func(*apitypes.Audience) bool) (samples []telemetry.ConcernSample) {
	counts := map[[2]string]int{}
	for _, c := range s.GetConcerns() {
		audience := alerts.Audience(c.GetKind(), c.GetName(), c.GetApplications())
		if c.GetEndedMs() == 0 && !c.GetMuted() && visible(audience) {
			counts[[2]string{c.GetKind(), c.GetName()}]++
		}
	}
	for of, count := range counts {
		samples = append(samples, telemetry.ConcernSample{Kind: of[0], Name: of[1], Count: count})
	}
	return samples
}

func noticeSample(p *api.PortStatus, resent uint64) telemetry.NoticeSample {
	s := telemetry.NoticeSample{Port: p.Name, Resent: resent}
	if p.PossibleDuplicates != nil {
		s.PossibleDuplicates = p.PossibleDuplicates.Messages
	}
	if p.ReplacedFiles != nil {
		s.ReplacedFiles = p.ReplacedFiles.Messages
	}
	if p.InferredDeliveries != nil {
		s.InferredDeliveries = p.InferredDeliveries.Messages
	}
	return s
}

// missing counts the unmet expectations of each location that has any.
func missing(plan *deployed.Version, s *pb.State, now time.Time) map[string]int {
	counts := map[string]int{}
	for location, expected := range plan.Expected() {
		counts[location] = 0
		for _, e := range checkExpectations(expected, s.GetExpecting()[location], now) {
			if e.Missing && !planning.EndpointStopped(s, location, true) {
				counts[location]++
			}
		}
	}
	return counts
}

func (v *View) groupSample(state *pb.State, name string, acting bool, now time.Time) telemetry.GroupSample {
	g := state.GetGroups()[name]
	d := &config.Deployment{}
	if newest := v.cfg.Deployed.Newest(); newest != nil {
		d = newest.Deployment
	}
	s := telemetry.GroupSample{
		Name: g.GetName(), Owner: g.GetOwner(), Acting: acting, Epoch: g.GetEpoch(), Changes: v.tally.of(g.GetName()),
		Failed:  g.GetOwner() == "" && g.GetFailedUntilMs() > now.UnixMilli(),
		Planned: isPlanned(state, d, g, now),
	}
	if s.Owner != "" {
		s.Owners = 1
		return s
	}
	since := g.GetOwnedUntilMs()
	if since == 0 { // never owned, so count from its deployment
		since = g.GetSinceMs()
	}
	s.SinceOwnedSeconds = max(0, now.Sub(time.UnixMilli(since)).Seconds())
	return s
}

// AddTo adds the view's data to this node's metrics. acting holds the groups that are active on
// this node.
func (v *View) AddTo(snap *telemetry.Snapshot, acting map[string]bool) {
	now, own := time.Now(), v.cfg.Report()
	snap.Nodes, snap.LastTakeoverSeconds = map[string]string{}, v.tally.takeovers()
	snap.Muted = v.mutedObjects()
	if snap.Leader {
		snap.FailoverRisks = v.risks.load(now)
	}
	v.cfg.Ledger.View(func(s *pb.State) {
		sessions := planning.NewestSessions(s)
		for _, m := range v.cfg.Members() {
			snap.Nodes[m.Name] = string(m.State)
			if m.State == membership.Alive {
				snap.Nodes[m.Name], _ = aliveState(sessions[m.Name], s.GetNodes()[m.Name], true, now)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(s.GetGroups())) {
			sample := v.groupSample(s, name, acting[name], now)
			sample.Failed = sample.Failed || slices.Contains(own.FailedGroups, name)
			snap.Groups = append(snap.Groups, sample)
		}
		snap.Concerns = alertSamples(s, func(*apitypes.Audience) bool { return true })
		snap.Dependencies = dependencySamples(sessions[v.cfg.Node])
		if newest := v.cfg.Deployed.Newest(); newest != nil {
			snap.Missing = missing(newest, s, now)
			for name, p := range newest.Deployment.SendPorts {
				st := api.PortStatus{Name: name}
				v.addRecentNotices(&st, s, p, now)
				snap.Notices = append(snap.Notices, noticeSample(&st, own.Ports[name].Resent))
			}
		}
	})
	snap.Locations = locationSamples(own.Locations, v.tallyOf, now)
	for _, name := range slices.Sorted(maps.Keys(own.Ports)) {
		p := own.Ports[name]
		p.Name = name
		snap.Ports = append(snap.Ports, p)
	}
	if newest := v.cfg.Deployed.Newest(); newest != nil {
		countWaiting(snap.Ports, snap.Locations, newest.Deployment)
	}
}

func locationSamples(own map[string]api.LocationStatus, tallyOf func(location string) ledger.Tally, now time.Time) (samples []api.LocationStatus) {
	for _, name := range slices.Sorted(maps.Keys(own)) {
		l := own[name]
		l.Name = name
		countBacklog(&l, tallyOf(name), now)
		samples = append(samples, l)
	}
	return samples
}

func (v *View) tallyOf(location string) ledger.Tally {
	var record string
	v.cfg.Ledger.View(func(s *pb.State) { record = ledger.RecordOf(s, location) })
	return v.cfg.Ledger.Tally(record)
}
