package ledger

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// OfflineState describes the ledger on a stopped node's disk.
type OfflineState struct {
	// ClusterID is the ID of the disk's cluster; empty if unknown.
	ClusterID string
	// Servers is raft's configuration on this disk.
	Servers []Server
	// Index is the index of the last entry on the disk, and At is the time of the latest event.
	Index uint64
	At    time.Time
	// Deployment is the newest deployment's version.
	Deployment uint64
	// Version is the state machine's version.
	Version uint32
	// PartialQueues is true if an import of the embedded queues has begun and not finished.
	PartialQueues bool
}

// ErrNoLedger means that the data directory has never been part of a cluster.
var ErrNoLedger = errors.New("this node's data directory contains no ledger")

// offline provides access to a stopped node's ledger files.
type offline struct {
	node, disk string
	dir        string
	store      *store
	snapshots  *raft.FileSnapshotStore
	transport  *raft.InmemTransport
}

func openDisk(node, dataDir string) (*offline, error) {
	dir := filepath.Join(dataDir, "raft")
	if _, err := os.Stat(filepath.Join(dir, logFile)); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s does not exist", ErrNoLedger, filepath.Join(dir, logFile))
	}
	id, err := DiskID(dataDir)
	if err != nil {
		return nil, err
	}
	s, err := openStore(filepath.Join(dir, logFile))
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dir, retainedSnapshots, newHCLog(slog.New(slog.DiscardHandler)))
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	_, transport := raft.NewInmemTransport("") // has no peers
	return &offline{node: node, disk: id, dir: dir, store: s, snapshots: snapshots, transport: transport}, nil
}

func (d *offline) config() *raft.Config {
	c := raftConfig(Config{Node: d.node, Disk: d.disk, Timing: Timing{
		Heartbeat: time.Second, Election: time.Second, LeaderLease: time.Second, Commit: time.Second,
	}}, nil)
	c.Logger = newHCLog(slog.New(slog.DiscardHandler))
	return c
}

func (d *offline) close() error { return errors.Join(d.transport.Close(), d.store.close()) }

// Inspect describes the ledger on a stopped node's disk without changing it. It fails if the
// node is running.
func Inspect(node, dataDir string) (r OfflineState, err error) {
	d, err := openDisk(node, dataDir)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	return d.inspect()
}

func (d *offline) inspect() (r OfflineState, err error) {
	c, err := raft.GetConfiguration(d.config(), newFSM(nil), d.store, d.store, d.snapshots, d.transport)
	if err != nil {
		return r, fmt.Errorf("read the ledger's servers: %w", err)
	}
	if len(c.Servers) == 0 {
		return r, ErrNoLedger
	}
	for _, s := range c.Servers {
		node, id := splitID(s.ID)
		r.Servers = append(r.Servers, Server{Node: node, Address: string(s.Address), Voter: s.Suffrage == raft.Voter, Disk: id})
	}
	m, err := d.replay(nil)
	if err != nil {
		return r, err
	}
	state := m.State()
	r.ClusterID = state.GetClusterId()
	r.Index = state.GetIndex()
	if es := state.GetEvents(); len(es) > 0 {
		r.At = time.UnixMilli(es[len(es)-1].GetAtMs()).UTC()
	}
	r.Deployment = m.version()
	r.Version = state.GetVersion()
	r.PartialQueues = IsImportingQueues(state) && len(state.GetQueueImport().GetAwaited()) == 0
	return r, nil
}

// Replay calls onEntry for each entry after a stopped node's snapshot, without changing its ledger.
// These are the entries that Recover adopts.
func Replay(node, dataDir string, onEntry func(Entry)) error {
	d, err := openDisk(node, dataDir)
	if err != nil {
		return err
	}
	_, err = d.replay(onEntry)
	return errors.Join(err, d.close())
}

// replay returns the state after applying all entries on the disk, committed or not. During a
// recovery, no other node can confirm which of the last entries were committed.
func (d *offline) replay(onEntry func(Entry)) (*Machine, error) {
	f := newFSM(nil)
	f.onEntry = onEntry
	last, err := d.store.LastIndex()
	if err != nil {
		return nil, fmt.Errorf("read ledger log: %w", err)
	}
	_, err = f.replay(d.snapshots, d.store, last)
	return f.machine, err
}

// Recover turns a stopped node into a new cluster that contains all entries on its disk. Use it
// when a majority of the voters is permanently lost, and call Inspect first. Entries that only
// the other nodes had committed are lost. The new cluster's ID succeeds the old one: if a disk
// of the old cluster reappears, it is rejected.
//
// As after any leader change, the new leader waits for earlier leases to expire. Unless queues is
// nil, Recover also starts an import of the embedded queues.
func Recover(node, dataDir, address string, queues *pb.QueueImport) (r OfflineState, err error) {
	d, err := openDisk(node, dataDir)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	if r, err = d.inspect(); err != nil {
		return r, err
	}
	f := &recovering{fsm: newFSM(nil), cluster: successorID(r.ClusterID), node: node, queues: queues}
	err = raft.RecoverCluster(d.config(), f, d.store, d.store, d.snapshots, d.transport, raft.Configuration{Servers: []raft.Server{
		{ID: serverID(node, d.disk), Address: raft.ServerAddress(address), Suffrage: raft.Voter},
	}})
	if err != nil {
		return r, fmt.Errorf("recover: %w", err)
	}
	if err := d.store.Set(clusterKey, []byte(f.cluster)); err != nil {
		return r, fmt.Errorf("recover: store the new cluster ID: %w", err)
	}
	if err := d.store.Set(successorKey, []byte{}); err != nil {
		return r, fmt.Errorf("recover: clear the successor cluster's ID: %w", err)
	}
	r.ClusterID = f.cluster
	return r, nil
}

// recovering is the state machine used during a recovery. It snapshots the whole state under the
// new cluster ID.
type recovering struct {
	*fsm
	cluster, node string
	queues        *pb.QueueImport
}

// Snapshot implements raft.FSM.
func (f *recovering) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.Lock()
	m := f.machine
	m.s.ClusterId = f.cluster
	m.index = m.s.Index
	m.at = time.Now().UnixMilli() //nolint:forbidigo // for display only; one node recovers, and the others get its snapshot
	m.doubtUnfinished()
	m.holdCounters("the cluster was recovered from one node")
	if f.queues != nil {
		m.s.QueueImport = f.queues
	}
	m.event(&pb.Event{Kind: "cluster-recovered", Node: f.node, Text: "quorum was permanently lost; " + f.node + " continues alone as cluster " + f.cluster})
	f.mu.Unlock()
	return f.fsm.Snapshot()
}

// Others returns the servers except the given node, voters first.
func (r OfflineState) Others(node string) []Server {
	others := slices.DeleteFunc(slices.Clone(r.Servers), func(s Server) bool { return s.Node == node })
	slices.SortStableFunc(others, func(a, b Server) int { return falseFirst(!a.Voter, !b.Voter) })
	return others
}
