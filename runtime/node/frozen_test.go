package node

import (
	"context"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// frozen is a node that keeps its connections open but never responds.
type frozen struct {
	peerpb.PeerClient
	asked chan struct{}
}

func (f frozen) Propose(ctx context.Context, _ *peerpb.ProposeRequest, _ ...grpc.CallOption) (*peerpb.ProposeReply, error) {
	close(f.asked)
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestCommandAbandonsReplacedFrozenLeader(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, longLease, longLease, longLease)
	until(t, "every node knows the leader", func() bool {
		return !slices.ContainsFunc(nodes, func(n *Node) bool { return n.ledger.Leader() == "" })
	})
	leads := slices.IndexFunc(nodes, func(n *Node) bool { return n.name == nodes[0].ledger.Leader() })
	n := nodes[(leads+1)%len(nodes)]
	leader := frozen{asked: make(chan struct{})}
	p := peers.New(peers.Config{
		Node: n.name, Ledger: n.ledger, Address: n.addressOf, Dial: func(string) (peerpb.PeerClient, error) { return leader, nil },
	})
	left := make(chan error, 1)
	go func() {
		left <- p.Propose(t.Context(), &pb.Command{Kind: &pb.Command_Note{Note: &pb.Note{Kind: ledger.NoteBackup}}})
	}()
	await.Receive(t, "the proposal", leader.asked)
	if err := nodes[leads].ledger.TransferLeadership(t.Context()); err != nil {
		t.Fatal(err)
	}
	var err error
	until(t, "the command gives up on the old leader", func() bool {
		select {
		case err = <-left:
			return true
		default:
			return false
		}
	})
	if err == nil || !strings.Contains(err.Error(), "the leader has changed") {
		t.Errorf("got %v, want an error about the leader change", err)
	}
}
