package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Snapshot returns the state of this replica, encoded for Restore.
func (l *Ledger) Snapshot(ctx context.Context) ([]byte, error) {
	future := l.raft.Snapshot()
	taken := make(chan error, 1)
	go func() { taken <- future.Error() }() // raft always responds, even during shutdown
	select {
	case err := <-taken:
		if errors.Is(err, raft.ErrNothingNewToSnapshot) { // the node has had no quorum since it started
			return l.encodeState()
		}
		if err != nil {
			return nil, fmt.Errorf("snapshot the ledger: %w", err)
		}
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	_, r, err := future.Open()
	if err != nil {
		return nil, fmt.Errorf("open ledger snapshot: %w", err)
	}
	defer r.Close()
	return io.ReadAll(r)
}

func (l *Ledger) encodeState() (_ []byte, err error) {
	var encoded bytes.Buffer
	l.View(func(s *pb.State) { err = copyOf(s).writeTo(&encoded) })
	return encoded.Bytes(), err
}

// Restored holds the parameters of Restore.
type Restored struct {
	Node, DataDir string
	// Address is the node's cluster address.
	Address string
	// Snapshot is the result of Ledger.Snapshot, and At is when it was taken.
	Snapshot []byte
	At       time.Time
	// Shares holds the cluster's secrets key, encrypted for the node.
	Shares map[string]*pb.Share
	// Settings, if not nil, replace the cluster-wide values of the backup.
	Settings map[string]string
	// RevokedTokens are the names of tokens to leave out.
	RevokedTokens []string
	// NewOrigin gives the cluster an ID that does not succeed the one in the backup.
	NewOrigin bool
	// HasContent, if not nil, reports whether the content of a fate has been restored to this node.
	HasContent func(record, key string) bool
	// PrepareQueues, if not nil, is called once the disk is known to be empty, and before the
	// ledger is written. It may return nil if the cluster has no queues.
	PrepareQueues func() (*pb.QueueImport, error)
}

// ErrNotEmpty is returned by Restore if the data directory already contains a ledger.
var ErrNotEmpty = errors.New("the node's data directory already contains a ledger; restore the backup into an empty one")

// Restore turns a stopped node with an empty disk into a single-node cluster with the ledger
// from a backup. All locations are put on hold (see held.go). As with Recover, the new cluster's
// ID succeeds the old one.
func Restore(r Restored) (state OfflineState, err error) {
	m, err := readSnapshot(bytes.NewReader(r.Snapshot))
	switch {
	case err != nil:
		return state, err
	case m.s.Version > MachineVersion:
		return state, fmt.Errorf("backup: %w", ErrTooOld)
	case m.s.Version < VersionOfRecords:
		return state, errors.New("the backup is too old to restore: its ledger does not record the sources of receive locations")
	}
	if _, err := DiskID(r.DataDir); err != nil {
		return state, err
	}
	d, err := openDisk(r.Node, r.DataDir)
	if err != nil {
		return state, err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	if has, err := raft.HasExistingState(d.store, d.store, d.snapshots); err != nil || has {
		return state, errors.Join(err, ErrNotEmpty)
	}
	m.restore(r)
	m.moveContent(r.Node, r.HasContent)
	if r.PrepareQueues != nil {
		if m.s.QueueImport, err = r.PrepareQueues(); err != nil {
			return state, fmt.Errorf("restore the stored messages: %w", err)
		}
	}
	if err := d.writeFirstSnapshot(m, r.Address); err != nil {
		return state, fmt.Errorf("restore: %w", err)
	}
	return d.inspect()
}

// restore turns the backup's state into the state of a new cluster.
func (m *Machine) restore(r Restored) {
	if r.NewOrigin {
		m.s.ClusterId = ""
	}
	m.s.ClusterId = successorID(m.s.ClusterId)
	m.index = m.s.Index
	// Wall time; items older than the restore are in doubt.
	m.at = time.Now().UnixMilli() //nolint:forbidigo // one node restores, and the others get its snapshot
	for name, t := range m.s.Tokens {
		if t.GetRole() == RoleNode || slices.Contains(r.RevokedTokens, name) { // a join token may have been used since
			delete(m.s.Tokens, name)
		}
	}
	if m.s.Vault != nil {
		m.s.Vault.Shares = r.Shares
	}
	if old := m.s.GetSettings(); r.Settings != nil && !maps.Equal(r.Settings, old.GetValues()) {
		m.s.Settings = &pb.Settings{Profile: old.GetProfile(), Values: r.Settings, Revision: old.GetRevision() + 1}
	}
	m.holdAll(r.At.UnixMilli())
	m.doubtUnfinished()
	m.holdCounters("the cluster was restored from the backup of " + r.At.UTC().Format(time.RFC3339))
	m.event(&pb.Event{Kind: "cluster-restored", Node: r.Node, Text: "from the backup of " + r.At.UTC().Format(time.RFC3339) + ", as cluster " + m.s.ClusterId})
}

// writeFirstSnapshot initializes an empty disk with a snapshot in which this node is the only
// server.
func (d *offline) writeFirstSnapshot(m *Machine, address string) error {
	servers := raft.Configuration{Servers: []raft.Server{{ID: serverID(d.node, d.disk), Address: raft.ServerAddress(address), Suffrage: raft.Voter}}}
	const term = 1
	sink, err := d.snapshots.Create(raft.SnapshotVersionMax, max(m.s.Index, 1), term, servers, 1, d.transport)
	if err != nil {
		return err
	}
	if err := copyOf(m.s).writeTo(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	return errors.Join(d.store.SetUint64(termKey, term), d.store.Set(clusterKey, []byte(m.s.ClusterId)))
}

// StateIn decodes a snapshot.
func StateIn(snapshot []byte) (*pb.State, error) {
	m, err := readSnapshot(bytes.NewReader(snapshot))
	if err != nil {
		return nil, err
	}
	return m.s, nil
}
