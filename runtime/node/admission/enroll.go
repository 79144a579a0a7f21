package admission

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/internal/enroll"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
)

// enrollTokenValidity is the lifetime of a token that never leaves this process.
const enrollTokenValidity = time.Minute

// ServeEnrollments admits nodes until ctx is done. The listener must have verified that they have
// cluster.secret.
func (a *Admission) ServeEnrollments(ctx context.Context, l net.Listener) {
	enroll.Serve(ctx, l, func(ctx context.Context, r enroll.Request) enroll.Reply {
		reply := enroll.Reply{Status: enroll.Status{Node: a.cfg.File.Node.Name, Member: true}}
		if r.Certificate == "" {
			return reply
		}
		var err error
		if reply.Admission, err = a.enrollNode(ctx, r); err != nil {
			reply.Error = err.Error()
		}
		return reply
	})
}

// enrollNode creates a join token and uses it, so the ledger records an ordinary join.
func (a *Admission) enrollNode(ctx context.Context, r enroll.Request) (*authority.Admission, error) {
	request, err := authority.ParseRequest([]byte(r.Certificate))
	if err != nil {
		return nil, err
	}
	// Applicants retry, so check for the usual obstacles before each attempt leaves a token behind.
	if a.cfg.Ledger.Leader() == "" {
		return nil, peers.ErrNoLeader
	}
	if a.isRunning(request.Node) {
		return nil, fmt.Errorf("a node named %s is still running; each node needs its own node.name", request.Node)
	}
	if r.Renewal {
		if err := a.checkRenewal(ctx, request.Node, r.LedgerCA); err != nil {
			return nil, err
		}
	}
	made, err := a.MakeJoinToken(api.WithCaller(ctx, "cluster.secret"), enrollTokenValidity)
	if err != nil {
		return nil, err
	}
	token, err := authority.ParseToken(made.Token)
	if err != nil {
		return nil, err
	}
	return a.admitNode(ctx, authority.JoinRequest{Token: token.Secret, Certificate: r.Certificate})
}

// checkRenewal keeps an old machine from returning by itself if it was removed, or if its ledger
// belongs to another cluster.
func (a *Admission) checkRenewal(ctx context.Context, node, ledgerCA string) error {
	var removed bool
	a.cfg.Ledger.View(func(s *pb.State) { removed = s.GetNodes()[node].GetOrder() == pb.SetNode_REMOVE })
	if removed {
		return fmt.Errorf("node %s was removed; to let it rejoin, stop it and move only its raft and tls directories away", node)
	}
	issuer, err := a.cfg.Credentials.AwaitAuthority(ctx)
	if err != nil {
		return err
	}
	if ledgerCA != "" && !issuer.Pin().In([]byte(ledgerCA)) {
		return fmt.Errorf("the cluster has another CA than node %s; after `fairlead cluster recover`, stop the node and move only its raft directory away", node)
	}
	return nil
}

func (a *Admission) isRunning(node string) bool {
	m, ok := a.cfg.Membership.Member(node)
	return ok && m.State == membership.Alive
}
