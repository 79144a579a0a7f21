package view

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// nodeCoverage is what one node's histories cover.
type nodeCoverage struct {
	Own tracking.Coverage `json:"own"`
	// Replicas has the period of each replica, by the node that wrote it.
	Replicas map[string]period `json:"replicas,omitempty"`
}

// period includes From and excludes To. A zero time means no bound.
type period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

func (p period) overlaps(other period) bool {
	return (p.To.IsZero() || other.From.Before(p.To)) && other.To.After(p.From)
}

func (p period) isWithin(other period) bool {
	return !p.To.IsZero() && !p.To.After(other.To) && !p.From.Before(other.From)
}

func (v *View) coverageHere() *nodeCoverage {
	c := &nodeCoverage{Own: v.cfg.History.Coverage(), Replicas: map[string]period{}}
	if v.cfg.ReplicaStats != nil {
		for origin, stats := range v.cfg.ReplicaStats() {
			c.Replicas[origin] = period{stats.Oldest, stats.Newest}
		}
	}
	return c
}

// CoverageHere returns peerpb.HistoryReply.Coverage for this node.
func (v *View) CoverageHere() ([]byte, error) { return json.Marshal(v.coverageHere()) }

// Coverage implements api.CoverageReporter.
func (v *View) Coverage(ctx context.Context, f api.MessageFilter) (*apitypes.Coverage, error) {
	page, err := v.histories(ctx, &peerpb.HistoryRequest{Message: "none"})
	if err != nil {
		return nil, err
	}
	c := v.coverageOf(&f, &page)
	return c, v.addChecksumGap(ctx, f, c)
}

// HadNoHistory reports whether every other node confirms that it has no steps from a node.
func (v *View) HadNoHistory(ctx context.Context, node string) bool {
	page, err := v.histories(ctx, &peerpb.HistoryRequest{Message: "none"})
	unconfirmed := func(name string) bool { return name != node && page.nodes[name] == nil }
	if err != nil || slices.ContainsFunc(v.historyFacts(&api.MessageFilter{}).members, unconfirmed) {
		return false
	}
	return newestReplica(page.nodes, node).To.IsZero()
}

// coverageOf returns what a page lacks as the answer to a filter.
func (v *View) coverageOf(f *api.MessageFilter, page *clusterPage) *apitypes.Coverage {
	if slices.Contains([]string{api.MessageSuspended, api.MessageHeld, api.MessageInDoubt}, f.State) {
		return &apitypes.Coverage{Complete: true} // the ledger has all of these
	}
	asked := period{f.Since, f.Until}
	c := coverageIn(asked, page, v.historyFacts(f))
	if v.cfg.Journal != nil {
		c.Gaps = append(c.Gaps, skewsAtBounds(v.cfg.Journal.Reader().Skews(), asked)...)
		c.Complete = len(c.Gaps) == 0
	}
	return c
}

func coverageIn(asked period, page *clusterPage, facts historyFacts) *apitypes.Coverage {
	nodes := page.nodes
	c := &apitypes.Coverage{}
	gap := func(format string, args ...any) { c.Gaps = append(c.Gaps, fmt.Sprintf(format, args...)) }
	start := startOf(nodes, facts)
	if !start.IsZero() {
		c.Since = new(start.UTC())
		if asked.From.Before(start) {
			gap("the history begins at %s, so earlier messages are missing", formatTime(start))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		if lost := lostWithDisk(name, nodes, facts.removals); !lost.To.IsZero() && asked.overlaps(lost) {
			gap("node %s started with an empty history at %s, so the messages of its last second before that may be missing", name, formatTime(lost.To))
		}
		for _, g := range nodes[name].Own.Gaps {
			switch {
			case !asked.overlaps(period{g.From, g.To}):
			case g.Crash:
				gap("node %s crashed between %s and %s, so the messages of its last second may be missing", name, formatTime(g.From), formatTime(g.To))
			case g.Damage:
				gap("the history on node %s is damaged between %s and %s; check its disk", name, formatTime(g.From), formatTime(g.To))
			default:
				gap("node %s could not write its history between %s and %s", name, formatTime(g.From), formatTime(g.To))
			}
		}
	}
	for _, name := range facts.members {
		if _, responded := nodes[name]; responded {
			continue
		}
		failure := peererr.Describe(page.failed[name])
		switch replica := newestReplica(nodes, name); {
		case replica.To.IsZero():
			gap("node %s %s, and no other node has its history", name, failure)
		case asked.isWithin(replica):
			continue
		default:
			gap("node %s %s, and its history is known only from %s to %s", name, failure, formatTime(replica.From), formatTime(replica.To))
		}
		c.MissingNodes = append(c.MissingNodes, name)
	}
	for _, r := range facts.removals {
		if lacks := removalGap(asked, r, nodes); lacks != "" && time.UnixMilli(r.GetAtMs()).After(start) {
			gap("node %s was removed at %s, and %s", r.GetNode(), formatTime(time.UnixMilli(r.GetAtMs())), lacks)
		}
	}
	if names := untrackedIn(asked, nodes, facts); len(names) > 0 {
		gap("these locations received messages with track: none, and kept no history of them: %s", strings.Join(names, ", "))
	}
	c.Gaps = append(c.Gaps, facts.unknownNames()...)
	c.Complete = len(c.Gaps) == 0
	return c
}

// lostWithDisk returns the period of a node's history that only replicas have, because the node returned
// with an empty disk without being removed. It is zero otherwise.
func lostWithDisk(name string, nodes map[string]*nodeCoverage, removals []*pb.Removal) period {
	lost := period{To: nodes[name].Own.Created}
	for _, n := range nodes {
		if replica, has := n.Replicas[name]; has && replica.From.Before(lost.To.Add(-time.Second)) && (lost.From.IsZero() || replica.From.Before(lost.From)) {
			lost.From = replica.From
		}
	}
	explains := func(r *pb.Removal) bool { return r.GetNode() == name && time.UnixMilli(r.GetAtMs()).After(lost.From) }
	if lost.From.IsZero() || slices.ContainsFunc(removals, explains) {
		return period{}
	}
	return lost
}

// removalGap says what a period lacks of a removed node's history, or returns "".
func removalGap(asked period, r *pb.Removal, nodes map[string]*nodeCoverage) string {
	const longestLease = time.Minute
	removed := time.UnixMilli(r.GetAtMs())
	if !asked.From.Before(removed) {
		return ""
	}
	var replicated time.Time // up to when; a replica continues with the node that takes the name
	for _, n := range nodes {
		if replica, has := n.Replicas[r.GetNode()]; has && replica.From.Before(removed) && replica.To.After(replicated) {
			replicated = replica.To
		}
	}
	if replicated.After(removed) {
		replicated = time.UnixMilli(r.GetExpiredMs()).Add(-longestLease)
	}
	switch {
	case replicated.IsZero():
		return "no running node has its history"
	case !r.GetDrained() && asked.overlaps(period{replicated, removed}):
		return "the messages of its last second may be missing"
	}
	return ""
}

// untrackedIn returns the selected locations that have received messages in a period without tracking them.
func untrackedIn(asked period, nodes map[string]*nodeCoverage, facts historyFacts) (names []string) {
	for _, n := range nodes {
		for name, g := range n.Own.Untracked {
			if asked.overlaps(period{g.From, g.To}) && facts.selects(name) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// historyFacts is what the ledger says about the history that there should be.
type historyFacts struct {
	// members are the nodes that may have a history, in name order.
	members  []string
	removals []*pb.Removal
	// selects reports whether the filter can select a location's messages.
	selects func(location string) bool
	// inApplications reports whether a location belongs to one of the filter's applications.
	inApplications func(location string) bool
	// unknown describes the filter's names that the cluster has no record of.
	unknown []string
	// deployed is the time of the oldest known deployment. restored means that the cluster had a life before that.
	deployed time.Time
	restored bool
}

func (f *historyFacts) unknownNames() (gaps []string) {
	for _, name := range f.unknown {
		gaps = append(gaps, name+" is not known; check its spelling")
	}
	return gaps
}

func (v *View) historyFacts(f *api.MessageFilter) (facts historyFacts) {
	witnesses := map[string]bool{}
	for _, m := range v.cfg.Members() {
		witnesses[m.Name] = m.Role == "witness"
	}
	var applications []string
	if f.Application != "" {
		applications = strings.Split(f.Application, ",")
	}
	var d *config.Deployment
	v.cfg.Deployed.View(func(s *pb.State) {
		left := leftBehind(s, f.Since)
		for name, node := range s.GetNodes() {
			if node.GetRegistered() != 0 && node.GetOrder() != pb.SetNode_REMOVE && !witnesses[name] && !left[name] {
				facts.members = append(facts.members, name)
			}
		}
		for _, r := range s.GetRecords() {
			facts.restored = facts.restored || r.GetRestoredMs() != 0
		}
		if all := s.GetDeployments(); len(all) > 0 {
			facts.deployed = time.UnixMilli(all[0].GetAtMs())
		}
		facts.removals = slices.Clone(s.GetRemovals())
		d = v.cfg.Deployed.Of(s)
		// Another application's names count as unknown, so that the answer does not reveal them.
		isKnown := func(name string, recorded bool) bool {
			return name == "" || recorded && selectsLocation("", applications, name)
		}
		if !isKnown(f.Port, s.GetPorts()[f.Port] != nil) {
			facts.unknown = append(facts.unknown, fmt.Sprintf("port %q", f.Port))
		}
		if !isKnown(f.Location, hasLocation(s, f.Location)) {
			facts.unknown = append(facts.unknown, fmt.Sprintf("location %q", f.Location))
		}
	})
	facts.inApplications = func(name string) bool { return selectsLocation("", applications, name) }
	renames := v.renames()
	facts.selects = func(name string) bool {
		name = renames.Follow(name, time.Now())
		if d != nil && f.Port != "" {
			if _, deployed := d.ReceiveLocations[name]; deployed && !slices.Contains(d.Reach()(name), f.Port) {
				return false
			}
		}
		return selectsLocation(renames.Follow(f.Location, time.Now()), applications, name)
	}
	slices.Sort(facts.members)
	return facts
}

// leftBehind returns the nodes that have not run since a restore that precedes a time. They have no
// history of anything later.
func leftBehind(s *pb.State, since time.Time) map[string]bool {
	var restores []int64
	for _, r := range s.GetRecords() {
		if at := r.GetRestoredMs(); at != 0 && at <= since.UnixMilli() {
			restores = append(restores, at)
		}
	}
	if len(restores) == 0 {
		return nil
	}
	restoredMs := slices.Min(restores) // a location that was deployed during the hold has a later time
	left := map[string]bool{}
	for _, session := range s.GetSessions() {
		if session.GetRegistered() == s.GetNodes()[session.GetNode()].GetRegistered() {
			left[session.GetNode()] = session.GetRegisteredAtMs() < restoredMs
		}
	}
	return left
}

// hasLocation reports whether any recorded source was read under a location's name.
func hasLocation(s *pb.State, name string) bool {
	for _, r := range s.GetRecords() {
		if r.GetLocation() == name || slices.Contains(r.GetNames(), name) {
			return true
		}
	}
	return false
}

// startOf returns the time from which every responding node has its history, or zero if they have all of it.
func startOf(nodes map[string]*nodeCoverage, facts historyFacts) (start time.Time) {
	first := time.Now() // when the earliest history began
	for _, n := range nodes {
		if n == nil {
			first = time.Time{}
			continue
		}
		if n.Own.Removed.After(start) {
			start = n.Own.Removed
		}
		if n.Own.Created.Before(first) {
			first = n.Own.Created
		}
		for _, replica := range n.Replicas {
			if replica.From.Before(first) {
				first = replica.From
			}
		}
	}
	// A backup has no history, and neither has a new disk.
	olderThanHistory := facts.restored || !facts.deployed.IsZero() && facts.deployed.Before(first)
	if olderThanHistory && first.After(start) {
		return first
	}
	return start
}

// newestReplica returns the period of the most recent replica of a node's history, or the zero period.
func newestReplica(nodes map[string]*nodeCoverage, origin string) (newest period) {
	for _, n := range nodes {
		if n != nil && n.Replicas[origin].To.After(newest.To) {
			newest = n.Replicas[origin]
		}
	}
	return newest
}
