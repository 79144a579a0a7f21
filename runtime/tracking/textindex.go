package tracking

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/searchable"
)

// A segment's text index has one line for each step that introduces a message:
//
//	the searchable fields    as [search.Field.Append] encodes them, each followed by a zero byte
//	the step's offset        8 letters from A to P, so no search text matches it
//	a line feed
//
// A step that adds properties, an error or a receipt has a line with only those. Its offset is that of
// the message's arrival, or its own if the message arrived in another segment.
//
// The index is a fraction of the segment's size, so a substring search can scan all of it. The index of a
// closed segment is cached in a file next to it, followed by a CRC-32C. A missing or corrupt file
// only makes searches slower.
const (
	// textSuffix has the version of the format, so that each release rebuilds the indexes of others.
	textSuffix   = ".v4.text"
	offsetDigits = 8
	// noChecksum starts the line of a step that lacks one. No encoded field has this byte.
	noChecksum = "\x01"
	// dedupeWithin limits the search for a value among the earlier values of its line.
	dedupeWithin = 256
	sampleBytes  = 8 << 10
)

// introduces reports whether a step of this kind can be the first that a node has of a message.
func introduces(kind string) bool { return kind == Received || kind == Suspended }

// addsText reports whether a later step of this kind can have searchable text.
func addsText(kind string) bool {
	return kind == Processed || kind == Sent || kind == Failed || hasRemark(kind)
}

func hasRemark(kind string) bool {
	return kind == Dropped || kind == Discarded || kind == apitypes.StepAcknowledged
}

// kindOf returns the kind of an encoded step, or nil if its head is damaged.
func kindOf(payload []byte) []byte {
	if len(payload) < 8 {
		return nil
	}
	r := reader[[]byte]{rest: payload[8:]}
	_, _, _ = r.bytes(), r.bytes(), r.bytes()
	return r.bytes()
}

// indexer builds the text index of a segment.
type indexer struct {
	skimmer
	index    []byte
	arrivals map[string]int64 // the offset of each message that the segment has introduced so far
	fields   searchable.Fields
}

// add appends the line of the step at the given offset, if it has one.
func (x *indexer) add(payload []byte, offset int64) {
	if kind := kindOf(payload); !introduces(string(kind)) && !addsText(string(kind)) {
		return
	}
	e, err := x.skim(payload)
	if err != nil {
		return
	}
	x.fields = x.fields[:0]
	if introduces(e.Kind) {
		x.arrivals[e.Message] = offset
		x.fields.Identity(e.Message, e.Name, e.Key)
	} else {
		offset = cmp.Or(x.arrivals[e.Message], offset)
	}
	e.addFields(&x.fields)
	b, start := x.index, len(x.index)
	if e.lacksChecksum() {
		b = append(b, noChecksum...)
	}
	for _, field := range x.fields {
		end := len(b)
		if b = field.Append(b); bytes.Contains(b[start:min(end, start+dedupeWithin)], b[end:]) {
			b = b[:end]
		} else {
			b = append(b, 0)
		}
	}
	if len(b) == start {
		return
	}
	for i := offsetDigits - 1; i >= 0; i-- {
		b = append(b, 'A'+byte(offset>>(4*i)&0xf))
	}
	x.index = append(b, '\n')
}

// matchingOffsets appends the offsets of the steps whose line contains the needle.
func matchingOffsets(offsets []int64, index, needle []byte) []int64 {
	anchor := rarestByte(needle, index[:min(len(index), sampleBytes)])
	for from := 0; from < len(index); {
		at := bytes.Index(index[from:], needle[anchor:])
		if at < 0 {
			break
		}
		if at += from; !bytes.HasSuffix(index[:at], needle[:anchor]) {
			from = at + 1
			continue
		}
		end := at + bytes.IndexByte(index[at:], '\n')
		if end < max(at, offsetDigits) {
			break
		}
		var offset int64
		for _, c := range index[end-offsetDigits : end] {
			offset = offset<<4 | int64((c-'A')&0xf)
		}
		offsets, from = append(offsets, offset), end+1
	}
	return offsets
}

// rarestByte returns the position of the byte of text that is rarest in the sample. A search that
// starts with that byte is several times faster than one that starts with a common digit.
func rarestByte(text, sample []byte) (at int) {
	var counts [256]int
	for _, c := range sample {
		counts[c]++
	}
	for i, c := range text {
		if counts[c] < counts[text[at]] {
			at = i
		}
	}
	return at
}

// readFrames reads the part's file up to the end of its frames.
func (p *part) readFrames() ([]byte, error) {
	all := make([]byte, p.end)
	n, err := p.file.ReadAt(all, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return all[:n], nil // shorter if the file was truncated
}

// buildIndex appends the part's text index to b. It skips corrupt steps.
func (s *Store) buildIndex(p *part, b []byte) ([]byte, error) {
	all, err := p.readFrames()
	if err != nil {
		return nil, err
	}
	x := indexer{index: b, arrivals: map[string]int64{}}
	for at := len(segmentMagic); at < len(all); {
		payload, length := nextFrame(all[at:])
		if payload == nil {
			s.noteDamaged(p.segment, int64(at))
		}
		x.add(payload, int64(at))
		at += length
	}
	if int64(len(all)) < p.end {
		s.noteDamaged(p.segment, int64(len(all)))
	}
	return x.index, nil
}

// nextFrame returns the payload and length of the frame at the start of b. If b does not start
// with an intact frame, it returns no payload and the distance to the next one, or to the end.
func nextFrame(b []byte) (payload []byte, length int) {
	for skipped := range b {
		if payload, length, err := frame(b[skipped:]); err == nil && skipped == 0 {
			return payload, length
		} else if err == nil {
			return nil, skipped
		}
	}
	return nil, len(b)
}

// indexChecksum also covers the segment's identity, because segment numbers can be reused.
func (p *part) indexChecksum(index []byte) uint32 {
	return crc32.Update(uint32(p.end^p.newest), castagnoli, index)
}

// loadIndex returns the part's text index. It reuses the memory of b.
func (s *Store) loadIndex(p *part, b []byte) ([]byte, error) {
	if end := p.indexBytes - crc32.Size; end >= 0 {
		if f, err := os.Open(indexPath(p.path)); err == nil {
			defer f.Close()
			b = slices.Grow(b[:0], int(p.indexBytes))[:p.indexBytes]
			if _, err := io.ReadFull(f, b); err == nil && p.indexChecksum(b[:end]) == binary.LittleEndian.Uint32(b[end:]) {
				return b[:end], nil
			}
		}
	}
	return s.buildIndex(p, b[:0])
}

func indexPath(segment string) string { return strings.TrimSuffix(segment, segmentSuffix) + textSuffix }

// loadIndexes finds the cached indexes of closed segments, and deletes all others.
func (s *Store) loadIndexes() error {
	entries, err := os.ReadDir(s.cfg.Dir)
	if err != nil {
		return err
	}
	closed := map[string]*segment{}
	for _, g := range s.segments {
		if g.closed && g.file != nil {
			closed[indexPath(g.path)] = g
		}
	}
	for _, e := range entries {
		path := filepath.Join(s.cfg.Dir, e.Name())
		if filepath.Ext(path) != filepath.Ext(textSuffix) {
			continue
		}
		if info, err := e.Info(); err == nil && closed[path] != nil && info.Size() >= crc32.Size && info.Size() < largestSegment {
			closed[path].indexed, closed[path].indexBytes = true, info.Size()
		} else {
			_ = os.Remove(path) // it is overwritten if it is ever needed
		}
	}
	return nil
}

// indexNext caches the text index of the newest closed segment that has none, and reports whether
// there was one. It handles one segment at a time so that new steps are written in between.
func (w *writer) indexNext() bool {
	w.mu.Lock()
	var p part
	for _, g := range w.segments {
		if g.closed && g.file != nil && !g.indexed {
			p = part{segment: g, end: g.size, newest: g.newest}
		}
	}
	if p.segment == nil {
		w.mu.Unlock()
		return false
	}
	p.indexed = true // also after an error: searches do not depend on the file
	p.refs++
	w.mu.Unlock()
	defer w.release([]part{p})
	index, err := w.buildIndex(&p, make([]byte, 0, p.end/4))
	if err == nil {
		index = binary.LittleEndian.AppendUint32(index, p.indexChecksum(index))
		w.mu.Lock()
		p.segment.indexBytes = int64(len(index))
		w.evictLocked()
		w.mu.Unlock()
		err = os.WriteFile(indexPath(p.path), index, 0o600)
	}
	if err != nil {
		_ = os.Remove(indexPath(p.path)) // the next start tries again
		w.unwritable(err)
	}
	return true
}
