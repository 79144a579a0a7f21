// Package orders carries out what people order of nodes, hosts, endpoints and messages: it
// commits the order, and waits for its effect.
package orders

import (
	"context"
	"log/slog"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/groups"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/node/succession"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// Config configures a node's Orders.
type Config struct {
	// Node is this node's name.
	Node       string
	Ledger     *ledger.Ledger
	Deployed   *deployed.Cache
	Peers      *peers.Peers
	Succession *succession.Succession
	Groups     *groups.Groups
	History    *tracking.Store
	Messages   MessageClients
	Examiner   Examiner
	// Lifetime ends when the node stops.
	Lifetime context.Context //nolint:containedctx // the node's own
	// View shows what has become of an order.
	View *view.View
	Log  *slog.Logger
}

// Orders takes orders at one node for the whole cluster. Safe for concurrent use.
type Orders struct{ cfg Config }

// MessageClients returns the clients for commands about other nodes' messages.
type MessageClients interface {
	MessagesOf(node string) (peerpb.MessagesClient, error)
}

// New returns the orders of a node.
func New(cfg Config) *Orders { return &Orders{cfg: cfg} }

// firstLook and lastLook bound the pauses between looks at the status for an order's effect. Each look
// asks all nodes.
const (
	firstLook = 20 * time.Millisecond
	lastLook  = 500 * time.Millisecond
)

// until examines the status until an order has had its effect, or returns the error of ctx.
func until(ctx context.Context, effective func() bool) error {
	for looks := 0; !effective(); looks++ {
		if !pause.For(ctx, pause.Doubling(firstLook, lastLook, looks/4)) {
			return ctx.Err()
		}
	}
	return nil
}

// commit has the leader commit an order.
func (o *Orders) commit(ctx context.Context, c *pb.Command) error {
	if err := o.cfg.Peers.Propose(ctx, c); err != nil {
		return api.Unavailable("order not committed: %v", err)
	}
	return nil
}

// orderVersion is the ledger's first version with orders about items and endpoints.
const orderVersion = 2

// awaitOrders fails while not every node can carry out orders about messages and endpoints. A
// cluster that has just begun, or whose last node has just been updated, gets the moment that
// its ledger needs.
func (o *Orders) awaitOrders(ctx context.Context) error {
	return o.cfg.Peers.AwaitVersion(ctx, orderVersion, "this order")
}

// deployment returns the running deployment.
func (o *Orders) deployment() (d *config.Deployment, err error) {
	o.cfg.Deployed.View(func(s *pb.State) { d = o.cfg.Deployed.Of(s) })
	if d == nil && o.cfg.Ledger.Leader() == "" {
		return nil, api.Unavailable("the deployment is not known yet: this node has no quorum")
	}
	if d == nil {
		return nil, api.NotFound("nothing is deployed")
	}
	return d, nil
}
