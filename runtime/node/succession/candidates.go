package succession

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// maxCandidates limits the nodes that probe a partner in a large cluster.
const maxCandidates = 8

// Candidates returns the nodes that could take over the group and keep it, best first.
func (s *FailoverPlanner) Candidates(group string) (nodes []string) {
	s.Deployed.View(func(state *pb.State) {
		sessions := planning.NewestSessions(state)
		hasEngines := func(node string) bool { return sessions[node].GetDependencies()[planning.EnginesID(group)] == nil }
		c := s.Cluster(state)
		for len(nodes) < maxCandidates {
			node := placement.Elsewhere(c, group, s.Node).Node
			if node == "" {
				return
			}
			if hasEngines(node) || !hasEngines(s.Node) { // otherwise placement would move the group back
				nodes = append(nodes, node)
			}
			c.Nodes = slices.DeleteFunc(c.Nodes, func(n placement.Node) bool { return n.Name == node })
		}
	})
	return nodes
}

// direction is the successor for the failure with this reason.
type direction struct{ reason, node string }

// Direct makes Next choose a node when the group fails for the given reason, if it is still a candidate.
func (s *FailoverPlanner) Direct(group, reason, node string) {
	s.directions.Store(group, direction{reason, node})
}

// target returns the node that a handover asks for, and the code of its reason.
func (s *FailoverPlanner) target(h ownership.Handover) (node, code string) {
	stored, _ := s.directions.Load(h.Group)
	d, ok := stored.(direction)
	if !ok || d.reason != h.Reason {
		return h.To, reasons.Other
	}
	if slices.Contains(s.Candidates(h.Group), d.node) {
		return d.node, reasons.PartnerUnreachable
	}
	return h.To, reasons.PartnerUnreachable
}
