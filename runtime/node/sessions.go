package node

import (
	"context"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/runtime/internal/sessions"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/sessionsync"
)

// SharedSessions returns the console's sessions for the API server.
func (b *backend) SharedSessions() *sessions.Shared { return &b.sessions }

// followSessions leaves out witnesses, which are trusted less than members.
func (n *Node) followSessions(ctx context.Context) {
	if n.cfg.File.Listen.HTTP != "" && n.cfg.File.Node.Role != "witness" {
		sessionsync.Follow(ctx, &n.backend.sessions, n.otherMembers)
	}
}

func (n *Node) otherMembers() map[string]grpc.ClientConnInterface {
	var names []string
	n.ledger.View(func(s *pb.State) {
		for _, member := range s.GetSessions() {
			if !member.GetExpired() && member.GetRole() != "witness" && member.GetNode() != n.name {
				names = append(names, member.GetNode())
			}
		}
	})
	conns := map[string]grpc.ClientConnInterface{}
	for _, name := range names {
		address := n.targetOf(name)
		if address == "" {
			continue
		}
		if conn, err := n.transport.Conn(address); err == nil {
			conns[name] = conn
		}
	}
	return conns
}
