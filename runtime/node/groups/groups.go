// Package groups runs the groups that a node owns: for each an exchange and the handlers of
// its hosts. After a deployment or another change, a group restarts only the endpoints that differ
// from its new plan; see group.apply.
package groups

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/arrivals"
	"github.com/fairlead-io/fairlead/runtime/node/internal/addresses"
	"github.com/fairlead-io/fairlead/runtime/node/internal/dependencies"
	"github.com/fairlead-io/fairlead/runtime/node/internal/reach"
	"github.com/fairlead-io/fairlead/runtime/node/internal/renewal"
	"github.com/fairlead-io/fairlead/runtime/node/internal/sealed"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/node/succession"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// Config configures a node's Groups.
type Config struct {
	// Node is this node's name. Witness is true if it only votes and runs no hosts.
	Node    string
	Witness bool
	// Lease returns the current lease duration.
	Lease      func() time.Duration
	Ledger     *ledger.Ledger
	Deployed   *deployed.Cache
	Peers      *peers.Peers
	Succession *succession.FailoverPlanner
	Adapters   *adapters.Binaries
	Launcher   *processes.Launcher
	Gate       *host.Gate
	Arrivals   *arrivals.Arrivals
	// Addresses holds the floating addresses. If it is nil, groups get none.
	Addresses *addresses.Manager
	// Dependencies delays the start of handlers and endpoints. Optional.
	Dependencies *dependencies.Monitor
	// Ports are the ports that run here, and BatchCaller reaches those of all nodes.
	Ports       *exchange.Ports
	BatchCaller exchange.BatchCaller
	// Spool buffers large content in flight. Kept stores content that the source cannot
	// redeliver, and KeptServers connects to the queue servers for such content that is
	// replicated. History records what happens to messages.
	Spool       *exchange.Spool
	Kept        *kept.Store
	KeptServers *kept.Servers
	// HasQueueServer, if not nil, reports whether this node is meant to run a queue server.
	HasQueueServer func() bool
	History        *tracking.Store
	// Identity, if not nil, encrypts the properties of a copy in the history if they have credentials.
	Identity *secrets.Identity
	// Sealer, if not nil, encrypts the credentials of stored items.
	Sealer *sealed.Sealer
	// HideCredentials, if not nil, returns message properties in the form that may be recorded.
	HideCredentials func(properties map[string]string) map[string]string
	// TellBurdened gossips whether the node is overloaded.
	TellBurdened func(burdened bool) error
	// Traffic counts messages. It may be nil.
	Traffic exchange.TrafficRecorder
	// Tracer records spans. It may be nil.
	Tracer *tracing.Tracer
	// NewID generates message IDs.
	NewID func() string
	// Steps, if not nil, is called at every step of every message. It is for tests.
	Steps func(exchange.Failpoint)
	Log   *slog.Logger
	// Hold keeps groups from starting until it is closed. Optional.
	Hold <-chan struct{}
}

// Groups are the running groups of a node. Safe for concurrent use.
type Groups struct {
	cfg       Config
	survivors stuckProcesses
	renewals  *renewal.Watcher
	standby   *reach.Standby
	mounts    *dependencies.Mounts
	flowCache flowCache
	changing  turns
	trails    overlap.Trails
	exits     exitLog
	// leaving is closed by StopSharing.
	leaving     chan struct{}
	leavingOnce sync.Once

	mu      sync.Mutex
	running map[*group]bool
	// failedMounts is the result of watchMounts, by group.
	failedMounts map[string]mountProblems
}

// New returns an empty Groups. Begin adds groups to it.
func New(cfg Config) *Groups {
	gs := &Groups{cfg: cfg, running: map[*group]bool{}, leaving: make(chan struct{}), mounts: dependencies.NewMounts(), changing: newTurns()}
	gs.renewals = renewal.New(renewal.Config{Resolve: cfg.Launcher.ResolveReferences, Deployed: gs.isDeployed, Listens: gs.isListener, Log: cfg.Log})
	gs.standby = &reach.Standby{Node: cfg.Node, Deployed: cfg.Deployed, Probe: gs.probe}
	return gs
}

// Run runs the background tasks shared by all groups until ctx is done: it kills stuck processes
// again, records long-waiting items and exits, watches certificate files and mounts, probes partners as a
// standby, and sheds groups when the node is overloaded.
func (gs *Groups) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	tasks.Go(func() { gs.survivors.Run(ctx, gs.cfg.Log) })
	tasks.Go(func() { gs.reportWaiting(ctx) })
	tasks.Go(func() { gs.reportExits(ctx) })
	tasks.Go(func() { gs.watchOverload(ctx) })
	tasks.Go(func() { gs.renewals.Run(ctx) })
	if !gs.cfg.Witness {
		tasks.Go(func() { gs.standby.Run(ctx) })
		tasks.Go(func() { gs.watchMounts(ctx) })
	}
	tasks.Wait()
}

// Begin runs a group under a tenure; see ownership.LeaseHolderConfig.
func (gs *Groups) Begin(t ownership.Tenure, lease *ownership.Lease) ownership.Work {
	log := gs.cfg.Log
	if t.Group != ownership.Local {
		log = log.With("group", t.Group, "epoch", t.Epoch)
	}
	ctx, cancel := context.WithCancel(context.Background())
	g := &group{
		Groups: gs, tenure: t, lease: lease, log: log,
		ctx: ctx, cancel: cancel, drain: make(chan context.Context, 1), done: make(chan struct{}),
		failed: make(chan string, 1), stopCommands: func() {},
		handlers: map[handlerID]*runningHandler{}, locations: map[string]*runningLocation{},
	}
	g.search = &reach.Search{Node: gs.cfg.Node, Probe: gs.probe}
	g.addresses = gs.cfg.Addresses.NewSet(ctx, t.Incarnation, lease, log)
	g.planning, g.cancelPlanning = context.WithCancel(ctx)
	g.chains, g.exchange = g.newChains(), g.newExchange()
	gs.mu.Lock()
	gs.running[g] = true
	gs.mu.Unlock()
	go g.run() // ends with Kill, at the latest when the lease expires
	return g
}

func (gs *Groups) ended(g *group) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	delete(gs.running, g)
}

// list returns the running groups.
func (gs *Groups) list() (list []*group) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	for g := range gs.running {
		list = append(list, g)
	}
	return list
}

// Names returns the names of the running groups.
func (gs *Groups) Names() (names []string) {
	for _, g := range gs.list() {
		names = append(names, g.tenure.Group)
	}
	return names
}

// Kill immediately kills the adapter processes of all groups.
func (gs *Groups) Kill() {
	for _, g := range gs.list() {
		if err := g.Kill(); err != nil {
			gs.cfg.Log.Error("some adapter processes did not exit", "error", err)
		}
	}
}

// DrainTimeout returns how long a group may take to hand over.
func (gs *Groups) DrainTimeout(group string) time.Duration {
	timeout := gs.planFor(group, nil).DrainTimeout
	for _, g := range gs.list() {
		if g.tenure.Group == group && g.followsPartner.Load() {
			return timeout + connectGrace
		}
	}
	return timeout
}
