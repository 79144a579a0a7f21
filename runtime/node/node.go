// Package node is an embeddable Fairlead node: call New, Start and Stop. It wires the other
// packages together, and backs the API. Several nodes can run in one process.
package node

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/lib/floatingip"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
	"github.com/fairlead-io/fairlead/runtime/internal/replicas"
	"github.com/fairlead-io/fairlead/runtime/internal/selfcheck"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing"
	"github.com/fairlead-io/fairlead/runtime/internal/traffic"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/arrivals"
	"github.com/fairlead-io/fairlead/runtime/node/cluster"
	"github.com/fairlead-io/fairlead/runtime/node/credentials"
	"github.com/fairlead-io/fairlead/runtime/node/delivery"
	"github.com/fairlead-io/fairlead/runtime/node/groups"
	"github.com/fairlead-io/fairlead/runtime/node/internal/addresses"
	"github.com/fairlead-io/fairlead/runtime/node/internal/advertise"
	"github.com/fairlead-io/fairlead/runtime/node/internal/alertlog"
	"github.com/fairlead-io/fairlead/runtime/node/internal/dependencies"
	"github.com/fairlead-io/fairlead/runtime/node/internal/distribution"
	"github.com/fairlead-io/fairlead/runtime/node/internal/duplicates"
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

// Config configures a Node.
type Config struct {
	// File is the validated node file.
	File *config.Node
	// Version is the Fairlead version that the node reports to the cluster.
	Version string
	Log     *slog.Logger
	// Certifier is the SHA-256 of the proof that this process's guardian presents once it has
	// confirmed that the node and its adapter processes are dead.
	//
	// Leave it empty in an embedded node, which has no guardian. Delivery guarantees are the same,
	// but failover after a crash is slower: other nodes wait for the lease to expire. Nothing
	// restarts a node that crashes or hangs, so run the program under a service manager, and exit
	// when [Node.Done] is closed.
	Certifier []byte
	// Lock is the data directory's lock, which every adapter process inherits. LockID identifies
	// it; see package datadir. If Lock is nil, Start takes the lock and Stop releases it, unless the
	// program already holds it from datadir.Open. Start fails if another node still holds it after
	// 30 seconds.
	Lock   *os.File
	LockID string
	// AwaitDeploy keeps stored deployments from running until this node has accepted a deployment.
	// It is for a single node.
	AwaitDeploy bool
	// NoApplicationNotifications ignores the notify sections of deployments. It is for development.
	NoApplicationNotifications bool
	// ApplicationDir is for development. The workbench then needs no sign-in, and reads and saves the
	// tests in that directory.
	ApplicationDir string
	// ReadApplication returns that application's files and overrides, so that the workbench can edit them.
	ReadApplication func() (parts []config.Part, set []string, err error)
	// Debug lets a debugger stop an adapter's processes. They no longer enforce the lease themselves,
	// so New refuses it unless the node is standalone.
	Debug processes.Debug
	// Steps, if not nil, is called at every step of every message. It is for tests.
	Steps func(exchange.Failpoint)
	// Peers, if not nil, receives the other nodes' cluster addresses after each change, the
	// leader's first. It must not block.
	Peers func(addresses []string)
	// Waiting, if not nil, is called periodically while Start waits for DNS or for other nodes.
	Waiting func()
}

// Node is one Fairlead node. Create it with New and call Start. It implements [api.Backend], so an
// embedding program can deploy, inspect and operate the cluster through it. Until Start has
// succeeded, those methods return an error.
type Node struct {
	cfg  Config
	name string
	lock directoryLock
	// disk identifies the storage of this node's ledger, and queueDisk that of its queues.
	disk, queueDisk string
	newDisk         bool // the node started without a ledger
	rehearsal       bool // see rehearsal.go
	log             *slog.Logger

	// Cluster membership and communication.
	transport   *transport.Transport
	credentials *credentials.Credentials
	ledger      *ledger.Ledger
	membership  *membership.Membership
	cluster     *cluster.Cluster
	duplicates  *duplicates.Finder
	peers       *peers.Peers
	settings    *settings.Settings
	vault       *vault.Vault
	identity    *secrets.Identity

	addressSource advertise.Source       // nil if the address is fixed
	consoleChain  func() nodecerts.Chain // nil unless listen.http has its own certificate

	// Ownership.
	deployed    *deployed.Cache
	succession  *succession.FailoverPlanner
	coordinator *ownership.Coordinator
	leaseHolder *ownership.LeaseHolder
	gate        *host.Gate
	mayStart    func() bool   // reports whether a process may start now; see host.Gate
	hold        chan struct{} // nil without Config.AwaitDeploy
	hurry       chan struct{} // see ownership.LeaseHolderConfig

	// Running hosts.
	adapters      *adapters.Binaries
	programs      *bincopy.Store
	distributor   *distribution.Distributor
	copies        *bincopy.Store // programs, or nil with node.take_rebuilt
	queues        *queues.Queues
	logins        logins.Store
	launcher      *processes.Launcher
	selfCheck     *selfcheck.Checker
	groups        *groups.Groups
	addresses     *addresses.Manager
	heldAddresses *floatingip.Journal
	ports         *exchange.Ports
	sender        *delivery.Sender
	spool         *exchange.Spool
	remoteSpool   *exchange.Spool
	kept          *kept.Store
	keptServers   *kept.Servers
	history       *tracking.Store
	replicas      *replicas.Set
	journal       *journal.Store
	traffic       *traffic.Store
	tracer        *tracing.Tracer // nil unless the node file configures tracing
	arrivals      *arrivals.Arrivals
	monitor       *datadir.Monitor

	dependencies *dependencies.Monitor

	// Startup. prepared is closed when the node is ready to register. Until then, awaitedAdapters
	// selects the adapters that it is loading, if any.
	prepared        chan struct{}
	awaitedAdapters atomic.Pointer[adapterinfo.Selector]

	// API and alerts.
	backend    backend
	alertLog   *alertlog.Watch
	thresholds alertlog.Thresholds

	ctx    context.Context // canceled when Stop begins
	cancel context.CancelFunc
	tasks  sync.WaitGroup // end with ctx
	tenure sync.WaitGroup // the lease holder, which stops first
	leave  context.CancelFunc

	// closers close the opened components, in reverse order.
	closers  []func(context.Context) error
	created  time.Time
	started  atomic.Bool
	stopping atomic.Bool
	once     sync.Once
	stopErr  error
	done     chan struct{}
	doneErr  error
	failed   sync.Once
}

// New validates the configuration and returns a Node. Nothing is opened until Start.
func New(cfg Config) (*Node, error) {
	if _, err := settings.ProfileOf(cfg.File.Cluster.Profile); err != nil {
		return nil, err
	}
	if cfg.Debug.Adapter != "" && !cfg.File.IsStandalone() {
		return nil, errors.New("an adapter can be debugged only on a standalone node; use `fairlead dev --debug`")
	}
	ctx, cancel := context.WithCancel(context.Background())
	log := mask.Logger(cfg.Log)
	n := &Node{
		cfg: cfg, name: cfg.File.Node.Name, log: log, created: time.Now(),
		thresholds: alertlog.DefaultThresholds, ports: exchange.NewPorts(), hurry: make(chan struct{}, 1),
		ctx: ctx, cancel: cancel, done: make(chan struct{}), prepared: make(chan struct{}),
	}
	if cfg.AwaitDeploy {
		n.hold = make(chan struct{})
	}
	return n, nil
}

// Start opens the node and returns once it is serving. Discovering and joining the cluster
// continues in the background. On error, everything is closed again.
//
// With cluster.secret and an empty data directory, Start first waits for cluster.founders, so start
// such nodes concurrently.
func (n *Node) Start(ctx context.Context) (err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, n.closeAll(context.WithoutCancel(ctx)))
		}
	}()
	for _, open := range []func(context.Context) error{
		n.lockDirectory, n.isolateRehearsal, n.completeFile,
		n.openStores, n.openTracing, n.openTransport, n.openLedger, n.openMonitor, n.openMembership, n.openOwnership, n.openBackend, n.openAPI,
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

// run starts the background tasks. The lease holder stops first, because it needs the other
// tasks to hand over its groups.
func (n *Node) run() {
	for _, task := range []func(context.Context){
		n.coordinator.Run, n.cluster.Run, n.duplicates.Run, n.settings.Run, n.credentials.Run, n.vault.Run, n.sweepKept, n.checkKept, n.replicateHistory, n.saveHistoryDays, n.repairJournal,
		n.traffic.Run, n.arrivals.Run, n.alertLog.Run, n.backend.View.Follow, n.followSessions, n.logEvents,
		n.raiseLedger, n.storeName, n.distributor.Run, n.serveEnrollments, n.watchAddress, n.oncePrepared(n.backend.Deployer.Review), n.oncePrepared(n.loadDeployedAdapters),
	} {
		n.tasks.Go(func() { task(n.ctx) })
	}
	for _, task := range n.hostTasks() {
		n.tasks.Go(func() { task(n.ctx) })
	}
	if n.cfg.File.Node.Role == "witness" {
		n.tasks.Go(func() { n.yieldLeadership(n.ctx) })
	}
	if n.cfg.File.Deploy != "" {
		n.tasks.Go(func() { n.backend.Deployer.FollowFile(n.ctx, n.cfg.File.Deploy) })
	}
	if n.cfg.File.Node.TakeRebuilt {
		n.tasks.Go(func() { n.adapters.FollowRebuilt(n.ctx, n.deployed.Pinned) })
	} else { // a node for development has nothing to copy, so it loads adapters only on demand
		n.tasks.Go(func() { n.oncePrepared(n.loadRemainingAdapters)(n.ctx) })
		n.tasks.Go(func() { n.adapters.RetryIncomplete(n.ctx) })
	}
	tenure, leave := context.WithCancel(context.Background())
	n.leave = leave
	n.tenure.Go(func() {
		if n.prepareToRegister(tenure) {
			n.leaseHolder.Run(tenure, leaveLimit)
		}
	})
}

// hostTasks returns the background tasks that support hosts. They can reach partners and run programs.
func (n *Node) hostTasks() []func(context.Context) {
	if n.rehearsal {
		return nil
	}
	tasks := []func(context.Context){n.groups.Run, n.launcher.KeepStandby, n.addresses.Run, n.backend.Runner.RunDrills}
	if n.cfg.File.Node.Role != "witness" {
		tasks = append(tasks, n.selfCheck.Run, n.dependencies.Run)
	}
	return tasks
}

// leaveLimit is how long a stopping node may take to drain its groups. Stop's context may expire
// earlier.
const leaveLimit = 45 * time.Second

// Answer is a liveness check for the watchdog: it returns once every vital component has
// responded, and blocks if the node is hung. Call it after Start.
func (n *Node) Answer() {
	n.ledger.View(func(*pb.State) {})
	n.leaseHolder.Lease()
	n.groups.Names()
	n.membership.Members()
}

// Done is closed when the node has stopped. Err then returns the reason.
func (n *Node) Done() <-chan struct{} { return n.done }

// Err returns the error that made the node fail, or nil if it is running or was stopped normally.
func (n *Node) Err() error {
	select {
	case <-n.done:
		return n.doneErr
	default:
		return nil
	}
}

// fail marks the node as failed.
func (n *Node) fail(err error) {
	n.failed.Do(func() {
		n.log.Error("fatal error; the node is stopping", "error", err)
		n.doneErr = err
		close(n.done)
	})
}

// Stop hands over the node's groups, leaves the cluster and closes everything, within ctx. It is
// safe to call more than once, and on a node that was not started.
func (n *Node) Stop(ctx context.Context) error {
	n.once.Do(func() { n.stopErr = n.stop(ctx) })
	return n.stopErr
}

func (n *Node) stop(ctx context.Context) error {
	n.stopping.Store(true)
	var err error
	if n.started.Load() {
		// No lease is renewed during an election, so hold it before the handover makes every node busy.
		n.passLeadership(ctx)
		n.groups.StopSharing(ctx) // before leaving, because its messages may need the ports of this node's groups
		n.leave()
		left := make(chan struct{})
		go func() { defer close(left); n.tenure.Wait() }() // bounded by leaveLimit
		select {
		case <-left:
		case <-ctx.Done():
			err = errors.New("the node's groups were not handed over in time; other nodes take over when the lease expires")
			n.groups.Kill()
		}
	}
	err = errors.Join(err, n.closeAll(ctx))
	n.failed.Do(func() { close(n.done) })
	return err
}

// closeAll closes everything that Start opened.
func (n *Node) closeAll(ctx context.Context) error {
	// Closing must finish even if ctx is already done.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeLimit)
	defer cancel()
	n.cancel()
	var errs []error
	// A leadership transfer is faster than an election.
	if n.ledger != nil && n.started.Load() {
		if err := n.ledger.TransferLeadership(ctx); err != nil {
			n.log.Debug("cannot transfer leadership", "error", err)
		}
	}
	for i := len(n.closers) - 1; i >= 0; i-- {
		errs = append(errs, n.closers[i](ctx))
	}
	n.closers = nil
	n.tasks.Wait()
	n.ports.Wait()
	if n.traffic != nil {
		n.traffic.Save()
	}
	// The tasks write to the directory until they end, so the lock outlasts the closers.
	errs = append(errs, n.lock.release())
	return errors.Join(errs...)
}

// closeLimit is the timeout for closing all components.
const closeLimit = 10 * time.Second
