package journal

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/datadir"
)

const (
	// flushInterval is the longest that a record waits for its block. Larger blocks compress better.
	flushInterval = time.Minute
	// verifyInterval is the pause between two segments that are checked for damage.
	verifyInterval = 10 * time.Second

	damageMessage = "a journal file is damaged; copying the missing entries from other nodes"
)

// writer is the goroutine that appends to, checks and deletes a store's files.
type writer struct {
	store *Store
	// active is the segment that takes new blocks, or nil.
	active *segment
	// verified is the path of the segment that was checked last.
	verified string
}

func (w *writer) run(ctx context.Context) {
	s := w.store
	defer close(s.ended)
	flush := time.NewTicker(flushInterval)
	defer flush.Stop()
	verify := time.NewTicker(verifyInterval)
	defer verify.Stop()
	for {
		select {
		case <-s.wake:
			_ = w.flush() // logged
		case <-flush.C:
			s.withTail((*tail).sealIfDue)
			_ = w.flush()
		case done := <-s.syncs:
			s.withTail((*tail).seal)
			done <- w.flush()
		case <-verify.C:
			w.verifyNext()
		case g := <-s.broken:
			w.verify(g.path)
		case <-ctx.Done():
			s.withTail((*tail).seal)
			_ = w.flush()
			w.closeActive()
			return
		}
	}
}

// flush writes the sealed runs. Those that fail stay in the tail.
func (w *writer) flush() (err error) {
	s := w.store
	for err == nil {
		var r *run
		s.withTail(func(t *tail) { r = t.next() })
		if r == nil {
			break
		}
		err = w.write(r)
	}
	w.trim()
	s.mu.Lock()
	was := s.writeErr
	s.writeErr = err
	s.mu.Unlock()
	if err != nil && was == nil {
		s.cfg.Log.Error("cannot write the journal; retrying", "error", err)
	}
	return err
}

func (w *writer) write(r *run) error {
	s := w.store
	b := r.block()
	_, retention := s.state()
	if w.active != nil && w.active.isFullFor(b, retention.WithDefaults().MaxBytes) {
		w.closeActive()
	}
	g := w.active
	if g == nil {
		g = s.newSegment()
	}
	frame := b.encode()
	if err := writeAt(g.path, g.summary.GetSize(), frame); err != nil {
		if w.active == nil {
			_ = g.remove()
		}
		w.closeActive() // after a failed sync, the kernel may have dropped what it was given
		return err
	}
	w.active = g.with(b, int64(len(frame)))
	s.put(w.active, r)
	if len(w.active.blocks) == 1 {
		w.yieldToDisk()
	}
	return nil
}

func (w *writer) closeActive() {
	if w.active != nil {
		w.store.put(w.active.closed(), nil)
		w.active = nil
	}
}

// trim deletes the oldest segments while they are past the period, or the journal is past its size.
func (w *writer) trim() {
	for {
		segments, limits := w.store.state()
		if len(segments) < 2 || !w.store.mayTrim() {
			return
		}
		oldest := oldestOf(segments)
		expired := time.Since(time.UnixMilli(endOf(oldest))) > limits.MaxAge
		if !expired && sizeOf(segments) <= limits.MaxBytes {
			return
		}
		w.remove(oldest)
	}
}

// yieldToDisk is called for each new segment. On a disk that is short of space it deletes the oldest,
// so the journal stops growing. It does not shrink, because the shortage may be brief.
func (w *writer) yieldToDisk() {
	segments, _ := w.store.state()
	size := sizeOf(segments)
	if size > maxSegmentBytes && len(segments) > 2 && w.store.cfg.Disk.Limit(datadir.Backlog, size, size) < size {
		w.remove(oldestOf(segments))
	}
}

func (w *writer) remove(g *segment) {
	if w.active != nil && w.active.path == g.path {
		w.active = nil
	}
	w.store.drop(g)
	if err := g.remove(); err != nil {
		w.store.cfg.Log.Warn("cannot delete an old file of the journal", "error", err)
	}
}

func endOf(g *segment) int64 {
	_, end := timesOf(g.summary.GetSpans())
	return end
}

func oldestOf(segments []*segment) *segment {
	return slices.MinFunc(segments, func(a, b *segment) int { return cmp.Compare(endOf(a), endOf(b)) })
}

func sizeOf(segments []*segment) (size int64) {
	for _, g := range segments {
		size += g.summary.GetSize()
	}
	return size
}

// verifyNext checks the segments in turn, so that damage is found while other nodes have the blocks.
func (w *writer) verifyNext() {
	segments, _ := w.store.state()
	var paths []string
	for _, g := range segments {
		paths = append(paths, g.path)
	}
	if len(paths) == 0 {
		return
	}
	slices.Sort(paths)
	next, _ := slices.BinarySearch(paths, w.verified+"\x00")
	w.verified = paths[next%len(paths)]
	w.verify(w.verified)
}

// verify replaces a damaged segment with the blocks that are left of it.
func (w *writer) verify(path string) {
	s := w.store
	segments, _ := s.state()
	i := slices.IndexFunc(segments, func(g *segment) bool { return g.path == path })
	if i < 0 {
		return
	}
	err := segments[i].verify()
	if err == nil {
		return
	}
	rest, scanErr := scanSegment(path)
	if scanErr != nil { // its blocks may be intact, so it is checked again in the next round
		s.cfg.Log.Warn("cannot check a file of the journal", "error", scanErr)
		return
	}
	s.cfg.Log.Error(damageMessage, "file", path, "error", err)
	if w.active != nil && w.active.path == path {
		w.active = nil
	}
	s.put(rest, nil)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.damagedAt = time.Now()
}
