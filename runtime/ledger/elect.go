package ledger

import (
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
)

// Elect makes this node start an election without waiting for the heartbeat timeout. Call it on
// a follower that knows for certain that the leader is dead. Raft's safety is unaffected,
// because a candidate that lacks committed entries cannot win. Elect does nothing on a leader, a
// non-voter, or a node that must not lead.
func (l *Ledger) Elect() error {
	if l.Leading() || l.fitness.mustNotLead() {
		return nil
	}
	servers, err := l.Servers()
	if err != nil {
		return err
	}
	i := slices.IndexFunc(servers, func(s Server) bool { return s.id() == l.self() })
	if i < 0 || !servers[i].Voter {
		return nil
	}
	if err := l.transport.StartElection(raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, raftRPCTimeout); err != nil {
		return fmt.Errorf("start election: %w", err)
	}
	return nil
}
