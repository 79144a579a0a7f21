package ledger

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Timing holds raft's timeouts, which come from the cluster's profile.
type Timing struct {
	// Heartbeat is how long a follower waits to hear from its leader before starting an
	// election. Election is how long a candidate waits for votes.
	Heartbeat, Election time.Duration
	// LeaderLease is how long a leader stays in office without responses from a majority. It
	// must not exceed Heartbeat.
	LeaderLease time.Duration
	// Commit is the maximum delay before followers learn which entries are committed.
	Commit time.Duration
}

// Config configures a Ledger.
type Config struct {
	// Node is this node's name.
	Node string
	// Disk distinguishes this node's disk from every other disk that the node has had (see
	// DiskID). With it, raft treats a node that has lost its disk as a new server, so the node
	// cannot contradict votes and acknowledgments that it has forgotten. If Disk is empty, the
	// node must never lose its disk.
	Disk string
	// DataDir holds raft's log and snapshots, in the subdirectory "raft".
	DataDir string
	// Stream carries the connections between raft servers. The ledger closes it.
	Stream raft.StreamLayer
	// Address returns another node's current address, or "" to use the address in raft's
	// configuration.
	Address func(node string) string
	Timing  Timing
	Log     *slog.Logger
	// OnApply is called in log order after this replica has applied a command. err is the state
	// machine's rejection, if any. OnApply must not block. Like OnEntry, it may be called before Open returns.
	OnApply func(index uint64, c *pb.Command, err error)
	// OnEntry is called in log order for each command of a cluster, before any reader can see its effects.
	// It must not block, call the ledger or modify the entry.
	OnEntry func(Entry)
	// BeforeSnapshot is called before a snapshot is written, after which a restart no longer applies the
	// earlier entries again. It may block briefly.
	BeforeSnapshot func()
	// OnStuck is called when a proposal on this leader has not completed within StuckAfter
	// because the disk is hung. Raft never replaces such a leader (hashicorp/raft#503), so the
	// process must exit.
	OnStuck func(silent time.Duration)
	// OnDamaged is called, possibly more than once, when raft accesses a corrupt log. The
	// calling goroutine then blocks until the process exits. If OnDamaged is nil, raft panics.
	OnDamaged func(err error)
	// StuckAfter is also the timeout for Apply and Barrier. The default is 10 s.
	StuckAfter time.Duration
	// Voters holds the delays that KeepVoters uses.
	Voters VoterTimes
	// Sources returns the source of each location in a parsed deployment. It is called only for
	// the upgrade to [VersionOfRecords]. If it is nil, there are no sources.
	Sources func(parsed []byte) (map[string]*pb.Source, error)

	// Logs, Votes, Snapshots and Transport replace DataDir and Stream for an in-memory ledger.
	// Set all four or none. Transport must support pre-votes.
	Logs      raft.LogStore
	Votes     raft.StableStore
	Snapshots raft.SnapshotStore
	Transport raft.Transport
}

const (
	defaultStuckAfter = 10 * time.Second
	retainedSnapshots = 2
	// logFile holds raft's log and votes, in the subdirectory "raft".
	logFile = "log.db"
	// raftRPCTimeout is the timeout for a round trip to a raft peer.
	raftRPCTimeout = time.Second
)

// Ledger is this node's replica of the ledger. Safe for concurrent use.
type Ledger struct {
	cfg             Config
	log             *slog.Logger
	raft            *raft.Raft
	fsm             *fsm
	logs            raft.LogStore
	contacts        *raftfix.Contacts
	transport       *raftfix.Transport
	identity        *identity
	closers         []func() error // run in reverse order after raft has stopped
	leader          chan bool
	pending         *pending
	large           chan struct{} // semaphore, held while a command is proposed in pieces
	stalls          raftfix.StallDetector
	replicatedIndex uint64 // last index that a majority had stored at the previous check
	applying        uint64 // fsm.batches at the previous check
	fitness         fitness
	paces           paces
	fatePause       fatePause
	nonVoter        nonVoterState
	done            chan struct{}
	watch           sync.WaitGroup
	once            sync.Once
	err             error
}

// Open opens or creates the ledger in its directory and connects to the other nodes. A node
// without state waits until it is bootstrapped or added.
func Open(cfg Config) (*Ledger, error) {
	if cfg.StuckAfter == 0 {
		cfg.StuckAfter = defaultStuckAfter
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	l := &Ledger{
		cfg: cfg, log: cfg.Log, fsm: newFSM(cfg.OnApply), leader: make(chan bool, 1),
		pending: newPending(), large: make(chan struct{}, 1), done: make(chan struct{}), identity: newIdentity(cfg),
	}
	l.fsm.onEntry = cfg.OnEntry
	l.fsm.beforeSnapshot = cfg.BeforeSnapshot
	if err := l.open(); err != nil {
		return nil, fmt.Errorf("open ledger: %w", errors.Join(err, l.undo()))
	}
	return l, nil
}

func (l *Ledger) open() error {
	logger := newHCLog(l.log)
	if l.cfg.Transport == nil {
		if err := l.openFiles(logger); err != nil {
			return err
		}
	}
	if err := l.identity.load(l.cfg.Votes); err != nil {
		return err
	}
	if l.cfg.Transport == nil {
		l.cfg.Transport = newNetworkTransport(l.cfg, l.cfg.Stream, l.identity, logger)
	}
	if n, ok := l.cfg.Transport.(*raftfix.Network); ok {
		l.fsm.announce = n.Announce
	}
	l.logs = l.cfg.Logs
	l.contacts = raftfix.NewContacts(contactGap(l.cfg.Timing), time.Now)
	transport, err := raftfix.Wrap(l.cfg.Transport, l.contacts, l.fitness.mustNotLead)
	if err != nil {
		return err
	}
	l.transport = transport
	l.closers = append(l.closers, l.transport.Close)

	notify := make(chan bool, 16)
	rc := raftConfig(l.cfg, notify)
	rc.Logger = logger
	disk := &l.fitness.disk
	disk.limit = writeLimit(l.cfg.Timing)
	err = l.startRaft(func() (err error) {
		if rc.NoSnapshotRestoreOnStart, err = l.replayCommitted(); err != nil {
			return err
		}
		l.raft, err = raft.NewRaft(rc, l.fsm, timedLogs{l.cfg.Logs, disk}, timedVotes{l.cfg.Votes, disk}, l.cfg.Snapshots, l.transport)
		return err
	})
	if err != nil {
		return err
	}
	l.transport.Attach(l.raft)
	l.persistClusterID()
	l.watch.Go(func() { l.watchLeadership(notify) })
	l.watch.Go(l.watchDisk)
	l.watch.Go(l.watchFollowers)
	return nil
}

func newNetworkTransport(cfg Config, stream raft.StreamLayer, identity *identity, logger hclog.Logger) *raftfix.Network {
	return raftfix.NewNetwork(raftfix.NetworkConfig{
		Stream:    stream,
		Self:      identity.self,
		ClusterID: identity.get,
		// A node that stopped with entries but no cluster ID could never be added again.
		OnCluster: func(id string) { identity.store(cfg.Votes, id) },
		OnRefused: identity.refuse,
		Heartbeat: cfg.Timing.Heartbeat,
		Timeout:   raftRPCTimeout,
		Logger:    logger,
		Address: func(id raft.ServerID) string {
			if cfg.Address == nil {
				return ""
			}
			node, _ := splitID(id)
			return cfg.Address(node)
		},
	})
}

func (l *Ledger) openFiles(logger hclog.Logger) error {
	dir := filepath.Join(l.cfg.DataDir, "raft")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	s, err := openStore(filepath.Join(dir, logFile))
	if err != nil {
		return err
	}
	s.onDamaged = l.cfg.OnDamaged
	l.closers = append(l.closers, s.close)
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dir, retainedSnapshots, logger)
	if err != nil {
		return err
	}
	l.cfg.Logs = s
	l.cfg.Votes = s
	l.cfg.Snapshots = snapshots
	return undoPartialBootstrap(s, snapshots)
}

func (l *Ledger) undo() error {
	var errs []error
	for i := len(l.closers) - 1; i >= 0; i-- {
		errs = append(errs, l.closers[i]())
	}
	l.closers = nil
	return errors.Join(errs...)
}

func raftConfig(cfg Config, notify chan<- bool) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = serverID(cfg.Node, cfg.Disk)
	c.HeartbeatTimeout = cfg.Timing.Heartbeat
	c.ElectionTimeout = cfg.Timing.Election
	c.LeaderLeaseTimeout = cfg.Timing.LeaderLease
	c.CommitTimeout = cfg.Timing.Commit
	c.MaxAppendEntries = 64
	c.BatchApplyCh = true
	c.SnapshotInterval = time.Minute
	c.SnapshotThreshold = 4096
	c.TrailingLogs = 4096
	// A removed node keeps running and reports its removal, instead of going silent.
	c.ShutdownOnRemove = false
	c.NoLegacyTelemetry = true
	c.NotifyCh = notify
	return c
}

// watchLeadership forwards only the latest of raft's leadership notifications, so that a slow
// reader neither blocks raft nor acts on stale information. At every heartbeat it also checks
// whether this node should still be the leader.
func (l *Ledger) watchLeadership(notify <-chan bool) {
	tick := time.NewTicker(checkInterval(l.cfg))
	defer tick.Stop()
	for {
		select {
		case <-l.done:
			return
		case <-tick.C:
			l.reviewReplica()
			l.reviewProgress()
			l.reviewFitness()
			l.reviewVote()
		case leading := <-notify:
			select {
			case <-l.leader:
			default:
			}
			l.leader <- leading
		}
	}
}

// LeaderCh returns a channel that receives true when this node becomes the leader and false when
// it steps down. Only the latest value is buffered. The channel supports a single reader.
func (l *Ledger) LeaderCh() <-chan bool { return l.leader }

// View calls read with the replica's state. read must return quickly, because it blocks
// commands, and must not modify or retain the state.
func (l *Ledger) View(read func(*pb.State)) { l.fsm.view(read) }

// Changes returns a channel that is signaled when the state changes. Signals may be coalesced.
// Call stop to unsubscribe.
func (l *Ledger) Changes() (changes <-chan struct{}, stop func()) { return l.fsm.changes() }

// WaitApplied waits until this replica has applied the command at index.
func (l *Ledger) WaitApplied(ctx context.Context, index uint64) error {
	changes, stop := l.Changes()
	defer stop()
	for {
		var at uint64
		l.View(func(s *pb.State) { at = s.GetIndex() })
		if at >= index {
			return nil
		}
		select {
		case <-changes:
		case <-ctx.Done():
			return fmt.Errorf("wait for ledger index %d (now %d): %w", index, at, ctx.Err())
		case <-l.done:
			return fmt.Errorf("wait for ledger index %d (now %d): %w", index, at, errClosed)
		}
	}
}

// Leader returns the name of the current leader, or "" if this node does not know of one.
func (l *Ledger) Leader() string {
	_, id := l.raft.LeaderWithID()
	node, _ := splitID(id)
	return node
}

// Leading reports whether this node believes that it is the leader. Only a committed command
// proves it.
func (l *Ledger) Leading() bool { return l.raft.State() == raft.Leader }

// LeaderChanges returns a channel that is signaled when this node learns of a new leader. Call
// stop to unsubscribe.
func (l *Ledger) LeaderChanges() (changes <-chan struct{}, stop func()) {
	seen := make(chan raft.Observation, 1)
	o := raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		leader, ok := o.Data.(raft.LeaderObservation)
		return ok && leader.LeaderID != ""
	})
	signal := make(chan struct{}, 1)
	ended := make(chan struct{})
	l.raft.RegisterObserver(o)
	l.watch.Go(func() {
		for {
			select {
			case <-seen:
				select {
				case signal <- struct{}{}:
				default:
				}
			case <-ended:
				return
			case <-l.done:
				return
			}
		}
	})
	var once sync.Once
	return signal, func() {
		once.Do(func() {
			l.raft.DeregisterObserver(o)
			close(ended)
		})
	}
}

// closeGrace is how long Close waits for in-flight proposals.
const closeGrace = time.Second

// Close stops this node's replica. If the disk hangs, Close returns ctx's error and the files
// stay open until the process exits. Later calls return the first result.
func (l *Ledger) Close(ctx context.Context) error {
	l.once.Do(func() { l.err = l.close(ctx) })
	return l.err
}

func (l *Ledger) close(ctx context.Context) (err error) {
	drained := l.pending.close()
	timer := time.NewTimer(closeGrace)
	defer timer.Stop()
	select {
	case <-drained:
	case <-timer.C:
	case <-ctx.Done():
	}
	ended := make(chan error, 1)
	go func() { // outlives Close only if the disk hangs
		shutdown := l.raft.Shutdown()
		// Raft's shutdown waits for requests to peers; closing the transport aborts them.
		err := l.transport.Close()
		err = errors.Join(err, shutdown.Error())
		ended <- errors.Join(err, l.undo())
	}()
	select {
	case err = <-ended:
	case <-ctx.Done():
		err = fmt.Errorf("close ledger: raft did not shut down: %w", ctx.Err())
	}
	close(l.done)
	l.watch.Wait()
	return err
}
