package node

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// FinishUpgrade serves [api.Client.FinishUpgrade].
func (b *backend) FinishUpgrade(ctx context.Context) (*apitypes.FinishedUpgrade, error) {
	raised, err := b.node.peers.FinishUpgrade(ctx)
	if err != nil {
		return nil, err
	}
	return &apitypes.FinishedUpgrade{LedgerVersion: b.node.peers.Version(), Changed: raised}, nil
}
