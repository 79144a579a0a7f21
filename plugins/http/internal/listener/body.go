package listener

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/sdk"
)

// maxInMemory is the size above which a body goes to a temporary file.
const maxInMemory = 64 << 10

var (
	errNoSpace  = errors.New("max_buffered is used up")
	errTempFile = errors.New("write a temporary file")
)

var copyBuffers = sync.Pool{New: func() any { return new([32 << 10]byte) }}

// receive reads a request's whole body into b and into the hashes.
func (l *location) receive(w http.ResponseWriter, r *http.Request, b *body, hashes []io.Writer) *problem {
	if r.ContentLength == 0 {
		return nil
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(l.p.ReadTimeout.D()))
	buffer := copyBuffers.Get().(*[32 << 10]byte)
	defer copyBuffers.Put(buffer)
	_, err := io.CopyBuffer(io.MultiWriter(append(hashes, b)...), http.MaxBytesReader(w, r.Body, l.p.MaxBodySize), buffer[:])
	var tooLarge *http.MaxBytesError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &tooLarge):
		return l.tooLarge()
	case errors.Is(err, errNoSpace):
		return problemNoSpace
	case errors.Is(err, errTempFile):
		l.env.Log.Warn("cannot buffer a request body; check the free space in the node's TMPDIR", "error", err)
		return problemNoSpace
	case errors.Is(err, os.ErrDeadlineExceeded):
		return problemSlowBody
	}
	return problemTruncated
}

// body holds a request body, in memory or in a temporary file.
type body struct {
	diskSpace *semaphore.Weighted
	size      int64
	memory    []byte
	file      *os.File
	unlinked  bool
	reserved  int64 // of diskSpace
}

// Write implements io.Writer.
func (b *body) Write(p []byte) (int, error) {
	b.size += int64(len(p))
	if b.size <= maxInMemory {
		b.memory = append(b.memory, p...)
		return len(p), nil
	}
	// Space is reserved as data arrives, because a Content-Length costs the client nothing.
	if !b.diskSpace.TryAcquire(b.size - b.reserved) {
		return 0, errNoSpace
	}
	b.reserved = b.size
	if err := b.spill(p); err != nil {
		return 0, fmt.Errorf("%w: %w", errTempFile, err)
	}
	return len(p), nil
}

func (b *body) spill(p []byte) (err error) {
	if b.file == nil {
		if b.file, err = os.CreateTemp("", "fairlead-http-"); err != nil {
			return err
		}
		// Unlink the open file where the OS allows it, so that a killed process leaves nothing behind.
		b.unlinked = os.Remove(b.file.Name()) == nil
		p, b.memory = append(b.memory, p...), nil
	}
	_, err = b.file.Write(p)
	return err
}

// opener returns the Open function of the body's request.
func (b *body) opener(contentType string) func(context.Context) (*sdk.Content, error) {
	return func(context.Context) (*sdk.Content, error) {
		part := sdk.Part{ContentType: contentType, Reader: bytes.NewReader(b.memory)}
		if b.file != nil {
			part.Reader = io.NewSectionReader(b.file, 0, b.size)
		}
		return &sdk.Content{Parts: func(yield func(sdk.Part, error) bool) { yield(part, nil) }}, nil
	}
}

func (b *body) discard() {
	if b.file != nil {
		_ = b.file.Close()
		if !b.unlinked {
			_ = os.Remove(b.file.Name())
		}
	}
	if b.reserved > 0 {
		b.diskSpace.Release(b.reserved)
	}
}
