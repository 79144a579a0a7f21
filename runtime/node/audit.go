package node

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/node/internal/auditlog"
)

// logEvents logs the ledger's events until ctx is canceled.
func (n *Node) logEvents(ctx context.Context) {
	_ = n.backend.FollowEvents(ctx, 0, auditlog.LedgerEvents(n.log, time.Now())) // it fails only when the node stops
}
