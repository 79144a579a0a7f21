package tracking

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// Limits of a query's result.
const (
	// DefaultLimit and MaxLimit are the default and maximum number of records.
	DefaultLimit = 100
	MaxLimit     = 10_000
	// maxSteps is the maximum number of steps in a record.
	maxSteps = 1000
	// maxAnswer is the maximum encoded size of the result's steps, in bytes.
	maxAnswer = 16 << 20
	// fullReadThreshold is the number of matching steps at which a segment is read in full.
	fullReadThreshold = 512
	// firstRead is the size of the initial read of a step. Most steps are smaller.
	firstRead = 512
)

// Query selects messages. The zero value selects the newest ones.
type Query struct {
	// Location is a receive location's name; empty selects all.
	Location string
	// FormerNames are further names that Location selects.
	FormerNames []string
	// Message is a message's ID; empty selects all.
	Message string
	// Keys, if not empty, selects the messages with one of these keys.
	Keys []string
	// IDPrefix selects the messages whose ID starts with it, however short it is. It implies ByArrival.
	IDPrefix string
	// Text selects the messages that have it in a field, as package searchable defines them. It implies ByArrival.
	Text string
	// Search replaces Text with several words and wildcards, in the syntax of [search.Parse].
	Search string
	// WithoutChecksum selects the messages that a search for a checksum may miss. It implies ByArrival.
	WithoutChecksum bool
	// ByArrival selects the messages that were received last, instead of those with the newest
	// steps. Since and Until then apply to [Record.Arrived].
	ByArrival bool
	// Since and Until select messages with a step in that period, including Since and
	// excluding Until. Zero means no bound.
	Since, Until time.Time
	// Limit is the maximum number of records. It defaults to [DefaultLimit] and is capped at
	// [MaxLimit].
	Limit int
	// Match, if not nil, is an additional filter. It is called sequentially from the query's
	// goroutine and must not retain or modify the records. A record contains only the steps and
	// properties recorded on this node.
	Match func(*Record) bool
}

// Query returns the selected messages, newest first. Each record has all of the message's steps
// on this node, including those outside the period. All steps noted before the call are visible.
//
// truncated reports that more messages match than fit within the limit or the maximum result
// size of 16 MiB. If ctx is done, Query returns the messages found so far along with ctx's
// error. Corrupt steps are skipped, counted and logged. At most four queries run concurrently;
// others wait.
func (s *Store) Query(ctx context.Context, q Query) (records []Record, truncated bool, err error) {
	return s.search(ctx, q, func(f *finder) error {
		if q.Message != "" {
			return f.findMessage()
		}
		if q.byArrival() {
			return f.listArrivals(ctx)
		}
		return f.list(ctx)
	})
}

// search runs find on the steps that were noted before the call.
func (s *Store) search(ctx context.Context, q Query, find func(*finder) error) (records []Record, truncated bool, err error) {
	if err := s.begin(); err != nil {
		return nil, false, err
	}
	defer s.end()
	select {
	case s.queries <- struct{}{}:
		defer func() { <-s.queries }()
	case <-ctx.Done():
		return nil, true, fmt.Errorf("query the history: waiting for other queries: %w", ctx.Err())
	}
	if err := s.flush(ctx); err != nil {
		return nil, true, fmt.Errorf("query the history: %w", err)
	}
	v := s.view()
	defer s.release(v)
	f := newFinder(s, q, v)
	err = find(f)
	newestFirst(f.found)
	if err != nil {
		return f.found, true, fmt.Errorf("query the history: %w", err)
	}
	return f.found, f.truncated, nil
}

// flush waits until the writer has written all steps noted before.
func (s *Store) flush(ctx context.Context) error { return s.afterFlush(ctx, func() {}) }

// afterFlush is like flush, and also runs f in the writer. f may still run after an error.
func (s *Store) afterFlush(ctx context.Context, f func()) error {
	done := make(chan struct{})
	select {
	case s.flushes <- func() { f(); close(done) }:
	case <-s.ended:
		return ErrClosed
	case <-ctx.Done():
		return fmt.Errorf("waiting for disk writes to %s: %w", s.cfg.Dir, ctx.Err())
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("waiting for disk writes to %s: %w", s.cfg.Dir, ctx.Err())
	}
}

// part is a query's snapshot of a segment. It excludes steps that are written later.
type part struct {
	*segment            // only its immutable fields are used
	end                 int64
	messages, locations table
	sorted              bool
	filter              bloom
	oldest, newest      int64
	indexBytes          int64
	all                 []byte // all frames, while the part is loaded in full
}

// view returns the non-empty segments, oldest first. Their files are not deleted until release
// is called.
func (s *Store) view() []part { return s.snapshot(true) }

// snapshot is like view, but may omit the active segment's tables, which are expensive to sort.
func (s *Store) snapshot(tables bool) []part {
	s.mu.Lock()
	var parts []part
	for _, g := range s.segments {
		if g.n == 0 {
			continue
		}
		g.refs++
		p := part{segment: g, end: g.size, sorted: g.closed, oldest: g.oldest, newest: g.newest, indexBytes: g.indexBytes}
		if g.closed {
			p.messages, p.locations, p.filter = g.messageTable, g.locationTable, g.filter
		} else if tables {
			p.messages.all, p.locations.all = slices.Clone(g.messages), slices.Clone(g.locations)
		}
		parts = append(parts, p)
	}
	s.mu.Unlock()
	// Sorting takes a few milliseconds, so do it outside the lock.
	for i := range parts {
		if p := &parts[i]; !p.sorted {
			p.messages, p.locations = memoryTable(p.messages.all), memoryTable(p.locations.all)
		}
	}
	return parts
}

func (s *Store) release(parts []part) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range parts {
		g := parts[i].segment
		g.refs--
		if g.refs == 0 && g.dropped {
			s.removeLocked(g)
		} else if g.refs == 0 && g.replaced {
			_ = g.file.Close() // it has no name anymore
		}
	}
}
