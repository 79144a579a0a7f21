package ledger

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// clusterKey is the key of the cluster ID in raft's stable store. The state also contains the
// ID, but after a restart it may be unavailable until there is a leader.
var clusterKey = []byte("ClusterID")

// successorKey is the key of the ID of the recovered cluster that replaced this disk's cluster.
var successorKey = []byte("Successor")

// diskKey is the key of the disk ID in the log file.
var diskKey = []byte("Disk")

// diskFile holds the disk ID. It is in the ledger's directory, so that the ID is lost together
// with the ledger.
const diskFile = "disk"

// DiskID returns the ID of the disk that holds the ledger in the data directory (see
// Config.Disk), generating one for a new disk. The ID is stored both in its own file and in the
// log, because the log holds raft's votes. A log with no entries, votes or ID has lost its
// votes, so it gets a new ID even if the file still exists. A directory that predates disk IDs
// has none and keeps working without one. The node's gossip metadata and Config.Disk must use
// the same ID.
func DiskID(dataDir string) (string, error) {
	dir := filepath.Join(dataDir, "raft")
	path := filepath.Join(dir, diskFile)
	log := filepath.Join(dir, logFile)
	id, readErr := readDiskID(path)
	inLog, blank, err := logDisk(log)
	inBoth := inLog != "" && id != ""
	switch {
	case err != nil:
		return "", err
	case readErr != nil && inLog == "":
		return "", readErr
	case inBoth && inLog != id:
		return "", damaged(log, fmt.Errorf("the log belongs to disk %s, but %s contains disk ID %s", inLog, path, id))
	case inBoth:
		return id, nil
	case inLog != "":
		id = inLog
	case blank:
		made := make([]byte, 6)
		_, _ = rand.Read(made) // never fails
		id = hex.EncodeToString(made)
	case id == "":
		return "", nil
	}
	// Write the file first: once the log has an ID, that ID is final.
	if err := errors.Join(writeDiskID(dir, id), setLogDiskID(log, id)); err != nil {
		return "", fmt.Errorf("store the ledger's disk ID: %w", err)
	}
	return id, nil
}

// readDiskID returns the ID in the file, or "" if the file does not exist.
func readDiskID(path string) (string, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("read the ledger's disk ID: %w", err)
	}
	id := strings.TrimSpace(string(data))
	if _, err := hex.DecodeString(id); err != nil || id == "" {
		return "", damaged(path, errors.New("the file contains no valid disk ID"))
	}
	return id, nil
}

// logDisk returns the disk ID stored in the log, if any, and whether the log is blank, meaning
// that it has neither entries nor settings.
func logDisk(path string) (id string, blank bool, err error) {
	blank = true
	err = readLog(path, func(tx *bbolt.Tx) error {
		for _, name := range [][]byte{logsBucket, confBucket} {
			if b := tx.Bucket(name); b != nil {
				k, _ := b.Cursor().First()
				blank = blank && k == nil
			}
		}
		if conf := tx.Bucket(confBucket); conf != nil {
			id = string(conf.Get(diskKey))
		}
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		return "", true, nil
	}
	return id, blank, err
}

func setLogDiskID(path, id string) error {
	s, err := openStore(path)
	if err != nil {
		return err
	}
	return errors.Join(s.Set(diskKey, []byte(id)), s.close())
}

// writeDiskID stores the ID durably. That must happen before raft votes under the ID.
func writeDiskID(dir, id string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.Replace(filepath.Join(dir, diskFile), []byte(id+"\n"))
}

// identity is this node's server ID and, once known, its cluster's ID.
type identity struct {
	self raft.ServerID
	log  *slog.Logger

	mu      sync.Mutex
	cluster string
	refused map[string]bool // rejections that were already logged
}

func newIdentity(cfg Config) *identity {
	return &identity{self: serverID(cfg.Node, cfg.Disk), log: cfg.Log, refused: map[string]bool{}}
}

// load reads the stored cluster ID. It fails if a recovered cluster has replaced this disk's
// cluster.
func (i *identity) load(store raft.StableStore) error {
	id, err := stored(store, clusterKey)
	if err != nil {
		return fmt.Errorf("read the cluster ID: %w", err)
	}
	successor, err := stored(store, successorKey)
	if err != nil {
		return fmt.Errorf("read the successor cluster's ID: %w", err)
	}
	if successor != "" {
		return clusterReplacedError(id, successor)
	}
	i.set(id)
	return nil
}

func stored(store raft.StableStore, key []byte) (string, error) {
	v, err := store.Get(key)
	if err != nil && err.Error() != errKeyNotFound.Error() {
		return "", err
	}
	return string(v), nil
}

// ErrClusterReplaced means that a release up to 0.6.0 has marked this disk as replaced.
var ErrClusterReplaced = errors.New("this node's ledger was marked as replaced when the node met a restored or recovered copy of its cluster")

func clusterReplacedError(id, successor string) error {
	return fmt.Errorf("%w (the copy is %s; this disk belongs to %s). If the copy was a test or a mistake, stop it, and continue from this ledger with `fairlead cluster recover`. "+
		"Only if the copy is now in production, join it: stop this node, run `mv raft raft.lost` in its data directory, and start it again", ErrClusterReplaced, successor, id)
}

// successorID returns a new ID for a recovered cluster.
//
// A cluster's ID is the UUID generated when it was created. A recovery appends a generation
// number and a random tag, which distinguishes two recoveries of the same cluster:
// UUID.1-0a1b2c3d.
func successorID(id string) string {
	base, generation := lineage(id)
	if base == "" {
		base = uuid.NewString()
	}
	tag := make([]byte, 4)
	_, _ = rand.Read(tag) // never fails
	return fmt.Sprintf("%s.%d-%s", base, generation+1, hex.EncodeToString(tag))
}

func lineage(id string) (base string, generation int) {
	base, rest, _ := strings.Cut(id, ".")
	number, _, _ := strings.Cut(rest, "-")
	generation, err := strconv.Atoi(number)
	if err != nil {
		return base, 0
	}
	return base, generation
}

// WasRecovered reports whether a cluster came from a recovery or a restore, either of which can lose
// committed entries.
func WasRecovered(cluster string) bool {
	_, generation := lineage(cluster)
	return generation > 0
}

// SameOrigin reports whether two clusters descend from the same one, through any number of recoveries
// and restores.
func SameOrigin(cluster, other string) bool {
	base, _ := lineage(cluster)
	otherBase, _ := lineage(other)
	return base != "" && base == otherBase
}

// Succeeds reports whether cluster was recovered or restored from other, directly or indirectly.
func Succeeds(cluster, other string) bool {
	_, generation := lineage(cluster)
	_, before := lineage(other)
	return SameOrigin(cluster, other) && generation > before
}

func (i *identity) set(cluster string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.cluster = cluster
}

func (i *identity) get() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.cluster
}

// refuse logs why this node rejects a peer's raft connection, once per peer and reason.
func (i *identity) refuse(peer raft.ServerID, why string) {
	key := string(peer) + " " + why
	i.mu.Lock()
	logged := i.refused[key]
	i.refused[key] = true
	i.mu.Unlock()
	if !logged {
		from, _ := splitID(peer)
		i.log.Error("rejecting raft connections from a node", "node", from, "reason", why)
	}
}

func (l *Ledger) self() raft.ServerID { return l.identity.self }

// ClusterID returns the ID of this node's cluster, or "" while it is unknown. The cluster's
// first leader creates the ID, and Recover replaces it.
func (l *Ledger) ClusterID() string { return l.identity.get() }

// Founded waits until this replica knows the cluster ID, and returns the part of the ID that
// survives recoveries.
func (l *Ledger) Founded(ctx context.Context) (string, error) {
	changes, stop := l.Changes()
	defer stop()
	for {
		var id string
		l.View(func(s *pb.State) { id = s.GetClusterId() })
		if base, _ := lineage(id); base != "" {
			return base, nil
		}
		select {
		case <-changes:
		case <-ctx.Done():
			return "", fmt.Errorf("the cluster has no ID yet: %w", ctx.Err())
		case <-l.done:
			return "", errClosed
		}
	}
}

// persistClusterID writes the cluster ID to the stable store once the state contains it.
func (l *Ledger) persistClusterID() {
	var id string
	l.View(func(s *pb.State) { id = s.GetClusterId() })
	if id == "" || id == l.identity.get() {
		return
	}
	l.identity.store(l.cfg.Votes, id)
}

// store sets the cluster ID once it is durable.
func (i *identity) store(votes raft.StableStore, id string) {
	if err := votes.Set(clusterKey, []byte(id)); err != nil {
		i.log.Warn("cannot store the cluster ID; retrying", "error", err)
		return
	}
	i.set(id)
}
