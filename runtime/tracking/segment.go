package tracking

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"time"
)

// A segment's file consists of:
//
//	segmentMagic           8 bytes
//	frames                 see encode.go
//	and, once the segment is closed:
//	tableMark              4 bytes, never the start of a frame
//	table of messages      n entries of 8 bytes
//	table of locations     n entries of 8 bytes
//	end of the frames      8 bytes, an offset
//	n                      8 bytes
//	oldest, newest step    8 bytes each, nanoseconds since 1970
//	CRC-32C of all bytes from the end of the frames up to here, 4 bytes
//	tableMagic             8 bytes
const (
	magicPrefix  = "FLSTEPS" // of every version
	segmentMagic = magicPrefix + "1"
	tableMagic   = "FLTABLE1"
	tableMark    = 0xffffffff
	tailSize     = 8 + 8 + 8 + 8 + 4 + 8
	tablesFixed  = 4 + tailSize
	// largestSegment exceeds the size of every segment that this package writes.
	largestSegment = 64 << 20
)

// errUnknownFormat means that the file is not a segment or was written in another version's format.
var errUnknownFormat = errors.New("unrecognized segment format")

// segment is one file of steps. The store's mutex guards its mutable fields.
type segment struct {
	id   uint64
	path string
	file *os.File // nil if the file is unreadable and only occupies space
	size int64    // end of the frames
	span

	// born is when the active segment was created or, after a restart, the time of its oldest step.
	born int64
	// messages and locations are the active segment's index entries, in step order. They are
	// append-only.
	messages, locations []uint64
	// Fields of a closed segment.
	closed        bool
	messageTable  table
	locationTable table
	filter        bloom
	indexed       bool  // the writer has tried to cache the text index
	indexBytes    int64 // size of that file

	damaged bool // steps are missing or unreadable
	// synced and syncedUntil are the file's valid size and its newest step at the last sync.
	synced, syncedUntil int64

	refs     int   // number of views that read the segment
	dropped  bool  // the last view deletes the file
	replaced bool  // the last view closes the file
	foreign  int64 // size of an unreadable file
}

// disk returns the disk space of the segment once it is closed.
func (g *segment) disk() int64 {
	if g.file == nil {
		return g.foreign
	}
	return g.size + tablesSize(g.n) + g.indexBytes
}

// written returns the size of the file's valid part. It grows with every write.
func (g *segment) written() int64 {
	if g.closed {
		return g.size + tablesSize(g.n)
	}
	return g.size
}

func tablesSize(n int) int64 { return tablesFixed + 2*entrySize*int64(n) }

// span holds a count of steps and their oldest and newest times, in Unix nanoseconds.
type span struct {
	n              int
	oldest, newest int64
}

// add adds n steps with times between oldest and newest.
func (s *span) add(n int, oldest, newest int64) {
	if s.n == 0 || oldest < s.oldest {
		s.oldest = oldest
	}
	if s.n == 0 || newest > s.newest {
		s.newest = newest
	}
	s.n += n
}

// createSegment creates an empty segment.
func createSegment(id uint64, path string, now time.Time) (*segment, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	if _, err := f.WriteString(segmentMagic); err != nil {
		f.Close()
		os.Remove(path)
		return nil, err
	}
	return &segment{id: id, path: path, file: f, size: int64(len(segmentMagic)), born: now.UnixNano()}, nil
}

// openSegment opens an existing file. If the segment was never closed, it scans for complete
// steps. The caller must truncate the file after the last one.
func openSegment(id uint64, path string) (g *segment, found scanResult, err error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, found, err
	}
	defer func() {
		if err != nil {
			f.Close()
		}
	}()
	g = &segment{id: id, path: path, file: f}
	var magic [len(segmentMagic)]byte
	info, err := f.Stat()
	if err != nil {
		return nil, found, err
	}
	if _, err := f.ReadAt(magic[:], 0); err != nil || info.Size() > largestSegment {
		return nil, found, errUnknownFormat
	}
	known := string(magic[:]) == segmentMagic
	if !known && bytes.HasPrefix(magic[:], []byte(magicPrefix)) {
		return nil, found, errUnknownFormat
	}
	if err := g.readTables(info.Size()); err == nil {
		return g, scanResult{whole: true}, nil
	}
	data := make([]byte, info.Size())
	if _, err := f.ReadAt(data, 0); err != nil {
		return nil, found, err
	}
	found = g.scan(data)
	if !known && g.n == 0 {
		return nil, found, errUnknownFormat
	}
	return g, found, nil
}

// scanResult describes the frames of a file.
type scanResult struct {
	// holes is the number of damaged places before the last intact frame.
	holes int
	// whole means that the tables begin after that frame, so no later frame is missing.
	whole bool
}

// scan makes g an active segment with all intact frames in the file's data.
func (g *segment) scan(data []byte) (found scanResult) {
	g.size = int64(len(segmentMagic))
	for at := g.size; at < int64(len(data)); {
		payload, length := nextFrame(data[at:])
		if h, err := decodeHead(payload); err == nil {
			if at > g.size {
				found.holes++
			}
			g.enter(h, at)
			g.size = at + int64(length)
		}
		at += int64(length)
	}
	g.born = g.oldest
	rest := data[g.size:]
	found.whole = len(rest) >= 4 && binary.LittleEndian.Uint32(rest) == tableMark
	return found
}

// enter adds the step at the given offset.
func (g *segment) enter(h head, at int64) {
	g.messages = append(g.messages, entry(hashOf(h.message), at))
	g.locations = append(g.locations, entry(hashOf(h.location), at))
	g.add(1, h.at, h.at)
}

// writeTables writes the tables after the frames, and returns them for [segment.close].
// Until close is called, the tables have no effect, and writeTables may be repeated.
func (g *segment) writeTables() (messages, locations table, filter bloom, err error) {
	m, l := slices.Clone(g.messages), slices.Clone(g.locations)
	slices.Sort(m)
	slices.Sort(l)
	b := make([]byte, 0, tablesSize(g.n))
	b = binary.LittleEndian.AppendUint32(b, tableMark)
	b = appendTable(b, m)
	b = appendTable(b, l)
	b = binary.LittleEndian.AppendUint64(b, uint64(g.size))
	b = binary.LittleEndian.AppendUint64(b, uint64(g.n))
	b = binary.LittleEndian.AppendUint64(b, uint64(g.oldest))
	b = binary.LittleEndian.AppendUint64(b, uint64(g.newest))
	b = binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
	b = append(b, tableMagic...)
	if err := g.file.Truncate(g.size); err != nil {
		return table{}, table{}, nil, err
	}
	if _, err := g.file.WriteAt(b, g.size); err != nil {
		return table{}, table{}, nil, err
	}
	messages, locations, filter = g.tables(b)
	return messages, locations, filter, nil
}

// tables creates the tables from the data after the frames.
func (g *segment) tables(b []byte) (messages, locations table, filter bloom) {
	first, second := 4, 4+g.n*entrySize
	m, l := b[first:second], b[second:second+g.n*entrySize]
	messages = fileTable(m, g.file, g.size+int64(first))
	locations = fileTable(l, g.file, g.size+int64(second))
	filter = newBloom(g.n, func(i int) uint64 { return binary.LittleEndian.Uint64(m[i*entrySize:]) })
	return messages, locations, filter
}

// close turns g into a closed segment.
func (g *segment) close(messages, locations table, filter bloom) {
	g.messageTable, g.locationTable, g.filter = messages, locations, filter
	g.messages, g.locations, g.closed = nil, nil, true
}

// readTables turns g into a closed segment if the file ends with valid tables.
func (g *segment) readTables(fileSize int64) error {
	var tail [tailSize]byte
	if fileSize < int64(len(segmentMagic))+tablesFixed {
		return errDamaged
	}
	if _, err := g.file.ReadAt(tail[:], fileSize-tailSize); err != nil {
		return err
	}
	number := func(i int) int64 { return int64(binary.LittleEndian.Uint64(tail[8*i:])) }
	size, n := number(0), number(1)
	if string(tail[tailSize-8:]) != tableMagic || n < 0 || n > fileSize || size < int64(len(segmentMagic)) ||
		size+tablesSize(int(n)) != fileSize {
		return errDamaged
	}
	b := make([]byte, fileSize-size)
	if _, err := g.file.ReadAt(b, size); err != nil {
		return err
	}
	if crc32.Checksum(b[:len(b)-12], castagnoli) != binary.LittleEndian.Uint32(b[len(b)-12:]) {
		return errDamaged
	}
	g.size, g.n, g.oldest, g.newest = size, int(n), number(2), number(3)
	messages, locations, filter := g.tables(b)
	g.close(messages, locations, filter)
	return nil
}

// foreignSegment represents an unreadable file, which occupies space until it is old enough
// to be deleted.
func foreignSegment(id uint64, path string) *segment {
	g := &segment{id: id, path: path, closed: true, damaged: true}
	if info, err := os.Stat(path); err == nil {
		g.foreign, g.newest = info.Size(), info.ModTime().UnixNano()
	}
	return g
}

// remove closes and deletes the file, and its text index.
func (g *segment) remove() error {
	if g.file != nil {
		if err := g.file.Close(); err != nil {
			return fmt.Errorf("close %s: %w", g.path, err)
		}
	}
	for _, path := range []string{g.path, indexPath(g.path)} {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}
