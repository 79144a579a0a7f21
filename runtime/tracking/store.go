package tracking

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// segmentShare and ageShare are the fractions of MaxBytes and MaxAge that one segment may
// cover, because a segment is deleted as a whole.
const (
	segmentShare    = 64
	ageShare        = 16
	minSegmentBytes = 64 << 10
	maxSegmentBytes = 8 << 20
)

// ErrClosed is returned by the methods of a closed store.
var ErrClosed = errors.New("the history is closed")

// Store is the history of one node. Safe for concurrent use.
type Store struct {
	// Only the writer changes cfg's limits, maxBytes and segmentBytes, while it holds mu. The exception
	// is cfg.ContentMaxAge, which mu alone guards.
	cfg          Config
	maxBytes     int64 // cfg.MaxBytes, or less if disk space is short
	segmentBytes int64
	retention    atomic.Pointer[retention]

	buf     buffer
	flushes chan func()   // asks the writer to write all noted steps, and then call the function
	ending  chan struct{} // closed by Close to make the writer flush and exit
	ended   chan struct{} // closed by the writer
	changed chan struct{} // wakes the syncer
	synced  chan struct{} // closed by the syncer
	queries chan struct{} // has an element for each running query

	mu       sync.Mutex
	segments []*segment // sorted by ID; the last one is active unless it is closed
	nextID   uint64
	writing  int64 // bytes that the writer is about to write
	content  contents
	coverage storedCoverage
	unsaved  bool          // coverage differs from its file
	calls    int           // running calls of Query, Content and OpenContent
	closed   bool          // no new calls
	idle     chan struct{} // closed when the store is closed and no calls are running

	untracked sync.Map // the time of each location's first NoteUntracked since the last flush
	lost      atomic.Uint64
	damaged   atomic.Uint64
	warnings  rateLimiter
}

// maxQueries limits the number of concurrent queries, and thus their memory usage.
const maxQueries = 4

// Open opens the history in cfg.Dir and starts its writer, which runs until [Store.Close]. It
// truncates incomplete data left by an earlier process, and skips and logs unreadable data. It
// fails if cfg is invalid or the directory cannot be used.
func Open(cfg Config) (*Store, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	s := &Store{
		cfg:          cfg,
		maxBytes:     cfg.MaxBytes,
		segmentBytes: segmentBytesFor(cfg.MaxBytes),
		buf:          newBuffer(),
		flushes:      make(chan func()),
		ending:       make(chan struct{}),
		ended:        make(chan struct{}),
		changed:      make(chan struct{}, 1),
		synced:       make(chan struct{}),
		queries:      make(chan struct{}, maxQueries),
		idle:         make(chan struct{}),
		warnings:     rateLimiter{log: cfg.Log, now: cfg.Now},
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("open the history: %w", err)
	}
	s.cfg.Disk = cfg.Disk.For(cfg.Dir)
	if err := errors.Join(s.loadSegments(), s.loadIndexes(), s.loadContent()); err != nil {
		return nil, fmt.Errorf("open the history: %w", errors.Join(err, s.closeFiles()))
	}
	s.loadCoverage()
	s.clean()
	s.saveCoverage()   // before the first step, or a crash would look like a clean stop
	notify(s.buf.full) // index the segments of earlier versions
	go s.write()
	go s.syncInBackground()
	return s, nil
}

const segmentSuffix = ".steps"

func (s *Store) segmentPath(id uint64) string {
	return filepath.Join(s.cfg.Dir, fmt.Sprintf("%08d%s", id, segmentSuffix))
}

// loadSegments opens all segments in the directory.
func (s *Store) loadSegments() error {
	entries, err := os.ReadDir(s.cfg.Dir)
	if err != nil {
		return err
	}
	var ids []uint64
	for _, e := range entries {
		name, ours := strings.CutSuffix(e.Name(), segmentSuffix)
		if id, err := strconv.ParseUint(name, 10, 64); ours && err == nil && filepath.Base(s.segmentPath(id)) == e.Name() {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	s.nextID = 1
	for i, id := range ids {
		s.segments = append(s.segments, s.load(id, i == len(ids)-1))
		s.nextID = id + 1
	}
	return nil
}

// load opens one segment. Only the last one may continue to grow, if it is intact.
func (s *Store) load(id uint64, last bool) *segment {
	path := s.segmentPath(id)
	g, found, err := openSegment(id, path)
	if err != nil {
		s.cfg.Log.Warn("skipping unreadable history file; it will be deleted when it expires, or you can delete it now",
			"file", path, "error", err)
		return foreignSegment(id, path)
	}
	if found.holes > 0 {
		s.damaged.Add(uint64(found.holes))
		s.cfg.Log.Warn("skipping corrupt history entries; check the disk", "file", path, "places", found.holes, "whole", g.n)
	}
	g.damaged = found.holes > 0 || !last && !found.whole
	if g.closed {
		g.synced = g.written()
		return g
	}
	if cutOff := g.trim(); cutOff > 0 {
		s.cfg.Log.Info("truncated an incomplete write at the end of the history", "file", path, "bytes", cutOff)
	}
	if !last || g.damaged {
		s.finish(g)
	}
	return g
}

// finish closes a segment that an earlier process has left open.
func (s *Store) finish(g *segment) {
	messages, locations, filter, err := g.writeTables()
	if err != nil {
		s.cfg.Log.Warn("cannot write the index of a history file, so it stays in memory until the next restart; free up disk space", "file", g.path, "error", err)
		messages, locations = memoryTable(g.messages), memoryTable(g.locations)
	}
	g.close(messages, locations, filter)
}

// trim truncates the file after the last complete frame, and returns the number of removed
// bytes.
func (g *segment) trim() int64 {
	info, err := g.file.Stat()
	if err != nil || info.Size() <= g.size {
		return 0
	}
	// If Truncate fails, the next frames overwrite the rest anyway.
	_ = g.file.Truncate(g.size)
	return info.Size() - g.size
}

// Stats holds statistics about a history.
type Stats struct {
	// Bytes is the disk space of the steps, ContentBytes that of the content.
	Bytes, ContentBytes int64
	// Steps is the number of stored steps, Segments the number of their files.
	Steps, Segments int
	// Contents is the number of copied parts.
	Contents int
	// Oldest and Newest are the times of those steps; zero without steps.
	Oldest, Newest time.Time
	// CutShort is the time up to which steps were removed for space, unless they would have expired by now
	// or the limit has been raised.
	CutShort time.Time
	// Originals describes the copies from [Store.Content], and Outputs those from [Store.Output].
	Originals, Outputs ContentReach
	// Lost counts the steps since Open that could not be stored, because the disk was too
	// slow, full or broken.
	Lost uint64
	// Damaged counts the failed attempts since Open to read a step.
	Damaged uint64
}

// ContentReach says how far back one kind of copies reaches.
type ContentReach struct {
	// Oldest is the time of the oldest copy; zero without copies.
	Oldest time.Time
	// CutShort is like [Stats.CutShort].
	CutShort time.Time
	// MaxAge is the copies' retention period.
	MaxAge time.Duration
}

// Stats returns the current statistics. They exclude steps that are still buffered.
func (s *Store) Stats() Stats {
	st := Stats{Lost: s.lost.Load(), Damaged: s.damaged.Load()}
	s.mu.Lock()
	defer s.mu.Unlock()
	st.ContentBytes, st.Contents = s.content.bytes(), len(s.content.copies)
	st.Bytes, st.Segments = s.stepBytesLocked(), len(s.segments)
	if all := s.spanLocked(); all.n > 0 {
		st.Steps, st.Oldest, st.Newest = all.n, time.Unix(0, all.oldest).UTC(), time.Unix(0, all.newest).UTC()
	}
	st.CutShort = s.cutShortLocked(eviction{Until: s.coverage.Removed, Limit: s.coverage.Limit})
	st.Originals = s.reachLocked(&s.content.originals, s.coverage.Originals)
	st.Outputs = s.reachLocked(&s.content.outputs, s.coverage.Outputs)
	return st
}

func (s *Store) reachLocked(t *tier, evicted eviction) ContentReach {
	r := ContentReach{MaxAge: s.contentAgeLocked()}
	_, r.Oldest = s.content.oldest(t)
	if s.cfg.Now().Sub(evicted.Until) < r.MaxAge {
		r.CutShort = s.cutShortLocked(evicted)
	}
	return r
}

// Lost returns how many steps since Open could not be stored.
func (s *Store) Lost() uint64 { return s.lost.Load() }

// Close flushes the buffered steps, waits for running calls, and syncs and closes the files. If ctx is
// done first, Close returns its error and may be called again. Steps noted after Close are
// counted as lost, and other methods return [ErrClosed].
func (s *Store) Close(ctx context.Context) error {
	s.mu.Lock()
	if !s.closed {
		s.closed = true
		s.buf.shut()
		close(s.ending)
		s.endCallsLocked()
	}
	s.mu.Unlock()
	select {
	case <-s.synced:
		return s.closeFiles()
	case <-ctx.Done():
		return fmt.Errorf("close the history: disk writes to %s, a query, or a copy are still in progress: %w", s.cfg.Dir, ctx.Err())
	}
}

func (s *Store) closeFiles() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, g := range s.segments {
		if g.file != nil {
			errs = append(errs, g.file.Close())
		}
	}
	s.segments = nil
	return errors.Join(errs...)
}

// begin registers a call that uses files. If it succeeds, the caller must call end.
func (s *Store) begin() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	s.calls++
	return nil
}

func (s *Store) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls--
	s.endCallsLocked()
}

// endCallsLocked unblocks Close once no call is using the files.
func (s *Store) endCallsLocked() {
	if s.closed && s.calls == 0 {
		close(s.idle)
	}
}
