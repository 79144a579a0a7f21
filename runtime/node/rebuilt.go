package node

import (
	"context"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// publishWithin is the timeout for committing the node's adapters, and publishAgain is the
	// delay before a retry.
	publishWithin = 5 * time.Second
	publishAgain  = time.Second
)

// publishRebuilt records reloaded adapters in the ledger, which placement, validation and status
// rely on, until ctx is done.
func (n *Node) publishRebuilt(ctx context.Context) {
	for published := uint64(0); ; {
		now, next := n.adapters.Changes()
		for now != published {
			if err := n.publishAdapters(ctx); err == nil {
				published = now
			} else if n.log.Debug("cannot record the rebuilt adapters yet; retrying", "error", err); !pause.For(ctx, publishAgain) {
				return
			}
		}
		select {
		case <-next:
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) publishAdapters(ctx context.Context) error {
	if n.peers.Version() < ledger.VersionOfSettings {
		return errors.New("the ledger is at an earlier version")
	}
	ctx, cancel := context.WithTimeout(ctx, publishWithin)
	defer cancel()
	// Without Seen, the ledger rejects an expired incarnation.
	return n.peers.Propose(ctx, &pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: n.session(n.leaseHolder.Incarnation())}}})
}
