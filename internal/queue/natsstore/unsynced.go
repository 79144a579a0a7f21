package natsstore

import (
	"context"
	"os"
	"path/filepath"
	"slices"
)

// interruption is the start of a log's first bad span, if an interrupted write can explain that span.
type interruption struct {
	// file is relative to the store's Root.
	file string
	at   int
	// after is the highest sequence number before the span.
	after uint64
}

// cutUnsynced cuts a replica's blocks at the first write that a power cut interrupted, and scans them again.
//
// A replica syncs its blocks only before a snapshot, so any number of later blocks can be incomplete.
// NATS restores all messages after the snapshot from the Raft log, which must therefore be intact.
func (d Dir) cutUnsynced(ctx context.Context, dir string, scan Scan) (Scan, error) {
	paths, _, err := listBlocks(dir)
	if err != nil {
		return scan, err
	}
	cut := scan.interrupted
	first := slices.Index(paths, filepath.Join(d.Root(), cut.file))
	if first < 0 || !d.isUnsynced(dir, cut.after, paths[first:]) {
		return scan, nil
	}
	// The first block is cut last, so that an interrupted call can be repeated.
	for _, path := range paths[first+1:] {
		if err := truncate(path, 0); err != nil {
			return scan, err
		}
	}
	if err := truncate(paths[first], cut.at); err != nil {
		return scan, err
	}
	return d.ScanBlocks(ctx, dir, func(int) {})
}

// isUnsynced reports whether a replica wrote these blocks, after the given message, since its last snapshot.
func (d Dir) isUnsynced(dir string, after uint64, blocks []string) bool {
	groups := d.streamGroups()
	i := slices.IndexFunc(groups, func(group string) bool { return streamOf(group) == filepath.Base(dir) })
	if i < 0 || readConfig(dir).Replicas <= 1 {
		return false
	}
	snap := lastSnapshot(groups[i])
	if after >= snap.lastSequence {
		return true
	}
	// The snapshot's last message may have been deleted with its block, or the replica was still copying.
	taken := created(snap.path)
	return !slices.ContainsFunc(blocks, func(path string) bool { return !created(path).After(taken) })
}

func truncate(path string, size int) error {
	if err := os.Truncate(path, int64(size)); err != nil {
		return err
	}
	return syncFile(path)
}
