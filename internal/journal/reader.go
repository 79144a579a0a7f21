package journal

import (
	"bytes"
	"cmp"
	"container/heap"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
)

// A Reader caches this many indexes and blocks, because its lookups tend to be close to each other.
const cachedItems = 8

// ErrUnreadable means that a file is damaged, or has expired since the reader was created.
var ErrUnreadable = errors.New("cannot read the journal")

// Reader reads the journal as it was when the reader was created. It is not safe for concurrent use.
type Reader struct {
	segments  []*segment
	unwritten []*block
	summary   *journalpb.Summary
	broken    chan<- *segment
	indexes   map[*segment][]*journalpb.Index_Entry
	blocks    map[blockKey]*block
}

type blockKey struct {
	segment *segment
	offset  int64
}

// Reader returns a reader for everything that was added so far. It needs no closing.
func (s *Store) Reader() *Reader {
	s.mu.Lock()
	segments := s.segments
	runs := s.tail.copies()
	s.mu.Unlock()
	r := &Reader{segments: segments, broken: s.broken, indexes: map[*segment][]*journalpb.Index_Entry{}, blocks: map[blockKey]*block{}}
	var summaries []*journalpb.Summary
	for _, g := range segments {
		summaries = append(summaries, g.summary)
	}
	for i := range runs {
		b := runs[i].block()
		r.unwritten = append(r.unwritten, b)
		summaries = append(summaries, b.summary)
	}
	r.summary = combine(summaries...)
	return r
}

// Spans returns the entries that the reader has.
func (r *Reader) Spans() Spans { return r.summary.Spans }

func (r *Reader) index(g *segment) ([]*journalpb.Index_Entry, error) {
	index, err := cached(r.indexes, g, g.index)
	return index, r.explain(g, err)
}

func (r *Reader) block(g *segment, e *journalpb.Index_Entry) (*block, error) {
	b, err := cached(r.blocks, blockKey{g, e.GetOffset()}, func() (*block, error) {
		frame, err := g.frame(e)
		if err != nil {
			return nil, err
		}
		b, _, err := readBlock(bytes.NewReader(frame))
		return b, err
	})
	return b, r.explain(g, err)
}

func cached[K comparable, V any](cache map[K]V, key K, load func() (V, error)) (V, error) {
	if v, ok := cache[key]; ok {
		return v, nil
	}
	if len(cache) == cachedItems {
		clear(cache)
	}
	v, err := load()
	if err == nil {
		cache[key] = v
	}
	return v, err
}

// explain returns the error for a segment that is damaged or has just expired, and has the writer check it.
func (r *Reader) explain(g *segment, err error) error {
	if err == nil {
		return nil
	}
	select {
	case r.broken <- g:
	default: // the periodic check will find it
	}
	return fmt.Errorf("%w: %s: %w; try again, or ask another node", ErrUnreadable, g.path, err)
}

// Query selects records.
type Query struct {
	// Since is included, and Until is excluded. Zero means no bound.
	Since, Until time.Time
	// Keys, if not nil, selects deliveries by their message's ID, or by a key such as [PartsOf] with an ID.
	Keys []string
}

// Latest iterates over the selected records, from the latest to the earliest. Its memory does not
// grow with their number. An error ends the iteration.
func (r *Reader) Latest(ctx context.Context, q Query) iter.Seq2[Stored, error] {
	return func(yield func(Stored, error) bool) {
		s := newSearch(r, q)
		seen := map[string]bool{} // among the records with one time
		var at int64
		for len(s.queue) > 0 {
			next := heap.Pop(&s.queue).(candidate)
			if next.open != nil {
				if err := cmp.Or(ctx.Err(), next.open()); err != nil {
					yield(Stored{}, err)
					return
				}
				continue
			}
			if next.at != at {
				at = next.at
				clear(seen)
			}
			if seen[string(next.record.raw)] {
				continue
			}
			seen[string(next.record.raw)] = true
			if !yield(*next.record, nil) {
				return
			}
		}
	}
}

// search opens segments and blocks only when they may have the next record.
type search struct {
	reader       *Reader
	since, until int64
	keys         map[string]bool
	hashes       []uint32
	queue        candidates
}

func newSearch(r *Reader, q Query) *search {
	s := &search{reader: r, since: 1, until: math.MaxInt64}
	if q.Since.After(time.Unix(0, 0)) {
		s.since = nanoseconds(q.Since)
	}
	if !q.Until.IsZero() {
		s.until = nanoseconds(q.Until)
	}
	if q.Keys != nil {
		s.keys = map[string]bool{}
	}
	for _, key := range q.Keys {
		s.keys[key] = key != ""
		s.hashes = append(s.hashes, hashOf(key))
	}
	for _, g := range r.segments {
		s.offer(g.summary, func() error { return s.openSegment(g) })
	}
	for _, b := range r.unwritten {
		s.offer(b.summary, func() error { s.addRecords(b); return nil })
	}
	return s
}

// nanoseconds is UnixNano, which is undefined for distant years, without the overflow.
func nanoseconds(t time.Time) int64 { return int64(t.Sub(time.Unix(0, 0))) }

func (s *search) offer(summary *journalpb.Summary, open func() error) {
	if summary.GetLatestNs() >= s.since && summary.GetEarliestNs() < s.until {
		heap.Push(&s.queue, candidate{at: summary.GetLatestNs(), open: open})
	}
}

func (s *search) openSegment(g *segment) error {
	index, err := s.reader.index(g)
	for _, e := range index {
		mayHaveKey := slices.ContainsFunc(s.hashes, func(hash uint32) bool {
			_, found := slices.BinarySearch(e.GetKeys(), hash)
			return found
		})
		if s.keys != nil && !mayHaveKey {
			continue
		}
		s.offer(e.GetSummary(), func() error {
			b, err := s.reader.block(g, e)
			if err == nil {
				s.addRecords(b)
			}
			return err
		})
	}
	return err
}

func (s *search) addRecords(b *block) {
	for i := range b.records {
		record := &b.records[i]
		if at := record.GetAtNs(); at >= s.since && at < s.until && s.hasKey(record) {
			heap.Push(&s.queue, candidate{at: at, record: record, order: i})
		}
	}
}

func (s *search) hasKey(r *Stored) bool {
	keys := keysOf(r.Record)
	return s.keys == nil || slices.ContainsFunc(keys[:], func(key string) bool { return s.keys[key] })
}

// candidate is a record, or a segment or a block with no record after at.
type candidate struct {
	at     int64
	open   func() error
	record *Stored
	order  int // in the record's block
}

// candidates is a heap with the latest first. Of the records with one time, the first to be committed
// comes first, so that every node returns the same order and the same one of two repeats.
type candidates []candidate

func (c candidates) Len() int      { return len(c) }
func (c candidates) Swap(i, j int) { c[i], c[j] = c[j], c[i] }
func (c *candidates) Push(x any)   { *c = append(*c, x.(candidate)) }

func (c candidates) Less(i, j int) bool {
	a, b := &c[i], &c[j]
	switch {
	case a.at != b.at:
		return a.at > b.at
	case a.record == nil || b.record == nil:
		return b.record != nil
	}
	return cmp.Or(cmp.Compare(a.record.Index, b.record.Index), cmp.Compare(a.order, b.order)) < 0
}

func (c *candidates) Pop() any {
	last := len(*c) - 1
	x := (*c)[last]
	(*c)[last] = candidate{}
	*c = (*c)[:last]
	return x
}
