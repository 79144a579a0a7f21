package planning

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// Cluster builds placement's input from the ledger's state and the deployment's groups.
// overloaded returns why a node cannot take more work, or "".
func Cluster(s *pb.State, groups []config.Group, overloaded func(node string) string) placement.Cluster {
	c := placement.Cluster{Now: time.Now()}
	sessions := NewestSessions(s)
	for _, session := range sessions {
		node := nodeFacts(session, s.GetNodes()[session.GetNode()], c.Now)
		node.Quarantined = cmp.Or(node.Quarantined, overloaded(node.Name))
		c.Nodes = append(c.Nodes, node)
	}
	paths := localPathsOf(s)
	for _, g := range groups {
		facts := groupFacts(g, s, paths, c.Now)
		addDependencies(&facts, g.Dependencies, s, sessions, c.Now)
		addEngines(&facts, sessions, c.Now)
		addPartners(&facts, s.GetGroups()[g.Name], sessions, c.Now)
		c.Groups = append(c.Groups, facts)
	}
	return c
}

func nodeFacts(session *pb.Session, record *pb.Node, now time.Time) placement.Node {
	node := placement.Node{
		Name: session.GetNode(), Incarnation: session.GetIncarnation(), Witness: session.GetRole() == "witness",
		Draining: record.GetOrder() == pb.SetNode_DRAIN, Paused: record.GetOrder() == pb.SetNode_PAUSE,
		Leaving: session.GetLeaving(), AddressRefusal: session.GetAddressRefusal(),
		Quarantined: Quarantined(record, now), Up: time.UnixMilli(session.GetRegisteredAtMs()),
	}
	for _, a := range session.GetAdapters() {
		node.Adapters = append(node.Adapters, placement.Adapter{Name: a.GetName(), Version: a.GetVersion(), SHA256: a.GetSha256(), OS: a.GetOs()})
	}
	for _, a := range session.GetAdapterStore().GetBinaries() {
		node.Adapters = append(node.Adapters, placement.Adapter{Name: a.GetName(), Version: a.GetVersion(), SHA256: a.GetSha256(), OS: a.GetOs(), NeedsPin: true})
	}
	return node
}

// avoidFor is how long a node on which a group failed is the last choice for it.
const avoidFor = 30 * time.Minute

func groupFacts(g config.Group, s *pb.State, paths localPaths, now time.Time) placement.Group {
	is := s.GetGroups()[g.Name]
	facts := placement.Group{
		Name: g.Name, Owner: is.GetOwner(), Moving: is.GetMovingTo(),
		Possible: g.PossibleOwners, Preferred: g.PreferredOwners, Pinned: is.GetPinned(),
		Stopped: stopped(g, s), HasAddress: len(g.Addresses) > 0,
		Failback: placement.Failback{
			Mode: g.Failback.Mode, From: g.Failback.From, To: g.Failback.To, Location: g.Failback.Location, Holidays: g.Failback.Holidays,
		},
	}
	for _, a := range g.Adapters {
		facts.Adapters = append(facts.Adapters, placement.Need{Name: a, SHA256: g.Pins[a], System: string(paths.system(a, g.Paths))})
	}
	for _, a := range g.AntiAffinity {
		facts.AntiAffinity = append(facts.AntiAffinity, placement.Affinity{Group: a.Group, Hard: a.Hard})
	}
	if ms := is.GetFailedUntilMs(); ms != 0 {
		facts.FailedUntil = time.UnixMilli(ms)
	}
	for _, f := range is.GetFailures() {
		if at := time.UnixMilli(f.GetAtMs()); now.Sub(at) < avoidFor {
			facts.Avoid = append(facts.Avoid, placement.Avoid{Node: f.GetNode(), Reason: f.GetReason()})
		}
	}
	return facts
}

// stopped returns why a group should not run if all its hosts are stopped, and "" otherwise.
func stopped(g config.Group, s *pb.State) string {
	for _, h := range g.Hosts {
		if !HostStopped(s, h) {
			return ""
		}
	}
	if len(g.Hosts) == 1 {
		return fmt.Sprintf("host %s is stopped by an operator", g.Hosts[0])
	}
	return fmt.Sprintf("its %d hosts are stopped by an operator", len(g.Hosts))
}

// NewestSessions returns each node's newest live incarnation.
func NewestSessions(s *pb.State) map[string]*pb.Session {
	newest := map[string]*pb.Session{}
	for _, session := range s.GetSessions() {
		old := newest[session.GetNode()]
		if !session.GetExpired() && (old == nil || old.GetRegistered() < session.GetRegistered()) {
			newest[session.GetNode()] = session
		}
	}
	return newest
}

// A node whose lease expires repeatedly is quarantined: it is chosen only if no other node is
// eligible. Quarantine ends after quarantineFor without an expiry, or when an operator resumes
// the node.
const (
	flapCount     = 3
	flapWithin    = 10 * time.Minute
	quarantineFor = 10 * time.Minute
)

// Quarantined returns why a node is quarantined, or "" if it is not.
func Quarantined(record *pb.Node, now time.Time) string {
	at := record.GetExpiredAtMs()
	if len(at) < flapCount {
		return ""
	}
	last, first := time.UnixMilli(at[len(at)-1]), time.UnixMilli(at[len(at)-flapCount])
	until := last.Add(quarantineFor)
	if last.Sub(first) > flapWithin || now.After(until) {
		return ""
	}
	return fmt.Sprintf("its lease expired %d times within %v; wait until %s or run `fairlead node uncordon`",
		flapCount, last.Sub(first).Round(time.Second), until.UTC().Format(time.RFC3339))
}

// MultiNode reports whether a group's hosts may run on more than one node. Nodes that are down count.
func MultiNode(s *pb.State, g config.Group) bool {
	nodes := map[string]bool{}
	for _, session := range s.GetSessions() {
		possible := len(g.PossibleOwners) == 0 || slices.Contains(g.PossibleOwners, session.GetNode())
		if possible && session.GetRole() != "witness" {
			nodes[session.GetNode()] = true
		}
	}
	return len(nodes) > 1
}

// Members counts the nodes that may own hosts.
func Members(s *pb.State) (count int) {
	for _, session := range NewestSessions(s) {
		if session.GetRole() != "witness" {
			count++
		}
	}
	return count
}
