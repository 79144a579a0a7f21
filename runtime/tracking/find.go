package tracking

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/search"
)

// position locates a step within a query's parts.
type position struct {
	part   int
	offset int64
}

// finder executes one query.
type finder struct {
	s            *Store
	q            Query
	words        search.Query
	locations    []string        // empty selects all
	keys         map[string]bool // empty selects all
	parts        []part
	since, until int64

	found     []Record
	bytes     int // of the steps in found
	truncated bool

	buf     [frameHeader + maxPayload]byte
	block   [blockBytes]byte
	index   []byte // the text index of one part
	offsets []int64
	places  []position
}

func newFinder(s *Store, q Query, parts []part) *finder {
	f := &finder{s: s, q: q, words: q.words(), parts: parts, until: math.MaxInt64}
	f.since = s.cfg.Now().Add(-s.maxAge()).UnixNano()
	if !q.Since.IsZero() {
		f.since = max(f.since, nanoseconds(q.Since))
	}
	if !q.Until.IsZero() {
		f.until = nanoseconds(q.Until)
	}
	// Names are stored truncated.
	f.q.Message = truncate(q.Message, maxName)
	if q.Location != "" {
		for _, name := range append([]string{q.Location}, q.FormerNames...) {
			f.locations = append(f.locations, truncate(name, maxName))
		}
	}
	f.keys = make(map[string]bool, len(q.Keys))
	for _, key := range q.Keys {
		f.keys[truncate(key, maxKey)] = true
	}
	f.q.Limit = q.limit()
	return f
}

// nanoseconds returns t.UnixNano, clamped to the range of int64.
func nanoseconds(t time.Time) int64 {
	switch {
	case t.Before(time.Unix(0, math.MinInt64)):
		return math.MinInt64
	case t.After(time.Unix(0, math.MaxInt64)):
		return math.MaxInt64
	}
	return t.UnixNano()
}

// findMessage finds the requested message.
func (f *finder) findMessage() error {
	_, err := f.gather([]byte(f.q.Message))
	return err
}

// list searches from the newest step to the oldest. A message is added at its newest
// matching step, so the finder need not remember the added messages.
func (f *finder) list(ctx context.Context) error {
	for i := len(f.parts) - 1; i >= 0; i-- {
		p := &f.parts[i]
		if p.newest < f.since || p.oldest >= f.until {
			continue
		}
		if full, err := f.search(ctx, i); full || err != nil {
			return err
		}
	}
	return nil
}

// search searches one part.
func (f *finder) search(ctx context.Context, i int) (full bool, err error) {
	p := &f.parts[i]
	stored := p.messages
	defer func() { p.messages, p.all = stored, nil }()
	offsets, err := f.candidates(p)
	if err != nil {
		return false, fmt.Errorf("read %s: %w", p.path, err)
	}
	for _, offset := range slices.Backward(offsets) {
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
		if full, err := f.candidate(position{i, offset}); full || err != nil {
			return full, err
		}
	}
	return false, nil
}

// candidates returns the offsets of the location's steps in ascending order. If there are many,
// it loads the whole part into memory for the reads that follow.
func (f *finder) candidates(p *part) (offsets []int64, err error) {
	for _, name := range f.locations {
		if offsets, err = p.locations.find(hashOf(name), offsets, &f.block); err != nil {
			return nil, err
		}
	}
	slices.Sort(offsets)
	offsets = slices.Compact(offsets) // two names may have the same hash
	if f.q.Location != "" && len(offsets) < fullReadThreshold {
		return offsets, nil
	}
	if p.messages, err = p.messages.load(); err != nil {
		return nil, err
	}
	if p.all, err = p.readFrames(); err != nil {
		return nil, err
	}
	if f.q.Location == "" {
		offsets = p.messages.offsets()
	}
	return offsets, nil
}

// candidate adds the message of the step at the given position, if that is the message's newest
// matching step.
func (f *finder) candidate(at position) (full bool, err error) {
	payload, err := f.payload(at)
	if payload == nil || err != nil {
		return false, err
	}
	h, err := decodeHead(payload)
	if err != nil || !f.wanted(h) {
		return false, nil
	}
	message := append([]byte(nil), h.message...) // the next read overwrites the payload
	if newest, err := f.isNewest(message, at); !newest || err != nil {
		return false, err
	}
	return f.gather(message)
}

// isNewest reports whether the step at the given position is the message's newest matching step.
// Most candidates are rejected here, so it searches only the same and newer parts.
func (f *finder) isNewest(message []byte, at position) (bool, error) {
	if err := f.locate(message, at.part); err != nil {
		return false, err
	}
	for _, p := range f.places {
		payload, err := f.payload(p)
		if err != nil {
			return false, err
		}
		if h, err := decodeHead(payload); err == nil && string(h.message) == string(message) && f.wanted(h) {
			return p == at, nil
		}
	}
	return false, nil
}

// wanted reports whether the step matches the query's location, time and keys.
func (f *finder) wanted(h head) bool {
	inPeriod := h.at >= f.since && h.at < f.until
	atLocation := len(f.locations) == 0 || slices.Contains(f.locations, string(h.location))
	hasKey := len(f.keys) == 0 || f.keys[string(h.key)]
	return inPeriod && atLocation && hasKey
}

// gather collects the message's steps, and adds its record to the result if one of them
// matches. full reports that the result is full.
func (f *finder) gather(message []byte) (full bool, err error) {
	if err := f.locate(message, 0); err != nil {
		return false, err
	}
	// If there are too many steps, keep the newest ones and the first, which describes the message.
	omitted := max(len(f.places)-maxSteps, 0)
	if omitted > 0 {
		f.places = slices.Delete(f.places, maxSteps-1, len(f.places)-1)
	}
	steps := make([]Entry, 0, len(f.places))
	selected, bytes := false, 0
	for _, p := range slices.Backward(f.places) {
		payload, err := f.payload(p)
		if err != nil {
			return false, err
		}
		h, err := decodeHead(payload)
		if err != nil || string(h.message) != string(message) {
			continue
		}
		st, err := decodeEntry(payload)
		if err != nil {
			f.s.noteDamaged(f.parts[p.part].segment, p.offset)
			continue
		}
		selected = selected || f.wanted(h)
		bytes += len(payload)
		steps = append(steps, st)
	}
	if !selected {
		return false, nil
	}
	return f.take(newRecord(steps, omitted), bytes), nil
}

// locate sets f.places to the positions of a message's steps, newest first, searching back to
// part number oldest. The result may include steps of other messages with the same hash.
func (f *finder) locate(message []byte, oldest int) (err error) {
	f.places = f.places[:0]
	hash := hashOf(message)
	for i := len(f.parts) - 1; i >= oldest; i-- {
		p := &f.parts[i]
		if !p.filter.has(hash) {
			continue
		}
		if f.offsets, err = p.messages.find(hash, f.offsets[:0], &f.block); err != nil {
			return fmt.Errorf("read %s: %w", p.path, err)
		}
		for _, off := range slices.Backward(f.offsets) {
			f.places = append(f.places, position{i, off})
		}
	}
	return nil
}

// payload reads a step. The result is valid until the next call, and nil if the step is
// damaged.
func (f *finder) payload(at position) ([]byte, error) {
	b, err := f.read(at)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", f.parts[at.part].path, err)
	}
	payload, _, err := frame(b)
	if err != nil {
		f.s.noteDamaged(f.parts[at.part].segment, at.offset)
		return nil, nil
	}
	return payload, nil
}

// read returns the data at the given position, including a complete frame if there is one.
func (f *finder) read(at position) ([]byte, error) {
	p := &f.parts[at.part]
	if at.offset >= p.end {
		return nil, nil
	}
	if p.all != nil {
		return p.all[min(at.offset, int64(len(p.all))):], nil
	}
	most := min(p.end-at.offset, int64(len(f.buf)))
	b, err := f.readAt(p, at.offset, min(most, firstRead))
	if err != nil || len(b) < frameHeader {
		return b, err
	}
	whole := frameHeader + int64(binary.LittleEndian.Uint32(b))
	if whole <= int64(len(b)) {
		return b, nil
	}
	return f.readAt(p, at.offset, min(most, whole))
}

// readAt reads the given number of bytes, or fewer if the file was truncated.
func (f *finder) readAt(p *part, offset, bytes int64) ([]byte, error) {
	n, err := p.file.ReadAt(f.buf[:bytes], offset)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return f.buf[:n], err
}

// take adds the record if it matches the query, and reports whether the result is full.
func (f *finder) take(r Record, bytes int) (full bool) {
	if !strings.HasPrefix(r.Message, f.q.IDPrefix) || f.q.WithoutChecksum && !r.LacksChecksum() {
		return false
	}
	if !f.words.IsEmpty() && !f.words.Matches(r.fields()) {
		return false
	}
	if f.q.Match != nil && !f.q.Match(&r) {
		return false
	}
	if len(f.found) == f.q.Limit || len(f.found) > 0 && f.bytes+bytes > maxAnswer {
		f.truncated = true
		return true
	}
	f.found, f.bytes = append(f.found, r), f.bytes+bytes
	return false
}
