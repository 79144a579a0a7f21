package sdk

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/contract/spooldir"
)

// bufferMemory is the size above which a Buffer moves to a file.
const bufferMemory = 64 << 10

// ErrBufferFailed is wrapped by the errors of [Buffer.Write]. The node's disk is at fault, so a
// listener should tell its sender to try again later.
var ErrBufferFailed = errors.New("cannot buffer the content")

// bufferedBytes is the size of the files of all buffers in this process.
var bufferedBytes atomic.Int64

// Buffer holds content that an adapter needs in full before it can use it, such as an upload. Content
// above 64 KiB goes to the node's spool, within the node's disk limits. It does not survive the process.
//
// The zero value is ready to use, and safe for concurrent use. The caller must close it.
type Buffer struct {
	// space replaces spooldir.Space in tests.
	space func(dir string) (free, total uint64, ok bool)

	mu       sync.RWMutex
	memory   []byte
	file     *os.File
	fileSize int64
	unlinked bool
	closed   bool
}

// Write appends to the content. After an error, the content is as it was before the call.
func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return 0, os.ErrClosed
	}
	if b.fileSize == 0 && len(b.memory)+len(p) <= bufferMemory {
		b.memory = append(b.memory, p...)
		return len(p), nil
	}
	if err := b.spill(p); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrBufferFailed, err)
	}
	return len(p), nil
}

// spill appends the content in memory, and then p, to the file.
func (b *Buffer) spill(p []byte) (err error) {
	if b.file == nil {
		dir := cmp.Or(os.Getenv(spooldir.Env), os.TempDir()) // a test has no spool
		if b.file, err = os.CreateTemp(dir, "fairlead-buffer-"); err != nil {
			return err
		}
		// Unlink the open file where the OS allows it, so that a killed process leaves nothing behind.
		b.unlinked = os.Remove(b.file.Name()) == nil
	}
	if len(b.memory) > 0 {
		p = append(b.memory, p...)
	}
	if err := b.checkSpace(int64(len(p))); err != nil {
		return err
	}
	if _, err := b.file.WriteAt(p, b.fileSize); err != nil {
		return err
	}
	b.memory = nil
	b.setFileSize(b.fileSize + int64(len(p)))
	return nil
}

// checkSpace leaves half of the spool's share of the disk to the runtime, which copies the content.
func (b *Buffer) checkSpace(more int64) error {
	space := b.space
	if space == nil {
		space = spooldir.Space
	}
	dir := filepath.Dir(b.file.Name())
	free, total, known := space(dir)
	used := bufferedBytes.Load()
	limit := spooldir.Limit(int64(free)+used, spooldir.Reserve(total)) / 2
	if known && used+more > limit {
		return fmt.Errorf("not enough disk space in %s; free up space or enlarge the disk", dir)
	}
	return nil
}

func (b *Buffer) setFileSize(size int64) {
	bufferedBytes.Add(size - b.fileSize)
	b.fileSize = size
}

// Size returns the size of the content in bytes.
func (b *Buffer) Size() int64 {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.fileSize + int64(len(b.memory))
}

// ReadAt implements [io.ReaderAt].
func (b *Buffer) ReadAt(p []byte, offset int64) (int, error) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	switch {
	case b.closed:
		return 0, os.ErrClosed
	case b.fileSize > 0:
		return io.NewSectionReader(b.file, 0, b.fileSize).ReadAt(p, offset)
	}
	return bytes.NewReader(b.memory).ReadAt(p, offset)
}

// Reader returns a new reader of the content that has been written so far.
func (b *Buffer) Reader() *io.SectionReader { return io.NewSectionReader(b, 0, b.Size()) }

// Truncate discards all but the first size bytes. size must not be negative.
func (b *Buffer) Truncate(size int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.memory = b.memory[:min(size, int64(len(b.memory)))]
	if size < b.fileSize {
		_ = b.file.Truncate(size) // otherwise the next write reuses the space
		b.setFileSize(size)
	}
}

// Close discards the content. It may be called more than once.
func (b *Buffer) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	b.memory = nil
	if b.file == nil {
		return nil
	}
	err := b.file.Close()
	if !b.unlinked {
		err = errors.Join(err, os.Remove(b.file.Name()))
	}
	b.file = nil
	b.setFileSize(0)
	return err
}
