// Package commands runs operator commands for nodes, hosts, endpoints and messages. It commits
// each command and waits for it to take effect.
package commands

import (
	"context"
	"log/slog"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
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

// Config configures a node's Runner.
type Config struct {
	// Node is this node's name.
	Node       string
	Ledger     *ledger.Ledger
	Deployed   *deployed.Cache
	Peers      *peers.Peers
	Succession *succession.FailoverPlanner
	Groups     *groups.Groups
	History    *tracking.Store
	Messages   MessageClients
	Examiner   Examiner
	Retrier    Retrier
	// Lifetime is canceled when the node stops.
	Lifetime context.Context //nolint:containedctx // the node's own
	// View is used to observe the effect of a command.
	View *view.View
	Log  *slog.Logger
}

// Runner runs operator commands from one node, for the whole cluster. Safe for concurrent use.
type Runner struct{ cfg Config }

// MessageClients returns the clients for commands about other nodes' messages.
type MessageClients interface {
	MessagesOf(node string) (peerpb.MessagesClient, error)
}

// Retrier has a message's owner retry it immediately.
type Retrier interface {
	Retry(ctx context.Context, owner, location, key string) error
}

// New returns a Runner.
func New(cfg Config) *Runner { return &Runner{cfg: cfg} }

// minPoll and maxPoll are the limits of the backoff when polling the status for a command's
// effect. Each poll queries all nodes.
const (
	minPoll = 20 * time.Millisecond
	maxPoll = 500 * time.Millisecond
)

// until polls until effective returns true, or returns ctx's error.
func until(ctx context.Context, effective func() bool) error {
	for polls := 0; !effective(); polls++ {
		if !pause.For(ctx, pause.Doubling(minPoll, maxPoll, polls/4)) {
			return ctx.Err()
		}
	}
	return nil
}

// commit commits a command through the leader.
func (rn *Runner) commit(ctx context.Context, c *pb.Command) error {
	if err := rn.cfg.Peers.Propose(ctx, c); err != nil {
		return api.Unavailable("cannot commit the command: %v", err)
	}
	return nil
}

// deployment returns the running deployment.
func (rn *Runner) deployment() (d *config.Deployment, err error) {
	rn.cfg.Deployed.View(func(s *pb.State) { d = rn.cfg.Deployed.Of(s) })
	if d == nil && rn.cfg.Ledger.Leader() == "" {
		return nil, api.Unavailable("the deployment is not known yet: this node has no quorum")
	}
	if d == nil {
		return nil, api.NotFound("nothing is deployed")
	}
	return d, nil
}
