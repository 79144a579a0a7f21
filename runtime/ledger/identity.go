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

	"github.com/fairlead-io/fairlead/internal/durable"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// clusterKey stores the cluster's ID next to the votes. The state has the ID too, but after
// a restart only once a leader is found.
var clusterKey = []byte("ClusterID")

// successorKey stores the ID of the recovered cluster that has replaced this disk's cluster.
var successorKey = []byte("Successor")

// diskKey stores the disk's name in the log.
var diskKey = []byte("Disk")

// diskFile stores the disk's name in the ledger's own directory, so that both are lost
// together.
const diskFile = "disk"

// DiskID returns the name of the disk that holds the ledger in the data directory (see
// Config.Disk), and names a new disk. The name is stored in a file and in the log, because
// raft's votes are in the log: a log without entries, votes and name has forgotten its
// votes, so it gets a new name even if the file still exists. A directory from before disk
// names has none and keeps working without. The node's gossip metadata and Config.Disk must
// have the same name.
func DiskID(dataDir string) (string, error) {
	dir := filepath.Join(dataDir, "raft")
	path, log := filepath.Join(dir, diskFile), filepath.Join(dir, logFile)
	id, readErr := readDiskID(path)
	inLog, blank, err := logDisk(log)
	switch {
	case err != nil:
		return "", err
	case readErr != nil && inLog == "":
		return "", readErr
	case inLog != "" && id != "" && inLog != id:
		return "", damaged(log, fmt.Errorf("it belongs to disk %s, %s names %s", inLog, path, id))
	case inLog != "" && id != "":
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
	// Write the file first: a named log keeps its name.
	if err := errors.Join(writeDiskID(dir, id), setLogDiskID(log, id)); err != nil {
		return "", fmt.Errorf("name the ledger's disk: %w", err)
	}
	return id, nil
}

// readDiskID returns the name in the file, or "" without a file.
func readDiskID(path string) (string, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("name of the ledger's disk: %w", err)
	}
	id := strings.TrimSpace(string(data))
	if _, err := hex.DecodeString(id); err != nil || id == "" {
		return "", damaged(path, errors.New("it holds no name"))
	}
	return id, nil
}

// logDisk returns the disk's name in the log, if any, and whether the log is blank: it has
// neither entries nor settings.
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

// writeDiskID stores the name durably before raft votes under it.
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
	refused map[string]bool // refusals that were logged already
}

func newIdentity(cfg Config) *identity {
	return &identity{self: serverID(cfg.Node, cfg.Disk), log: cfg.Log, refused: map[string]bool{}}
}

// load reads the stored cluster ID. It fails if another cluster has replaced this disk's
// one.
func (i *identity) load(store raft.StableStore) error {
	id, err := stored(store, clusterKey)
	if err != nil {
		return fmt.Errorf("cluster's ID: %w", err)
	}
	successor, err := stored(store, successorKey)
	if err != nil {
		return fmt.Errorf("cluster's successor: %w", err)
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

// ErrClusterReplaced: this disk's cluster was given up and recovered from another disk. Entries that
// only this disk has are lost. The node can join the recovered cluster with an empty folder for the
// ledger.
var ErrClusterReplaced = errors.New("this node's cluster was given up with `fairlead cluster recover`, and goes on elsewhere")

func clusterReplacedError(id, successor string) error {
	return fmt.Errorf("%w (%s, this disk belongs to %s): stop this node, give it an empty folder for the ledger (in its data directory, mv raft raft.lost), and start it: it joins that one", ErrClusterReplaced, successor, id)
}

// A cluster's ID is the UUID of its founding. A recovery appends its number and a random
// tag, which distinguishes two recoveries of the same cluster: UUID.1-0a1b2c3d.
//
// successorID returns a new ID for the recovered cluster.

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

// Succeeds reports whether cluster was recovered from other, or from a recovery of it. The
// other cluster must not continue then.
func Succeeds(cluster, other string) bool {
	base, generation := lineage(cluster)
	former, before := lineage(other)
	return base != "" && base == former && generation > before
}

// GiveUp notes that the successor has replaced this node's cluster, so that this disk is not
// opened again. It returns the ErrGivenUp to end the node with, or nil if successor is no
// successor.
func (l *Ledger) GiveUp(successor string) error {
	mine := l.ClusterID()
	if !Succeeds(successor, mine) {
		return nil
	}
	if err := l.cfg.Votes.Set(successorKey, []byte(successor)); err != nil {
		return errors.Join(clusterReplacedError(mine, successor), fmt.Errorf("note it: %w", err))
	}
	return clusterReplacedError(mine, successor)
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

// refuse logs, once for each peer and reason, why this node rejects the peer's raft
// connection.
func (i *identity) refuse(h handshake, why string) {
	key := h.from + " " + why
	i.mu.Lock()
	logged := i.refused[key]
	i.refused[key] = true
	i.mu.Unlock()
	if !logged {
		from, _ := splitID(raft.ServerID(h.from))
		i.log.Error("ledger: a node's messages are refused", "node", from, "reason", why)
	}
}

func (l *Ledger) self() raft.ServerID { return l.identity.self }

// ClusterID returns the ID of this node's cluster, or "" while it is unknown. The cluster's
// first leader creates the ID, and Recover replaces it.
func (l *Ledger) ClusterID() string { return l.identity.get() }

// Founded waits until this replica knows the cluster's ID, and returns the part of the ID
// that stays the same across recoveries.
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

// persistClusterID stores the cluster's ID as soon as the state has it.
func (l *Ledger) persistClusterID() {
	var id string
	l.View(func(s *pb.State) { id = s.GetClusterId() })
	if id == "" || id == l.identity.get() {
		return
	}
	if err := l.cfg.Votes.Set(clusterKey, []byte(id)); err != nil {
		l.log.Warn("the cluster's ID is not stored yet; it is tried again", "error", err)
		return
	}
	l.identity.set(id)
}
