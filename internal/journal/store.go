package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// The defaults of [Retention].
const (
	DefaultMaxAge   = 400 * 24 * time.Hour
	DefaultMaxBytes = 2 << 30
)

// Retention says how much a node keeps. Zero fields have their defaults.
type Retention struct {
	MaxAge   time.Duration
	MaxBytes int64
}

// Config configures a Store.
type Config struct {
	// Dir is created when it is first needed. Only one store may use it.
	Dir string
	// Disk, if set, stops the journal from growing before MaxBytes when disk space is short.
	Disk *datadir.Budget
	// Grace is how long new limits delete nothing, so that an operator can undo a mistake.
	Grace time.Duration
	Log   *slog.Logger
}

// DirIn returns the journal's directory in a node's data directory.
func DirIn(dataDir string) string { return filepath.Join(dataDir, "journal") }

// Store is one node's copy of the journal. Safe for concurrent use.
type Store struct {
	cfg    Config
	wake   chan struct{}
	syncs  chan chan error
	broken chan *segment // those that a reader could not read
	stop   context.CancelFunc
	ended  chan struct{} // closed by the writer

	// mu is never held during I/O, because the ledger waits for it.
	mu sync.Mutex
	// retention is zero until it is set, and nothing is deleted before.
	retention Retention
	trimFrom  time.Time  // the end of its grace period
	cluster   string     // see SetCluster
	segments  []*segment // replaced, never modified
	written   Spans      // of the segments
	tail      tail
	number    int // of the newest file
	writeErr  error
	damagedAt time.Time
	changedAt time.Time        // see Report.Idle
	peers     map[string]Spans // see Report.Peers
}

// Open opens a journal and starts its writer. Damaged files are no error.
func Open(cfg Config) (*Store, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	paths, highest, err := listSegments(cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("open the journal: %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	s := &Store{
		cfg: cfg, number: highest, stop: stop, changedAt: time.Now(), peers: map[string]Spans{},
		wake: make(chan struct{}, 1), syncs: make(chan chan error), broken: make(chan *segment, 16), ended: make(chan struct{}),
	}
	var segments []*segment
	for _, path := range paths {
		g, damaged, err := openSegment(path)
		if damaged || err != nil {
			cfg.Log.Error(damageMessage, "file", path, "error", cmp.Or(err, ErrDamaged))
			s.damagedAt = time.Now()
		}
		if err == nil {
			segments = append(segments, g)
		}
	}
	s.setSegmentsLocked(segments)
	go (&writer{store: s}).run(ctx)
	return s, nil
}

// Close writes the remaining entries and stops the writer.
func (s *Store) Close(ctx context.Context) error {
	s.stop()
	select {
	case <-s.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("close the journal in %s: %w", s.cfg.Dir, ctx.Err())
	}
}

// SetRetention applies new limits in the background.
func (s *Store) SetRetention(r Retention) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r = r.WithDefaults(); r != s.retention {
		s.retention = r
		s.trimFrom = time.Now().Add(s.cfg.Grace)
	}
	s.wakeWriter()
}

// WithDefaults fills in the zero fields.
func (r Retention) WithDefaults() Retention {
	return Retention{MaxAge: cmp.Or(r.MaxAge, DefaultMaxAge), MaxBytes: cmp.Or(r.MaxBytes, DefaultMaxBytes)}
}

// SetCluster ignores the segments of clusters with another origin, which a reused data directory may have.
// Their files stay, because the node may return to that cluster. [Store.Add] calls it too.
func (s *Store) SetCluster(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setClusterLocked(id)
}

func (s *Store) setClusterLocked(id string) {
	if id == "" || id == s.cluster {
		return
	}
	s.cluster = id
	s.setSegmentsLocked(slices.DeleteFunc(slices.Clone(s.segments), func(g *segment) bool {
		spans := g.summary.GetSpans()
		return len(spans) > 0 && !ledger.SameOrigin(spans[0].Cluster, id)
	}))
}

// Add adds the next entry that the ledger has applied, unless it is stored already. It does not block.
func (s *Store) Add(e Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setClusterLocked(e.Cluster)
	for _, span := range s.written {
		if span.Cluster == e.Cluster && span.After <= e.After && e.Index <= span.Through {
			return
		}
	}
	if s.tail.add(e) && s.writeErr == nil {
		s.wakeWriter()
	}
}

func (s *Store) wakeWriter() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

var errClosed = errors.New("the journal is closed")

// Sync returns once the entries that were added before are on the disk.
func (s *Store) Sync(ctx context.Context) error {
	done := make(chan error, 1)
	select {
	case s.syncs <- done:
	case <-s.ended:
		return errClosed
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Stats describes a store.
type Stats struct {
	Retention
	// Spans has the entries that the store holds, written or not.
	Spans Spans
	// Bytes is the size of the segments. Limit is MaxBytes, or less if the disk is short of space.
	Bytes, Limit int64
	// WriteError is set while the disk refuses new blocks.
	WriteError error
	// DamagedAt is when damage was last found, or zero.
	DamagedAt time.Time
}

// Stats returns the current state.
func (s *Store) Stats() Stats {
	s.mu.Lock()
	stats := Stats{Retention: s.retention.WithDefaults(), Spans: s.spansLocked(), WriteError: s.writeErr, DamagedAt: s.damagedAt}
	segments := s.segments
	s.mu.Unlock()
	stats.Bytes = sizeOf(segments)
	stats.Limit = s.cfg.Disk.Limit(datadir.Backlog, stats.Bytes, stats.MaxBytes)
	return stats
}

func (s *Store) spansLocked() Spans {
	var unwritten []*journalpb.Span
	for _, r := range s.tail.runs {
		unwritten = append(unwritten, r.span())
	}
	return Join(s.written, unwritten)
}

// newSegment returns an empty segment with an unused name.
func (s *Store) newSegment() *segment {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.number++
	return &segment{path: filepath.Join(s.cfg.Dir, fmt.Sprintf("%08d%s", s.number, segmentSuffix))}
}

// put adds a segment, or replaces the one with its path. written, if not nil, is the run that it has gained.
func (s *Store) put(g *segment, written *run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setSegmentsLocked(append(s.withoutLocked(g), g))
	s.tail.remove(written)
}

func (s *Store) drop(g *segment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setSegmentsLocked(s.withoutLocked(g))
}

func (s *Store) withoutLocked(g *segment) []*segment {
	return slices.DeleteFunc(slices.Clone(s.segments), func(other *segment) bool { return other.path == g.path })
}

func (s *Store) setSegmentsLocked(segments []*segment) {
	var spans []*journalpb.Span
	for _, g := range segments {
		spans = append(spans, g.summary.GetSpans()...)
	}
	s.segments = segments
	s.written = Join(spans)
}

// state returns the segments and the limits.
func (s *Store) state() ([]*segment, Retention) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.segments, s.retention
}

// mayTrim reports whether the limits are known, and past their grace period.
func (s *Store) mayTrim() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.retention != Retention{} && !time.Now().Before(s.trimFrom)
}

// withTail calls f with the lock held.
func (s *Store) withTail(f func(*tail)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(&s.tail)
}
