// Package node is one Fairlead node, embeddable: New, Start, Stop. It wires the
// other packages and decides nothing itself. Several nodes live in one process.
package node

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/mask"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/internal/selfcheck"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/arrivals"
	"github.com/fairlead-io/fairlead/runtime/node/cluster"
	"github.com/fairlead-io/fairlead/runtime/node/concerns"
	"github.com/fairlead-io/fairlead/runtime/node/credentials"
	"github.com/fairlead-io/fairlead/runtime/node/delivery"
	"github.com/fairlead-io/fairlead/runtime/node/groups"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/node/queues"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
	"github.com/fairlead-io/fairlead/runtime/node/succession"
	"github.com/fairlead-io/fairlead/runtime/node/vault"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

// Config is what a Node needs.
type Config struct {
	// File is the checked node file.
	File    *config.Node
	Version string
	Log     *slog.Logger
	// Certifier is the SHA-256 of the proof that this process's guardian will give
	// when it has seen everything here dead; empty: there is no guardian.
	Certifier []byte
	// Lock is the data directory's lock, which every adapter process inherits, and
	// LockID its name among all locks (see datadir); nil and empty: there is none.
	Lock   *os.File
	LockID string
	// Steps, if not nil, is called at every step of every message: for tests.
	Steps func(exchange.Step)
	// Peers, if not nil, receives the other nodes' cluster addresses after each change, the
	// leader's first. It must not block.
	Peers func(addresses []string)
}

// Node is one Fairlead node. Create it with New and call Start. It implements [api.Backend], so an
// embedding program can deploy, inspect and operate the cluster through it. Until Start has
// succeeded, those methods return an error.
type Node struct {
	cfg  Config
	name string
	// disk holds this node's part of the ledger, queueDisk its queues.
	disk, queueDisk string
	newDisk         bool // the node started without a ledger
	log             *slog.Logger

	// The cluster, and the way to it.
	transport   *transport.Transport
	credentials *credentials.Credentials
	ledger      *ledger.Ledger
	membership  *membership.Membership
	cluster     *cluster.Cluster
	peers       *peers.Peers
	settings    *settings.Settings
	vault       *vault.Vault
	identity    *secrets.Identity

	// Who owns what.
	deployed    *deployed.Cache
	succession  *succession.Succession
	coordinator *ownership.Coordinator
	tenant      *ownership.LeaseHolder
	gate        *host.Gate
	bears       func() bool   // whether anything may start now; see host.Gate
	hurry       chan struct{} // see ownership's TenantConfig

	// What runs here.
	adapters    *adapters.Binaries
	queues      *queues.Queues
	launcher    *processes.Launcher
	selfCheck   *selfcheck.Checker
	groups      *groups.Groups
	ports       *exchange.Ports
	sender      *delivery.Sender
	spool       *exchange.Spool
	remoteSpool *exchange.Spool
	kept        *kept.Store
	keptServers *kept.Servers
	history     *tracking.Store
	arrivals    *arrivals.Arrivals
	monitor     *datadir.Monitor

	// What people see and order.
	backend  backend
	concerns *concerns.Watch
	patience concerns.Patience

	ctx    context.Context // ends when Stop begins
	cancel context.CancelFunc
	tasks  sync.WaitGroup // end with ctx
	tenure sync.WaitGroup // the tenant, which goes first
	leave  context.CancelFunc

	// closers undo what was opened, last in, first out.
	closers []func(context.Context) error
	started atomic.Bool
	once    sync.Once
	stopErr error
	done    chan struct{}
	doneErr error
	failed  sync.Once
}

// New checks the settings. Nothing is opened before Start.
func New(cfg Config) (*Node, error) {
	if _, err := settings.ProfileOf(cfg.File.Cluster.Profile); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	log := mask.Logger(cfg.Log)
	n := &Node{
		cfg: cfg, name: cfg.File.Node.Name, log: log,
		patience: concerns.UsualPatience, ports: exchange.NewPorts(), hurry: make(chan struct{}, 1),
		ctx: ctx, cancel: cancel, done: make(chan struct{}),
	}
	return n, nil
}

// Start opens the node and returns when it serves; finding the others and becoming
// a member goes on behind. On an error everything is undone.
func (n *Node) Start(ctx context.Context) (err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, n.undo(context.WithoutCancel(ctx)))
		}
	}()
	for _, open := range []func(context.Context) error{
		n.openStores, n.openTransport, n.openLedger, n.openMonitor, n.openMembership, n.openOwnership, n.openBackend, n.openAPI,
	} {
		if err := open(ctx); err != nil {
			return err
		}
	}
	n.run()
	n.started.Store(true)
	return nil
}

func (n *Node) onStop(f func(context.Context) error) { n.closers = append(n.closers, f) }

// run starts the background tasks. The tenant ends first, because handing over groups needs the
// other tasks.
func (n *Node) run() {
	for _, task := range []func(context.Context){
		n.coordinator.Run, n.cluster.Run, n.settings.Run, n.credentials.Run, n.vault.Run, n.groups.Run, n.launcher.KeepStandby, n.sweepKept,
		n.arrivals.Run, n.concerns.Run, n.backend.View.Follow, n.backend.Deployer.Review, n.backend.Orders.RunDrills,
	} {
		n.tasks.Go(func() { task(n.ctx) })
	}
	if n.cfg.File.Node.Role != "witness" {
		n.tasks.Go(func() { n.selfCheck.Run(n.ctx) })
	}
	if n.cfg.File.Deploy != "" {
		n.tasks.Go(func() { n.backend.Deployer.FollowFile(n.ctx, n.cfg.File.Deploy) })
	}
	if n.cfg.File.Node.TakeRebuilt {
		n.tasks.Go(func() { n.adapters.FollowRebuilt(n.ctx, n.deployed.Pinned) })
		n.tasks.Go(func() { n.tellRebuilt(n.ctx) })
	}
	tenure, leave := context.WithCancel(context.Background())
	n.leave = leave
	n.tenure.Go(func() { n.tenant.Run(tenure, leaveLimit) })
}

// leaveLimit bounds how long a stopping node may drain its groups. The context of Stop may
// end earlier.
const leaveLimit = 45 * time.Second

// Answer returns when every vital part of the node has answered. On a node that hangs it does
// not return, which tells the watchdog. Call it after Start.
func (n *Node) Answer() {
	n.ledger.View(func(*pb.State) {})
	n.tenant.Lease()
	n.groups.Names()
	n.membership.Members()
}

// Done is closed when the node has ended; Err then says why.
func (n *Node) Done() <-chan struct{} { return n.done }

// Err is why the node ended by itself; nil if it was stopped.
func (n *Node) Err() error {
	select {
	case <-n.done:
		return n.doneErr
	default:
		return nil
	}
}

// fail ends the node from within.
func (n *Node) fail(err error) {
	n.failed.Do(func() {
		n.log.Error("the node cannot go on", "error", err)
		n.doneErr = err
		close(n.done)
	})
}

// Stop hands over what the node owns, leaves, and closes everything, within ctx.
// It may be called more than once, and on a node that was not started.
func (n *Node) Stop(ctx context.Context) error {
	n.once.Do(func() { n.stopErr = n.stop(ctx) })
	return n.stopErr
}

func (n *Node) stop(ctx context.Context) error {
	var err error
	if n.started.Load() {
		n.leave()
		left := make(chan struct{})
		go func() { defer close(left); n.tenure.Wait() }() // bounded by leaveLimit
		select {
		case <-left:
		case <-ctx.Done():
			err = errors.New("the node's groups were not handed over in time; their leases run out")
			n.groups.Kill()
		}
	}
	err = errors.Join(err, n.undo(ctx))
	n.failed.Do(func() { close(n.done) })
	return err
}

// undo closes what Start opened.
func (n *Node) undo(ctx context.Context) error {
	// Also where the context given has ended: closing has to come to an end.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeLimit)
	defer cancel()
	n.cancel()
	var errs []error
	// A transfer of the leadership is quicker than an election.
	if n.ledger != nil && n.started.Load() {
		if err := n.ledger.TransferLeadership(ctx); err != nil {
			n.log.Debug("leadership not transferred", "error", err)
		}
	}
	for i := len(n.closers) - 1; i >= 0; i-- {
		errs = append(errs, n.closers[i](ctx))
	}
	n.closers = nil
	n.tasks.Wait()
	n.ports.Wait()
	return errors.Join(errs...)
}

// closeLimit bounds the closing of everything.
const closeLimit = 10 * time.Second
