package pipeline

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// entry is a message or part between two steps. Its kind is PASSED, DROPPED or FAILED; with the
// last two, Name is the label of the responsible step, and Position is within the entry. Context holds
// only the properties that steps have set.
type entry = adapterpb.StepResult

// memoryBytes is how much of an entryList stays in memory.
const memoryBytes = 512 << 10

// entryList is the output of one step. It moves to a file once it is large.
type entryList struct {
	dir string
	listSize

	memory   []*entry
	path     string // empty while the entries are in memory
	file     *os.File
	buffered *bufio.Writer
	encoded  []byte // reused by write
}

type listSize struct {
	count int
	bytes int64 // the size that the entries have, or would have, in the file
}

func (l *entryList) add(e *entry) error {
	l.count++
	l.bytes += int64(protowire.SizeBytes(e.SizeVT()))
	l.memory = append(l.memory, e)
	if l.path == "" && (l.bytes <= memoryBytes || l.count == 1) {
		return nil
	}
	if err := l.spill(); err != nil {
		return fmt.Errorf("write to the spool: %w", err)
	}
	return nil
}

func (l *entryList) spill() (err error) {
	if l.path == "" {
		if err = os.MkdirAll(l.dir, 0o700); err != nil {
			return err
		}
		if l.file, err = os.CreateTemp(l.dir, "parts-"); err != nil {
			return err
		}
		l.path, l.buffered = l.file.Name(), bufio.NewWriterSize(l.file, 64<<10)
	}
	for _, e := range l.memory {
		if err := l.write(e); err != nil {
			return err
		}
	}
	clear(l.memory)
	l.memory = l.memory[:0]
	return nil
}

// write is like protodelim.MarshalTo, which would allocate a copy of every entry's content.
func (l *entryList) write(e *entry) (err error) {
	size := e.SizeVT()
	prefix := protowire.AppendVarint(l.encoded[:0], uint64(size))
	l.encoded = slices.Grow(prefix, size)[:len(prefix)+size]
	if _, err = e.MarshalToSizedBufferVT(l.encoded[len(prefix):]); err != nil {
		return err
	}
	_, err = l.buffered.Write(l.encoded)
	return err
}

// finish must be called after the last add, even if that failed.
func (l *entryList) finish() error {
	if l.file == nil {
		return nil
	}
	err := errors.Join(l.buffered.Flush(), l.file.Close())
	l.file, l.buffered, l.encoded = nil, nil, nil
	if err != nil {
		return fmt.Errorf("write to the spool: %w", err)
	}
	return nil
}

func (l *entryList) remove() {
	if l.path != "" {
		_ = os.Remove(l.path) // the caller of Run removes the whole directory later
	}
}

func (l *entryList) all() iter.Seq2[*entry, error] {
	return func(yield func(*entry, error) bool) {
		if l.path == "" {
			for _, e := range l.memory {
				if !yield(e, nil) {
					return
				}
			}
		} else if err := l.readFile(yield); err != nil {
			yield(nil, fmt.Errorf("read the spool: %w", err))
		}
	}
}

func (l *entryList) readFile(yield func(*entry, error) bool) error {
	f, err := os.Open(l.path)
	if err != nil {
		return err
	}
	defer f.Close()
	r := bufio.NewReaderSize(f, 64<<10)
	var encoded bytes.Buffer
	for range l.count {
		e, err := readEntry(r, &encoded)
		if errors.Is(err, io.EOF) {
			return io.ErrUnexpectedEOF
		} else if err != nil {
			return err
		}
		if !yield(e, nil) {
			break
		}
	}
	return nil
}

// readEntry reads what write has written. The entry keeps no reference to encoded.
func readEntry(r *bufio.Reader, encoded *bytes.Buffer) (*entry, error) {
	size, err := binary.ReadUvarint(r)
	if err != nil {
		return nil, err
	}
	encoded.Reset()
	if _, err := io.CopyN(encoded, r, int64(size)); err != nil {
		return nil, err
	}
	e := &entry{}
	return e, e.UnmarshalVT(encoded.Bytes())
}
