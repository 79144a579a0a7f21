package tracking

import (
	"os"
	"time"
)

const (
	// flushInterval is the longest that a step stays buffered in memory.
	flushInterval = 200 * time.Millisecond
	// cleanInterval is how often expired segments and content are deleted while the store is idle.
	cleanInterval = time.Minute
)

// write is the writer's goroutine, the only one that changes segments' files.
func (s *Store) write() {
	defer close(s.ended)
	due := time.NewTimer(flushInterval)
	defer due.Stop()
	cleanup := time.NewTicker(cleanInterval)
	defer cleanup.Stop()
	w := writer{Store: s, swapped: s.cfg.Now()}
	for {
		select {
		case <-s.buf.first:
			due.Reset(flushInterval)
			continue
		case <-s.buf.full:
		case <-due.C:
		case <-cleanup.C:
		case then := <-s.flushes:
			w.flush()
			then()
			continue
		case <-s.ending:
			w.flush()
			return
		}
		w.flush()
	}
}

// writer has the state of the writing goroutine.
type writer struct {
	*Store
	spare               []byte
	messages, locations []uint64
	peakBytes           int64     // the largest size that the history has had
	loggedLost          uint64    // lost steps that were logged
	coveredLost         uint64    // lost steps that the coverage accounts for
	swapped             time.Time // when the buffer was last emptied
}

// flush writes the noted steps and deletes expired data.
func (w *writer) flush() {
	w.applyRetention()
	w.applyDiskBudget()
	bufferedSince := w.swapped
	w.swapped = w.cfg.Now()
	frames, steps := w.buf.swap(w.spare)
	w.spare = frames
	frames = redactFrames(frames, w.cfg.Erased())
	for len(frames) > 0 {
		n, written, err := w.writeSome(frames)
		if err != nil {
			w.lost.Add(uint64(steps))
			w.unwritable(err)
			break
		}
		frames, steps = frames[n:], steps-written
	}
	w.saveUntracked()
	w.clean()
	if w.indexNext() {
		notify(w.buf.full) // there may be more
	}
	lost := w.lost.Load()
	if lost != w.coveredLost {
		w.coveredLost = lost
		w.noteLoss(bufferedSince)
	}
	if lost != w.loggedLost && w.warnings.warn("history entries were dropped: the disk is too slow or unwritable, or they had no message ID",
		"dir", w.cfg.Dir, "steps_since_start", lost) {
		w.loggedLost = lost
	}
}

func (s *Store) unwritable(err error) {
	s.warnings.warn("cannot write the history; check the disk and its free space (message delivery is not affected)",
		"dir", s.cfg.Dir, "error", err)
}

// writeSome writes as many frames as fit into the current segment, and returns their bytes
// and number.
func (w *writer) writeSome(frames []byte) (n, steps int, err error) {
	g, err := w.activeSegment(frames)
	if err != nil {
		return 0, 0, err
	}
	w.messages, w.locations = w.messages[:0], w.locations[:0]
	var times span
	for n < len(frames) {
		length := addChecksum(frames[n:])
		if g.size+int64(n+length) > w.segmentBytes && n > 0 {
			break
		}
		h, err := decodeHead(frames[n+frameHeader : n+length])
		if err != nil {
			return 0, 0, err
		}
		w.messages = append(w.messages, entry(hashOf(h.message), g.size+int64(n)))
		w.locations = append(w.locations, entry(hashOf(h.location), g.size+int64(n)))
		times.add(1, h.at, h.at)
		n += length
	}
	w.makeRoom(int64(n) + 2*entrySize*int64(times.n))
	defer w.makeRoom(0)
	// Write at the end of the last successful write, to overwrite the rest of a failed one.
	if _, err := g.file.WriteAt(frames[:n], g.size); err != nil {
		return 0, 0, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	g.messages = append(g.messages, w.messages...)
	g.locations = append(g.locations, w.locations...)
	g.add(times.n, times.oldest, times.newest)
	g.size += int64(n)
	notify(w.changed)
	return n, times.n, nil
}

// activeSegment returns the segment to which the first frame should be written. It starts a new
// one if the current one is full, too old or missing.
func (w *writer) activeSegment(frames []byte) (*segment, error) {
	g := w.last()
	if g != nil && !w.tooOld(g) && g.size+int64(addChecksum(frames)) <= w.segmentBytes {
		return g, nil
	}
	if g != nil {
		if err := w.closeActive(g); err != nil {
			return nil, err
		}
	}
	w.makeRoom(int64(len(segmentMagic)) + tablesSize(0))
	if err := os.MkdirAll(w.cfg.Dir, 0o700); err != nil {
		return nil, err
	}
	g, err := createSegment(w.nextID, w.segmentPath(w.nextID), w.cfg.Now())
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nextID++
	w.segments = append(w.segments, g)
	return g, nil
}

// last returns the active segment, or nil.
func (s *Store) last() *segment {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.segments); n > 0 && !s.segments[n-1].closed {
		return s.segments[n-1]
	}
	return nil
}

func (s *Store) closeActive(g *segment) error {
	messages, locations, filter, err := g.writeTables()
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	g.close(messages, locations, filter)
	notify(s.changed)
	return nil
}

// tooOld reports whether the segment must be closed because of its age, so that it can expire on
// time. Age is measured from the segment's creation, because steps can be noted long after they
// happened and must not each start a new segment.
func (s *Store) tooOld(g *segment) bool {
	return g.n > 0 && s.cfg.Now().UnixNano()-g.born > int64(s.cfg.MaxAge/ageShare)
}

// clean deletes expired segments and content.
func (s *Store) clean() {
	if g := s.last(); g != nil && (s.tooOld(g) || g.n > 1 && g.size > s.segmentBytes) {
		if err := s.closeActive(g); err != nil {
			s.unwritable(err)
		}
	}
	now := s.cfg.Now()
	expired := now.Add(-s.cfg.MaxAge)
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.segments) > 0 && s.segments[0].closed && s.segments[0].newest < expired.UnixNano() {
		s.dropOldestLocked()
	}
	contentExpired := now.Add(-s.contentAgeLocked())
	s.expireContentLocked(&s.content.originals, contentExpired)
	s.expireContentLocked(&s.content.outputs, contentExpired)
	s.evictContentLocked()
	s.evictLocked()
}

// makeRoom deletes the oldest segments until the given number of bytes fits, and reserves
// that space until the next call.
func (s *Store) makeRoom(bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writing = bytes
	s.evictLocked()
}

// evictLocked deletes the oldest segments until the history fits its limit.
func (s *Store) evictLocked() {
	for len(s.segments) > 0 && s.segments[0].closed && s.stepBytesLocked()+s.writing+s.content.bytes() > s.maxBytes {
		s.dropOldestLocked()
	}
}

func (s *Store) stepBytesLocked() int64 {
	var sum int64
	for _, g := range s.segments {
		sum += g.disk()
	}
	return sum
}

// dropOldestLocked removes the oldest segment from the history. Its file is deleted now, or
// by the last query that reads it.
func (s *Store) dropOldestLocked() {
	g := s.segments[0]
	s.noteRemovedLocked(g)
	s.segments = s.segments[1:]
	if g.refs > 0 {
		g.dropped = true
		return
	}
	s.removeLocked(g)
}

func (s *Store) removeLocked(g *segment) {
	if err := g.remove(); err != nil {
		s.warnings.warn("cannot delete history file; delete it manually", "file", g.path, "error", err)
	}
}
