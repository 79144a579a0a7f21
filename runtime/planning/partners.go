package planning

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// PartnersID is the dependency ID under which a standby reports that it cannot reach a partner that the
// group's owner can. Unlike a declared dependency, this never stops a host.
func PartnersID(group string) string { return "partners of " + group }

// ReachableFrom is part of the reason of a failover to a node that can reach a partner.
const ReachableFrom = reasons.PartnerText

// MovesForPartners returns a group's failovers to nodes that could reach a partner.
func MovesForPartners(g *pb.Group) (moves []*pb.Failure) {
	for _, f := range g.GetFailures() {
		if reasons.OfFailover(f.GetCode(), f.GetReason()).Code == reasons.PartnerUnreachable {
			moves = append(moves, f)
		}
	}
	return moves
}

// addPartners makes the standbys that cannot reach a partner the last choice. The owner is exempt,
// because it may leave only for a node whose probes have succeeded.
func addPartners(g *placement.Group, is *pb.Group, sessions map[string]*pb.Session, now time.Time) {
	id := PartnersID(g.Name)
	justMoved := slices.ContainsFunc(MovesForPartners(is), func(f *pb.Failure) bool {
		return now.Sub(time.UnixMilli(f.GetAtMs())).Abs() < placement.Settled
	})
	for node, session := range sessions {
		if node == g.Owner {
			continue
		}
		if justMoved { // the standbys are still probing
			g.Unsettled = append(g.Unsettled, node)
		}
		r := session.GetDependencies()[id]
		if r == nil {
			continue
		}
		if g.Unready == nil {
			g.Unready = map[string]string{}
		}
		g.Unready[node] = cmp.Or(g.Unready[node], r.GetError())
	}
}
