package peers

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Server handles other nodes' requests to the leader: lease renewals, proposals and death notices.
type Server struct {
	peerpb.UnimplementedPeerServer
	Peers *Peers
	// Alive reports whether a node is alive according to gossip.
	Alive func(node string) bool
	Log   *slog.Logger
}

// Renew implements peerpb.PeerServer.
func (s *Server) Renew(ctx context.Context, r *peerpb.RenewRequest) (*peerpb.RenewReply, error) {
	// The node keeps its hosts until its last lease has expired. It then registers again, and is refused.
	var refusal error
	s.Peers.cfg.Ledger.View(func(state *pb.State) { refusal = refuseRelease(state.GetSessions()[r.GetIncarnation()]) })
	if refusal != nil {
		return nil, status.Error(codes.PermissionDenied, refusal.Error())
	}
	grant, err := s.Peers.cfg.Coordinator.Grant(ctx, ownership.LeaseRequest{
		Incarnation: r.GetIncarnation(), TTL: time.Duration(r.GetLeaseNs()), Profile: r.GetProfile(),
		Digest: ledger.Digest{Index: r.GetDigestIndex(), Sum: r.GetDigest()}, Recheck: r.GetRecheck(),
	})
	switch {
	case err == nil:
		return &peerpb.RenewReply{Index: grant.Index, LeaseNs: int64(grant.TTL), Confirmed: grant.Confirmed}, nil
	case errors.Is(err, ledger.ErrFenced):
		return nil, status.Error(codes.PermissionDenied, err.Error())
	case errors.Is(err, ownership.ErrDiverged):
		return nil, status.Error(codes.DataLoss, err.Error())
	case errors.Is(err, ownership.ErrUnfit):
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	default:
		return nil, status.Error(codes.Unavailable, err.Error())
	}
}

// Propose implements peerpb.PeerServer.
func (s *Server) Propose(ctx context.Context, r *peerpb.ProposeRequest) (*peerpb.ProposeReply, error) {
	var c pb.Command
	if err := proto.Unmarshal(r.GetCommand(), &c); err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "command: %v", err)
	}
	if err := refuseRelease(c.GetRegister().GetSession()); err != nil {
		s.Log.Warn("refused a node", "error", err)
		return ledger.Refusal(0, err), nil
	}
	index, err := s.Peers.cfg.Ledger.Apply(ctx, &c)
	return ledger.Refusal(index, err), nil
}

// diedRetry is the delay between attempts to deliver a death notice to the leader. diedAttempt
// is the timeout for one attempt, because the known leader may itself be dead.
const (
	diedRetry   = 5 * time.Millisecond
	diedAttempt = 500 * time.Millisecond
)

// Died implements peerpb.PeerServer. The leader expires the dead process's incarnation. If the
// dead node was the leader, this node first triggers an election.
func (s *Server) Died(ctx context.Context, r *peerpb.DiedRequest) (*peerpb.DiedReply, error) {
	l := s.Peers.cfg.Ledger
	began := time.Now()
	for stood := false; ; {
		if !stood && l.Leader() == r.GetNode() && s.certified(r) && time.Since(began) >= s.turn(r.GetNode()) {
			stood = true
			s.Log.Info("the leader is certified dead; starting an election", "leader", r.GetNode())
			if err := l.Elect(); err != nil {
				s.Log.Warn("cannot start an election", "error", err)
			}
		}
		reply, err := s.forwardDeath(ctx, r)
		if err == nil {
			s.Log.Info("a guardian certified that a node is dead", "node", r.GetNode(), "incarnations", reply.GetExpired(), "reason", r.GetReason())
			return reply, nil
		}
		select {
		case <-ctx.Done():
			return nil, status.Errorf(codes.Unavailable, "not committed: %v", err)
		case <-time.After(diedRetry):
		}
	}
}

// turnAfter is much longer than an uncontested election takes.
const turnAfter = 100 * time.Millisecond

// turn returns how long this node waits before it starts an election. If all nodes started one
// at the same time, none would win a majority.
func (s *Server) turn(dead string) time.Duration {
	voters, err := s.Peers.cfg.Ledger.Voters()
	if err != nil {
		return 0
	}
	slices.Sort(voters)
	before := 0
	for _, name := range voters {
		if name == s.Peers.cfg.Node {
			break
		}
		if name != dead && s.Alive(name) {
			before++
		}
	}
	return time.Duration(before) * turnAfter
}

// forwardDeath makes one attempt to deliver a death notice to the leader.
func (s *Server) forwardDeath(ctx context.Context, r *peerpb.DiedRequest) (*peerpb.DiedReply, error) {
	ctx, cancel := context.WithTimeout(ctx, diedAttempt)
	defer cancel()
	if s.Peers.cfg.Ledger.Leader() == r.GetNode() && s.certified(r) {
		return nil, ErrNoLeader // at best, that node's next incarnation would respond
	}
	_, client, err := s.Peers.leader()
	if err != nil {
		return nil, err
	}
	if client != nil {
		return client.Died(ctx, r)
	}
	expired, err := s.Peers.cfg.Coordinator.Certify(ctx, r.GetProof(), r.GetReason())
	if err != nil {
		return nil, err
	}
	return &peerpb.DiedReply{Expired: int32(expired)}, nil
}

// certified reports whether the proof belongs to a live incarnation of the node.
func (s *Server) certified(r *peerpb.DiedRequest) (ok bool) {
	s.Peers.cfg.Ledger.View(func(state *pb.State) {
		for _, session := range state.GetSessions() {
			if session.GetNode() == r.GetNode() && !session.GetExpired() && ledger.Certifies(session, r.GetProof()) {
				ok = true
			}
		}
	})
	return ok
}
