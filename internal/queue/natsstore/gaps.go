package natsstore

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// A missing block leaves a gap in the sequence numbers, which NATS takes for a deletion. That is evidence only
// in a queue. Other streams delete messages in any order, and NATS deletes their blocks without a trace.
//
// Within its range, the index shows which gaps are expected. A purge deletes blocks first and the index
// afterwards. A replica finds an interrupted purge in its Raft log. A queue with one replica needs PreparePurge.
//
// After that range, a gap counts only if it is between two blocks, and a block number is missing there too.
// A restore and a replica's catch-up also skip sequence numbers, but they number their blocks consecutively.

// extent is a range of sequence numbers, including both ends.
type extent struct{ first, last uint64 }

// oldIndexFile is a former index, of which only the last sequence number is used. Earlier gaps may be expected.
func oldIndexFile(dir string) string { return filepath.Join(dir, "index.old") }

// PreparePurge must precede each purge of a queue. It moves the index aside, and the purge writes a new one.
func (d Dir) PreparePurge(queue string) error {
	dir := d.StreamDir(queue)
	err := os.Rename(indexFile(dir), oldIndexFile(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return cmp.Or(err, durable.Directory(filepath.Dir(indexFile(dir))))
}

// gaps returns the range of the messages within want that are missing before or between parts, and their number.
func gaps(parts []extent, want extent) (missing extent, count uint64) {
	next := max(want.first, 1)
	for _, stored := range parts {
		if end := min(stored.first, want.last+1); next < end {
			missing = extent{cmp.Or(missing.first, next), end - 1}
			count += end - next
		}
		next = max(next, stored.last+1)
	}
	return missing, count
}

// checkGaps finds the messages that are missing from a stream's intact blocks.
func (d Dir) checkGaps(dir string, scan Scan) ([]Damage, error) {
	config := readConfig(dir)
	indexed, deleted := readIndex(dir)
	missing, count := gaps(scan.blocks, indexed)
	hasGap := config.isQueue() && count > deleted
	endsEarly := indexed.last > scan.Highest
	switch {
	case !hasGap && !endsEarly:
		missing = extent{}
	case config.Replicas > 1:
		// A replica syncs its Raft log instead of its blocks, so a power cut can leave the index ahead.
		synced, _, err := d.syncedPart(dir, indexed)
		if err != nil {
			return nil, err
		}
		if missing, count = gaps(scan.blocks, synced); !hasGap || count <= deleted {
			// With that index, NATS would skip the missing messages instead of copying them again.
			if err := remove(indexFile(dir)); err != nil {
				return nil, err
			}
			missing = extent{}
		}
	case !hasGap:
		missing = extent{scan.Highest + 1, indexed.last}
	case endsEarly:
		missing.last = indexed.last
	}
	later, err := d.gapsAfter(indexed.last, dir, scan.runs)
	damage := d.DamageAt(dir, "lacks messages")
	damage.First, damage.Last = cmp.Or(missing.first, later.first), max(missing.last, later.last)
	if err != nil || damage.Last == 0 {
		return nil, err
	}
	return []Damage{damage}, nil
}

// gapsAfter returns the range of a queue's messages that are newer than its index, and missing between runs.
func (d Dir) gapsAfter(indexed uint64, dir string, runs []extent) (missing extent, err error) {
	config := readConfig(dir)
	if !config.isQueue() || len(runs) < 2 {
		return extent{}, nil
	}
	old, _ := os.ReadFile(oldIndexFile(dir))
	want, deleted := extent{max(runs[0].last, indexed, stateFields(old)[4]) + 1, maxSequence}, uint64(0)
	if config.Replicas > 1 { // NATS replays the messages after the snapshot
		want, deleted, err = d.syncedPart(dir, want)
	}
	if missing, count := gaps(runs, want); count > deleted {
		return missing, err
	}
	return extent{}, err
}
