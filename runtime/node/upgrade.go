package node

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func (n *Node) raiseLedger(ctx context.Context) { n.peers.RaiseVersion(ctx, n.log) }

// AwaitLeader implements api.LeaderAwaiter. A blocked upgrade can keep the node from registering, so a
// command does not wait for that.
func (b *backend) AwaitLeader(ctx context.Context) {
	if b.node.peers.UpgradeBlocker() == nil {
		b.Cluster.AwaitLeader(ctx)
	}
}

// FinishUpgrade serves [api.Client.FinishUpgrade].
func (b *backend) FinishUpgrade(ctx context.Context) (*apitypes.FinishedUpgrade, error) {
	raised, err := b.node.peers.FinishUpgrade(ctx)
	if err != nil {
		return nil, err
	}
	return &apitypes.FinishedUpgrade{LedgerVersion: b.node.peers.Version(), Changed: raised}, nil
}
