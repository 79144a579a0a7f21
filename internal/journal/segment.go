package journal

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

const (
	segmentSuffix = ".blocks"
	indexSuffix   = ".index"
	// A segment is closed at these limits, because it is the unit of deletion.
	maxSegmentBytes = 4 << 20
	maxSegmentTime  = 24 * time.Hour
)

// segment describes a file of blocks. It is never modified, so readers need no lock.
type segment struct {
	path    string
	summary *journalpb.Summary
	// blocks is nil once the index file has them.
	blocks []*journalpb.Index_Entry
}

func indexPath(segmentPath string) string {
	return strings.TrimSuffix(segmentPath, segmentSuffix) + indexSuffix
}

// with returns the segment after a block of the given size has been appended.
func (g *segment) with(b *block, size int64) *segment {
	entry := entryOf(b, g.summary.GetSize(), size)
	return &segment{path: g.path, summary: combine(g.summary, entry.Summary), blocks: append(g.blocks, entry)}
}

func entryOf(b *block, offset, size int64) *journalpb.Index_Entry {
	summary := combine(b.summary)
	summary.Size = size
	return &journalpb.Index_Entry{Summary: summary, Offset: offset, Keys: hashesOf(b.records)}
}

func segmentBytes(maxBytes int64) int64 { return min(maxSegmentBytes, maxBytes/16) }

// fullAt returns a size that a journal stays above once it deletes segments to keep within a limit.
func fullAt(limit int64) int64 { return limit - 2*segmentBytes(limit) }

// isFullFor reports whether a block belongs in another segment.
func (g *segment) isFullFor(b *block, maxBytes int64) bool {
	start, end := timesOf(slices.Concat(g.summary.GetSpans(), b.summary.Spans))
	return g.summary.GetSize() >= segmentBytes(maxBytes) || end-start > maxSegmentTime.Milliseconds()
}

// closed writes the index file, and returns the segment without its index in memory. If that fails,
// it returns the segment itself, and the next start rebuilds the index.
func (g *segment) closed() *segment {
	data := appendFrame(appendFrame(nil, g.summary), &journalpb.Index{Blocks: g.blocks})
	if err := durable.Replace(indexPath(g.path), data); err != nil {
		return g
	}
	return &segment{path: g.path, summary: g.summary}
}

// index returns the segment's blocks.
func (g *segment) index() ([]*journalpb.Index_Entry, error) {
	if g.blocks != nil {
		return g.blocks, nil
	}
	index := &journalpb.Index{}
	_, err := readIndexFile(g.path, index)
	return index.Blocks, err
}

// readIndexFile returns a segment's summary, and fills in index unless that is nil.
func readIndexFile(segmentPath string, index *journalpb.Index) (*journalpb.Summary, error) {
	f, err := os.Open(indexPath(segmentPath))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	summary := &journalpb.Summary{}
	r := bufio.NewReader(f)
	if _, err = readFrame(r, summary); err == nil && index != nil {
		_, err = readFrame(r, index)
	}
	if errors.Is(err, io.EOF) {
		err = ErrDamaged
	}
	return summary, err
}

// frame returns a block as it is stored, once its checksum matches.
func (g *segment) frame(e *journalpb.Index_Entry) ([]byte, error) {
	f, err := os.Open(g.path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data := make([]byte, e.GetSummary().GetSize())
	if _, err := f.ReadAt(data, e.GetOffset()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	_, err = readFrame(bytes.NewReader(data), &journalpb.Block{})
	return data, err
}

// verify reads the whole segment.
func (g *segment) verify() error {
	blocks, err := g.index()
	for i := 0; i < len(blocks) && err == nil; i++ {
		_, err = g.frame(blocks[i])
	}
	return err
}

func (g *segment) remove() error {
	_ = os.Remove(indexPath(g.path)) // first, because an index is useless without its segment
	if err := os.Remove(g.path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// openSegment describes a file from its index, or else from its content. A crash or a failed write can
// leave no index or a longer file, so neither counts as damage.
func openSegment(path string) (g *segment, damaged bool, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, false, err
	}
	summary, indexErr := readIndexFile(path, nil)
	if indexErr == nil && info.Size() == summary.GetSize() {
		return &segment{path: path, summary: summary}, false, nil
	}
	g, err = scanSegment(path)
	return g, errors.Is(indexErr, ErrDamaged) || info.Size() < summary.GetSize(), err
}

// scanSegment rebuilds a file's index from the blocks that are intact. The others become missing spans.
// It fails if the file exists and cannot be opened, as when the process is out of file descriptors.
func scanSegment(path string) (*segment, error) {
	var data []byte
	if f, err := os.Open(path); err == nil {
		data, _ = io.ReadAll(f) // what cannot be read is missing too
		_ = f.Close()
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	g := &segment{path: path, blocks: []*journalpb.Index_Entry{}}
	var summaries []*journalpb.Summary
	for offset := int64(0); ; {
		skipped := bytes.Index(data[offset:], []byte(frameMagic))
		if skipped < 0 {
			break
		}
		offset += int64(skipped)
		b, size, err := readBlock(bytes.NewReader(data[offset:]))
		if err != nil {
			offset++
			continue
		}
		entry := entryOf(b, offset, size)
		g.blocks = append(g.blocks, entry)
		summaries = append(summaries, entry.Summary)
		offset += size
	}
	g.summary = combine(summaries...)
	g.summary.Size = int64(len(data))
	return g.closed(), nil
}

// listSegments returns the paths of a directory's segments, and their highest number.
func listSegments(dir string) (paths []string, highest int, _ error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, nil
	}
	for _, e := range entries {
		var number int
		if _, err := fmt.Sscanf(e.Name(), "%d", &number); err != nil {
			continue
		}
		highest = max(highest, number)
		if strings.HasSuffix(e.Name(), segmentSuffix) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, highest, err
}

// writeAt writes data into a file, which it creates if offset is 0, and makes it durable.
func writeAt(path string, offset int64, data []byte) error {
	dir := filepath.Dir(path)
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	flags := os.O_WRONLY
	if offset == 0 {
		flags |= os.O_CREATE
	}
	f, err := os.OpenFile(path, flags, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, offset)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil || offset > 0 {
		return err
	}
	return durable.Directory(dir)
}
