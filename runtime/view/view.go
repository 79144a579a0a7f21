// Package view answers requests about the cluster: status, messages with their history,
// events, and metrics. A view reads the ledger and requests the other nodes' reports. It
// changes nothing.
package view

import (
	"context"
	"log/slog"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Config configures a View.
type Config struct {
	// Node and Cluster are names.
	Node, Cluster string
	Ledger        *ledger.Ledger
	Deployed      *deployed.Cache
	// History is this node's history of messages.
	History *tracking.Store
	Members func() []membership.Member
	// Quorum says whether the cluster can decide anything; alive reports whether a node answers.
	Quorum func(alive func(node string) bool) (ledger.Quorum, error)
	// Peer returns the connection to another node.
	Peer func(node string) (peerpb.PeerClient, error)
	// Report returns this node's report on itself.
	Report func() Report
	// Placement returns the cluster as placement sees it. It is called in a look at the ledger.
	Placement func(*pb.State) placement.Cluster
	// SuspendedAt says where a suspended item of a location lies, by what its adapter declares, or
	// "".
	SuspendedAt func(l config.ReceiveLocation, key string) string
	// InFlight returns the name, size and properties of an item that this node is delivering.
	InFlight func(location, key string) (api.Message, bool)
	// Findings returns what today's checks find in a running deployment.
	Findings func(deployment uint64) []string
	// Lifetime ends when the node stops.
	Lifetime context.Context //nolint:containedctx // the node's own
	Log      *slog.Logger
}

// View shows the cluster from one node's replica. Safe for concurrent use.
type View struct {
	cfg   Config
	tally tally
	risks riskCounts
}

// New returns a view, whose Follow counts changes of owner for the metrics.
func New(cfg Config) *View { return &View{cfg: cfg} }

// Follow counts changes of owner until ctx ends.
func (v *View) Follow(ctx context.Context) { v.tally.follow(ctx, v.cfg.Ledger, v.cfg.Node) }

var _ interface {
	Status(ctx context.Context) (*api.Status, error)
	Host(ctx context.Context, name string) (*api.HostStatus, error)
	Events(ctx context.Context, after uint64) ([]api.Event, error)
	Message(ctx context.Context, id string) (*api.Message, error)
} = (*View)(nil)
