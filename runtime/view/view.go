// Package view serves read-only requests about the cluster: status, messages and their history,
// events, and metrics. It combines the ledger with reports fetched from the other nodes.
package view

import (
	"context"
	"log/slog"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/stored"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Config configures a View.
type Config struct {
	// Node and Cluster are the names of this node and its cluster.
	Node, Cluster string
	Ledger        *ledger.Ledger
	Deployed      *deployed.Cache
	// Rehearsal is as in api.ClusterStatus.
	Rehearsal bool
	// UpgradeBlocker, if not nil, returns what keeps an upgrade from completing, or nil.
	UpgradeBlocker func() *alerts.UpgradeBlocker
	// History is this node's message history.
	History *tracking.Store
	// Identity, if not nil, decrypts the properties of its stored copies.
	Identity *secrets.Identity
	// Journal, if not nil, is this node's copy of the cluster's journal. It requires CatchUp, which returns
	// once this node has applied every entry that was committed before.
	Journal *journal.Store
	CatchUp func(context.Context) error
	// CommitRecords adds records to the journal, and returns once this node has them. ReadJournal requires it.
	CommitRecords func(context.Context, ...*journalpb.Record) error
	// Replicas, if not nil, returns this node's copies of other nodes' histories.
	Replicas func() []*tracking.Store
	// ReplicaStats, if not nil, describes those that are not empty, by the node that wrote them.
	ReplicaStats func() map[string]tracking.Stats
	// Latest, if not nil, returns when each location last picked up a message, and each port delivered one.
	Latest func() (received, sent map[string]time.Time)
	// Totals, if not nil, replaces the message counts that nodes report.
	Totals  Totals
	Members func() []membership.Member
	// Quorum reports whether the cluster has a quorum. alive reports whether a node responds.
	Quorum func(alive func(node string) bool) (ledger.Quorum, error)
	// Peer returns the connection to another node.
	Peer func(node string) (peerpb.PeerClient, error)
	// Dial returns the connection to another node for services other than Peer.
	Dial func(node string) (grpc.ClientConnInterface, error)
	// Report returns this node's own status.
	Report func() Report
	// Placement returns the cluster as placement sees it. It is called with the ledger's lock held.
	Placement func(*pb.State) placement.Cluster
	// MissingAdapters returns the pinned binaries that nodes lack. Optional.
	MissingAdapters func() []apitypes.MissingAdapter
	// SuspendedAt returns where a location's suspended item is stored, as declared by its
	// adapter, or "".
	SuspendedAt func(l config.ReceiveLocation, key string) string
	// Replaces reports whether a port is configured to overwrite files, as declared by its adapter.
	// If it is nil, adapters are taken to declare nothing.
	Replaces func(config.SendPort) bool
	// InFlight returns the name, size, properties and waits of an item that this node is delivering.
	InFlight func(location, key string) (api.Message, bool)
	// AtSource, if not nil, returns the items that a location on this node skips or has yet to pick up.
	AtSource func(location string) []exchange.AtSource
	// Stored, if not nil, lists the messages in this node's stores.
	Stored *stored.Lister
	// HideCredentials, if not nil, returns message properties in the form that may be shown.
	HideCredentials func(properties map[string]string) map[string]string
	// QueueUsers, if not nil, returns one request's lookup of the applications that use a queue.
	QueueUsers func() func(queue string) []string
	// QueueReaders, if not nil, returns one request's lookup of the locations that read a port's embedded queue.
	QueueReaders func() func(port string) []string
	// Findings returns the errors that this version's validation finds in a running deployment.
	Findings func(deployment uint64) []string
	// FindingOwners, if not nil, returns the application of each finding.
	FindingOwners func() map[string]string
	// Lifetime is canceled when the node stops.
	Lifetime context.Context //nolint:containedctx // the node's lifetime
	Log      *slog.Logger
}

// View shows the cluster from one node's replica. Safe for concurrent use.
type View struct {
	cfg   Config
	tally ownerChanges
	risks riskCounts
}

// New returns a View. Run Follow to count ownership changes for the metrics.
func New(cfg Config) *View { return &View{cfg: cfg} }

// Follow counts ownership changes until ctx is canceled.
func (v *View) Follow(ctx context.Context) { v.tally.follow(ctx, v.cfg.Ledger, v.cfg.Node) }

var _ interface {
	Status(ctx context.Context) (*api.Status, error)
	Host(ctx context.Context, name string) (*api.HostStatus, error)
	Events(ctx context.Context, after uint64) ([]api.Event, error)
	Message(ctx context.Context, id string) (*api.Message, error)
} = (*View)(nil)
