package listener

import (
	"context"
	"errors"
	"io"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/sdk"
)

// maxInMemory is the size above which a body counts against max_buffered.
const maxInMemory = 64 << 10

var errNoSpace = errors.New("max_buffered is used up")

// body holds a request body.
type body struct {
	diskSpace *semaphore.Weighted
	size      int64
	content   sdk.Buffer
	reserved  int64 // of diskSpace
}

// Write implements io.Writer.
func (b *body) Write(p []byte) (int, error) {
	b.size += int64(len(p))
	if b.size > maxInMemory {
		// Space is reserved as data arrives, because a Content-Length costs the client nothing.
		if !b.diskSpace.TryAcquire(b.size - b.reserved) {
			return 0, errNoSpace
		}
		b.reserved = b.size
	}
	return b.content.Write(p)
}

func (b *body) reader() *io.SectionReader { return b.content.Reader() }

// opener returns the Open function of a request. Each call reads the content from its start.
func opener(name, contentType string, content *io.SectionReader) func(context.Context) (*sdk.Content, error) {
	return func(context.Context) (*sdk.Content, error) {
		part := sdk.Part{Name: name, ContentType: contentType, Reader: io.NewSectionReader(content.Outer())}
		return &sdk.Content{Parts: func(yield func(sdk.Part, error) bool) { yield(part, nil) }}, nil
	}
}

// discard may be called more than once.
func (b *body) discard() {
	_ = b.content.Close() // the node empties its spool at the next start
	if b.reserved > 0 {
		b.diskSpace.Release(b.reserved)
	}
	b.reserved = 0
}
