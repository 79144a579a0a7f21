package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// clearDataDir moves away what an earlier node has left in the data directory and the restored node must
// not use. It refuses a ledger that has had a deployment.
//
// It moves entries instead of the directory, which may be a mount point or contain the user's own files.
func (t *restoreTarget) clearDataDir() error {
	dir := t.setup.dataDir
	const anyNode = "restore" // the name does not affect the result
	old, err := ledger.Inspect(anyNode, dir)
	switch {
	case errors.Is(err, ledger.ErrNoLedger): // it was lost, and the queues may be newer than the backup's
		if t.issuesCertificate() && t.backup.ca != nil {
			return t.moveAside("The node's previous certificates", "tls")
		}
		return nil
	case err != nil:
		return fmt.Errorf("read the ledger in %s: %w", dir, err)
	case old.Deployment != 0:
		return &usageError{t.inUseError(old)}
	}
	if len(old.Servers) > 1 {
		t.notes = append(t.notes, "The other nodes are still in the empty cluster. Stop them all and empty their data directories before you start any node.")
	}
	return t.moveAside("The previous cluster had no deployment. Its files", t.entriesOfEmptyCluster()...)
}

// entriesOfEmptyCluster lists the ledger last, so that an interrupted restore can be repeated.
func (t *restoreTarget) entriesOfEmptyCluster() []string {
	names := []string{"identity", "profile", "traffic"}
	// A node that has lost only its ledger starts an empty one, beside queues that it must keep.
	streams, err := queueserver.StorageIn(t.setup.dataDir).Streams()
	hasQueues := err != nil || len(streams) > 0
	if !hasQueues || t.hasOtherCA() {
		names = append(names, "queue", "queue-positions.json")
	}
	if t.issuesCertificate() {
		names = append(names, "tls")
	}
	return append(names, "raft")
}

// issuesCertificate reports whether the restored node gets its certificate from the cluster's CA.
func (t *restoreTarget) issuesCertificate() bool {
	return !t.keep || t.existing.TLS.Cert == authority.FilesIn(t.setup.dataDir).Node()
}

// hasOtherCA reports whether the data directory's certificates are those of another cluster.
func (t *restoreTarget) hasOtherCA() bool {
	trusted, err := os.ReadFile(authority.FilesIn(t.setup.dataDir).CA())
	return err == nil && t.backup.ca != nil && !t.backup.ca.Pin().In(trusted)
}

func (t *restoreTarget) inUseError(old ledger.OfflineState) error {
	remedy := "it belongs to another cluster, so move everything out of that directory first"
	if id := t.backup.state.GetClusterId(); old.ClusterID == id || ledger.Succeeds(old.ClusterID, id) {
		remedy = "if that ledger is current, use `fairlead cluster recover`; to go back to the backup, move everything except journal out of that directory first"
	}
	return fmt.Errorf("%s already contains a ledger with a deployment; %s", t.setup.dataDir, remedy)
}

// moveAside moves entries of the data directory into one new subdirectory, and adds a note about them.
func (t *restoreTarget) moveAside(subject string, names ...string) error {
	dir := t.setup.dataDir
	names = slices.DeleteFunc(names, func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return errors.Is(err, fs.ErrNotExist)
	})
	if len(names) == 0 {
		return nil
	}
	aside, err := os.MkdirTemp(dir, "replaced-"+time.Now().UTC().Format("20060102T150405")+"-")
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := moveEntry(filepath.Join(dir, name), filepath.Join(aside, name)); err != nil {
			return fmt.Errorf("%w; move the contents of %s away yourself, and restore again", err, name)
		}
	}
	t.notes = append(t.notes, subject+" were moved to "+aside+".")
	return errors.Join(durable.Directory(aside), durable.Directory(dir))
}

// moveEntry accepts that an empty directory cannot be moved, as at a mount point.
func moveEntry(from, to string) error {
	err := os.Rename(from, to)
	if entries, readErr := os.ReadDir(from); readErr == nil && len(entries) == 0 {
		return nil
	}
	return err
}
