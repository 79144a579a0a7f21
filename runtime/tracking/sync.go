package tracking

import (
	"errors"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// syncInterval is the pause between two syncs.
const syncInterval = time.Second

// syncInBackground is the syncer's goroutine. It is apart from the writer, so that a slow sync
// delays no query and drops no step.
func (s *Store) syncInBackground() {
	defer close(s.synced)
	for s.awaitChange() {
		s.syncSegments(s.takeUnsynced())
		s.saveCoverage()
		select {
		case <-time.After(syncInterval):
		case <-s.ended:
		}
	}
	<-s.idle // a running query may still find damage
	s.syncSegments(s.takeUnsynced())
	s.noteClosed()
	s.saveCoverage()
}

// awaitChange waits until there is something to sync. It returns false once the writer has exited.
func (s *Store) awaitChange() bool {
	select {
	case <-s.changed:
	case <-s.ended:
	}
	select {
	case <-s.ended:
		return false
	default:
		return true
	}
}

// syncSegments makes the written steps durable. A failure is a gap, because the kernel may have
// dropped them, and a second sync would not say so.
func (s *Store) syncSegments(parts []part, isNew bool) {
	for _, p := range parts {
		err := p.file.Sync()
		if errors.Is(err, os.ErrClosed) { // evicted, or replaced by a synced copy
			continue
		}
		if err == nil && isNew {
			err = durable.Directory(s.cfg.Dir)
		}
		if err != nil {
			s.unwritable(err)
			s.noteLoss(time.Unix(0, p.oldest))
		}
	}
}

// takeUnsynced returns the segments that were written since the last call, and whether one of them
// has never been synced. It takes no reference, because a slow sync would then keep evicted segments
// on the disk, beyond the size limit.
func (s *Store) takeUnsynced() (parts []part, isNew bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range s.segments {
		if g.n == 0 || g.synced == g.written() {
			continue
		}
		isNew = isNew || g.synced == 0
		parts = append(parts, part{segment: g, oldest: max(g.oldest, g.syncedUntil)})
		g.synced, g.syncedUntil = g.written(), g.newest
	}
	return parts, isNew
}
