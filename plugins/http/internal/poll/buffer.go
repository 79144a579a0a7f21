package poll

import (
	"fmt"
	"io"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/sdk"
)

// quota limits the total size of a location's buffers.
type quota struct {
	limit int64
	used  atomic.Int64
}

// buffer holds the responses of one poll. Items are read from it, because the
// server may answer differently the next time. The last release deletes it.
type buffer struct {
	content sdk.Buffer
	size    int64
	quota   *quota
	users   atomic.Int64
}

func newBuffer(q *quota) *buffer {
	b := &buffer{quota: q}
	b.retain()
	return b
}

// Write appends to the buffer.
func (b *buffer) Write(p []byte) (int, error) {
	if b.quota.used.Load()+int64(len(p)) > b.quota.limit {
		return 0, fmt.Errorf("the responses exceed the limit of %d bytes; increase max_buffered", b.quota.limit)
	}
	n, err := b.content.Write(p)
	b.size += int64(n)
	b.quota.used.Add(int64(n))
	return n, err
}

// truncate discards everything from offset on.
func (b *buffer) truncate(offset int64) {
	b.content.Truncate(offset)
	b.quota.used.Add(offset - b.size)
	b.size = offset
}

func (b *buffer) retain() { b.users.Add(1) }

func (b *buffer) release() {
	if b == nil || b.users.Add(-1) > 0 {
		return
	}
	b.quota.used.Add(-b.size)
	_ = b.content.Close()
}

// section is a response or a record in a buffer.
type section struct {
	buffer       *buffer
	offset, size int64
}

func (s section) reader() io.Reader { return io.NewSectionReader(&s.buffer.content, s.offset, s.size) }

// discard frees the section and everything after it.
func (s section) discard() { s.buffer.truncate(s.offset) }

// copyTo appends the section to another buffer.
func (s section) copyTo(b *buffer) (section, error) {
	copied := section{buffer: b, offset: b.size, size: s.size}
	_, err := io.Copy(b, s.reader())
	return copied, err
}

// content keeps the buffer until the content is closed.
func (s section) content(contentType string) *sdk.Content {
	s.buffer.retain()
	return &sdk.Content{
		Parts: func(yield func(sdk.Part, error) bool) {
			yield(sdk.Part{ContentType: contentType, Reader: s.reader()}, nil)
		},
		Close: func() error { s.buffer.release(); return nil },
	}
}
