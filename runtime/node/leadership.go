package node

import (
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// yieldInterval is how often a witness checks whether it leads the ledger.
	yieldInterval = time.Second
	// yieldPause follows each transfer, because a transfer delays commits.
	yieldPause = 10 * time.Second
)

// yieldLeadership moves the ledger's leadership off a witness that runs a queue server, as that
// server does for the queues, until ctx is done. Losing the witness then needs no election at all.
func (n *Node) yieldLeadership(ctx context.Context) {
	for pause.For(ctx, yieldInterval) {
		leadsWithQueues := n.ledger.Leading() && n.queues.Status() != nil
		if leadsWithQueues && n.passLeadership(ctx) {
			pause.For(ctx, yieldPause)
		}
	}
}

// passLeadership transfers the ledger's leadership to the idlest other member that keeps up, if this
// node leads and all others respond. It reports whether it tried.
func (n *Node) passLeadership(ctx context.Context) bool {
	if !n.ledger.Leading() {
		return false
	}
	servers, err := n.ledger.Servers()
	if err != nil {
		return false
	}
	var others []ledger.Server
	for _, s := range servers {
		// A new leader restarts the wait for a failed node's lease, which would delay the takeover.
		if !n.ledger.Heard(s.Node, n.settings.Start().Raft.Heartbeat) {
			return false
		}
		if s.Node != n.name && !n.ledger.Lags(s.Node) {
			others = append(others, s)
		}
	}
	to := ""
	n.ledger.View(func(s *pb.State) { to = idlestVoter(s, others) })
	if to == "" {
		return false
	}
	if err := n.ledger.TransferLeadershipTo(ctx, to); err != nil {
		n.log.Debug("cannot transfer the ledger's leadership to a member", "node", to, "error", err)
	}
	// The transfer ends when the election begins.
	election, cancel := context.WithTimeout(ctx, n.settings.Start().Raft.Election)
	defer cancel()
	_ = n.peers.Await(election, func() bool { return n.ledger.Leader() != "" }) // it only smooths the handover
	return true
}

// idlestVoter returns the live voting member with the fewest groups, or "". Groups fail over faster
// from a node that does not lead.
func idlestVoter(s *pb.State, servers []ledger.Server) (node string) {
	groups, fewest := map[string]int{}, 0
	for _, g := range s.GetGroups() {
		groups[g.GetIncarnation()]++
	}
	for id, session := range s.GetSessions() {
		votes := slices.ContainsFunc(servers, func(v ledger.Server) bool { return v.Voter && v.Node == session.GetNode() })
		if votes && !session.GetExpired() && !session.GetLeaving() && session.GetRole() != "witness" && (node == "" || groups[id] < fewest) {
			node, fewest = session.GetNode(), groups[id]
		}
	}
	return node
}
