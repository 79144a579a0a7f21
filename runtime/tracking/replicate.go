package tracking

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
)

// MaxBatch is the maximum size of a batch of steps, in bytes.
const MaxBatch = 1 << 20

// Cursor identifies the last step that a replica has. The zero value means that it has none.
//
// A step has the same bytes in both stores, so a replica derives its cursor from its own last
// step. No separate state can get out of sync when either side crashes or loses its disk.
type Cursor struct {
	Message  string
	Checksum uint32
	// Segment and Offset are the step's position in the original, or 0. They save a lookup.
	Segment uint64
	Offset  int64
}

func cursorOf(payload []byte, framed []byte) Cursor {
	h, _ := decodeHead(payload) // without a message, the cursor only matches by position
	return Cursor{Message: string(h.message), Checksum: binary.LittleEndian.Uint32(framed[4:])}
}

// ReadBatch returns the steps that were written after the cursor, encoded for [Store.AppendBatch],
// and the cursor of the last one. It starts at the oldest step if the cursor's step does not exist, or at
// the first step of its message if that was erased.
// The batch is empty if there are no more steps.
func (s *Store) ReadBatch(after Cursor) (batch []byte, next Cursor, err error) {
	if err := s.begin(); err != nil {
		return nil, after, err
	}
	defer s.end()
	f := newFinder(s, Query{}, s.snapshot(false))
	defer func() { s.release(f.parts) }()
	hint := position{slices.IndexFunc(f.parts, func(p part) bool { return p.id == after.Segment }), after.Offset}
	from, ok := f.after(after, hint)
	if !ok && after.Message != "" {
		s.release(f.parts)
		f.parts = s.view()
		if err := f.locate([]byte(after.Message), 0); err != nil {
			return nil, after, err
		}
		for i := 0; i < len(f.places) && !ok; i++ {
			if from, ok = f.after(after, f.places[i]); ok {
				after.Segment, after.Offset = f.parts[from.part].id, f.places[i].offset
			}
		}
		if !ok && len(f.places) > 0 && s.cfg.Erased()[after.Message] { // an erasure has changed the step
			from = f.places[len(f.places)-1]
		}
	}
	return f.readBatch(from, after)
}

// after returns the position after the given one, if the cursor's step is there.
func (f *finder) after(c Cursor, at position) (next position, ok bool) {
	if at.part < 0 || at.offset < 0 {
		return position{}, false
	}
	b, _ := f.read(at) // an unreadable step does not match
	payload, length, err := frame(b)
	if err != nil {
		return position{}, false
	}
	if found := cursorOf(payload, b); found.Message != c.Message || found.Checksum != c.Checksum {
		return position{}, false
	}
	return position{at.part, at.offset + int64(length)}, true
}

// readBatch reads the first intact steps at or after a position, from one segment.
func (f *finder) readBatch(from position, last Cursor) (batch []byte, next Cursor, err error) {
	for i, offset := from.part, from.offset; i < len(f.parts); i, offset = i+1, 0 {
		p := &f.parts[i]
		for offset = max(offset, int64(len(segmentMagic))); offset < p.end; offset += MaxBatch {
			chunk := make([]byte, min(p.end-offset, MaxBatch))
			n, err := p.file.ReadAt(chunk, offset)
			if err != nil && !errors.Is(err, io.EOF) {
				return nil, last, fmt.Errorf("read %s: %w", p.path, err)
			}
			if batch, next = intactFrames(chunk[:n]); len(batch) > 0 {
				next.Segment, next.Offset = p.id, offset+next.Offset
				return batch, next, nil
			}
		}
	}
	return nil, last, nil
}

// intactFrames returns the first run of intact frames in b, and the cursor of the last one with its
// offset in b.
func intactFrames(b []byte) (frames []byte, last Cursor) {
	start := 0
	if payload, skipped := nextFrame(b); payload == nil {
		start = skipped
	}
	var lastPayload []byte
	end, lastAt := start, start
	for {
		payload, length, err := frame(b[end:])
		if err != nil {
			break
		}
		lastPayload, lastAt, end = payload, end, end+length
	}
	if end > start {
		last = cursorOf(lastPayload, b[lastAt:])
		last.Offset = int64(lastAt)
	}
	return b[start:end], last
}

// AppendBatch writes a batch from another store's [Store.ReadBatch].
func (s *Store) AppendBatch(ctx context.Context, batch []byte) error {
	steps := 0
	for rest := batch; len(rest) > 0; steps++ {
		payload, length, err := frame(rest)
		if err == nil {
			_, err = decodeHead(payload)
		}
		if err != nil {
			return fmt.Errorf("step %d of the batch is corrupt", steps+1)
		}
		rest = rest[length:]
	}
	lost := s.lost.Load()
	if !s.buf.addFrames(batch, steps) {
		return fmt.Errorf("write to %s: the history is closed or its disk is too slow", s.cfg.Dir)
	}
	if err := s.flush(ctx); err != nil {
		return err
	}
	if s.lost.Load() != lost {
		return fmt.Errorf("write to %s failed; check the disk and its free space", s.cfg.Dir)
	}
	return nil
}

// LastCursor returns the cursor of the last intact step that was written.
func (s *Store) LastCursor() (Cursor, error) {
	if err := s.begin(); err != nil {
		return Cursor{}, err
	}
	defer s.end()
	parts := s.snapshot(false)
	defer s.release(parts)
	for i := len(parts) - 1; i >= 0; i-- {
		all, err := parts[i].readFrames()
		if err != nil {
			return Cursor{}, fmt.Errorf("read %s: %w", parts[i].path, err)
		}
		if frames, last := intactFrames(all[min(len(all), len(segmentMagic)):]); len(frames) > 0 {
			return Cursor{Message: last.Message, Checksum: last.Checksum}, nil
		}
	}
	return Cursor{}, nil
}
