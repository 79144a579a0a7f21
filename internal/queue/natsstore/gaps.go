package natsstore

import "cmp"

// A missing block leaves a gap in the sequence numbers, which NATS takes for a purge. After a crash, only
// the index shows the difference, and only for a queue. Other streams delete messages in any order, and NATS
// deletes their blocks without a trace.
//
// A purge deletes blocks first and the index afterwards, so a crash in between leaves the same gap. A
// replica finds that purge in its Raft log. A queue with one replica needs PreparePurge.

// extent is a range of sequence numbers, including both ends.
type extent struct{ first, last uint64 }

// PreparePurge must precede each purge of a queue. It deletes the index, which the purge writes again.
func (d Dir) PreparePurge(queue string) error { return remove(indexFile(d.StreamDir(queue))) }

// gaps returns the range of the messages within want that are missing before or between blocks, and their number.
func (s Scan) gaps(want extent) (missing extent, count uint64) {
	next := max(want.first, 1)
	for _, stored := range s.blocks {
		if end := min(stored.first, want.last+1); next < end {
			missing = extent{cmp.Or(missing.first, next), end - 1}
			count += end - next
		}
		next = max(next, stored.last+1)
	}
	return missing, count
}

// checkIndex compares a stream's intact blocks with its index.
func (d Dir) checkIndex(dir string, scan Scan) ([]Damage, error) {
	config := readConfig(dir)
	indexed, deleted := readIndex(dir)
	missing, count := scan.gaps(indexed)
	hasGap := config.isQueue() && count > deleted
	endsEarly := indexed.last > scan.Highest
	switch {
	case !hasGap && !endsEarly:
		return nil, nil
	case config.Replicas > 1:
		// A replica syncs its Raft log instead of its blocks, so a power cut can leave the index ahead.
		synced, err := d.syncedPart(dir, indexed)
		if err != nil {
			return nil, err
		}
		if missing, count = scan.gaps(synced); !hasGap || count <= deleted {
			// With that index, NATS would skip the missing messages instead of copying them again.
			return nil, remove(indexFile(dir))
		}
	case !hasGap:
		missing = extent{scan.Highest + 1, indexed.last}
	case endsEarly:
		missing.last = indexed.last
	}
	damage := d.DamageAt(dir, "lacks messages")
	damage.First, damage.Last = missing.first, missing.last
	return []Damage{damage}, nil
}
