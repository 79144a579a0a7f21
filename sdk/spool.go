package sdk

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// inlineCap limits content that is passed in memory, even if the runtime allows more. The content
// must also fit into the gRPC message that carries it on to a send port.
const inlineCap = 8 << 20

// readRequest describes how to read an item.
type readRequest struct {
	key string
	// size is the expected size in bytes, or -1 if it is unknown.
	size               int64
	sizeIs             SizeKind
	pushed, inspection bool
	dropped            []Dropped
	// createsDir means that dir may not exist yet.
	createsDir bool
	// dir is the directory for parts that do not fit into inlineMax bytes of memory.
	dir       string
	inlineMax int64
	// max is the maximum number of bytes to read, or 0 for no limit.
	max int64
}

func newReadRequest(t *adapterpb.Take, it Item) readRequest {
	return readRequest{
		key: t.GetKey(), size: it.Size, sizeIs: it.SizeIs, dropped: it.Dropped, createsDir: it.Mutable,
		dir: t.GetSpoolDir(), inlineMax: t.GetInlineMax(), max: t.GetMaxBytes(), inspection: t.GetInspection(),
	}
}

// read opens an item and reads its whole content, into memory or into the spool.
func (e *endpoint) read(ctx context.Context, request readRequest, open func(context.Context) (*Content, error)) (*adapterpb.Content, error) {
	sp := &spooler{dir: request.dir, createsDir: request.createsDir, inlineLeft: min(request.inlineMax, inlineCap), max: request.max, expected: request.size}
	sp.inspection = request.inspection
	out := &adapterpb.Content{Location: e.name, Key: request.key}
	err := e.callUnlessThrottled(ctx, "read", readTimeout, func(ctx context.Context) error {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		ctx = context.WithValue(ctx, spoolerKey{}, sp)
		sp.ctx = ctx
		defer sp.watch(e.timeout(stallTimeout), cancel)()

		c, err := open(ctx)
		if err != nil {
			return withCause(ctx, err)
		}
		if c == nil || c.Parts == nil {
			return errors.New("the adapter returned no content and no error")
		}
		out.Context = wireContext(c.Context)
		out.Digest = uint64(c.Digest)
		out.Unversioned = c.Unversioned
		// A sink is told the size before the content, so only content of known size is streamed.
		sizeKnown := request.size >= 0 && request.sizeIs != Estimated
		if c.single && sizeKnown {
			sp.announce = func(path string, available int64) { e.emit(e.readProgress(out, path, request.size, available)) }
		}
		if out.Parts, err = sp.parts(c); err != nil {
			return withCause(ctx, err)
		}
		out.Gone = sp.removedByRead
		out.Dropped = e.wireDropped(slices.Concat(request.dropped, c.Dropped))
		return request.compare(out.Parts) // last, because an error from Close is more informative
	})
	if err != nil {
		sp.discard()
		return nil, err
	}
	return out, nil
}

// IsInspection reports whether an item is being opened for an operator, and not for delivery. A source
// that has refused the item with [Permanent] should then return whatever content it has.
func IsInspection(ctx context.Context) bool {
	sp, ok := ctx.Value(spoolerKey{}).(*spooler)
	return ok && sp.inspection
}

// spooler reads the parts of one item.
type spooler struct {
	ctx        context.Context // context of the read
	dir        string
	createsDir bool
	inspection bool
	inlineLeft int64
	max        int64 // 0: no limit
	expected   int64 // the size of the body, if it is known
	read       int64
	files      []string
	// progress is the time of the last successful read, relative to began.
	progress atomic.Int64
	began    time.Time
	// announce reports to the runtime how many bytes of the only part are available. It is nil
	// if the part is not streamed.
	announce func(path string, available int64)
	// announced means that the first report has been sent.
	announced bool
	// removedByRead means that the source no longer has the item.
	removedByRead bool
}

// watch cancels the read if it stalls. It checks progress only when the timer fires, which is
// cheaper than resetting the timer on every Read.
func (s *spooler) watch(limit time.Duration, cancel context.CancelCauseFunc) (stop func()) {
	s.began = time.Now()
	var mu sync.Mutex
	var timer *time.Timer
	stopped := false
	checkStall := func() {
		mu.Lock()
		defer mu.Unlock()
		left := limit - (time.Since(s.began) - time.Duration(s.progress.Load()))
		switch {
		case stopped:
		case left > 0:
			timer.Reset(left)
		default:
			cancel(fmt.Errorf("read made no progress for %s", limit))
		}
	}
	mu.Lock()
	timer = time.AfterFunc(limit, checkStall)
	mu.Unlock()
	return func() {
		mu.Lock()
		defer mu.Unlock()
		stopped = true
		timer.Stop()
	}
}

func (s *spooler) parts(c *Content) (parts []*adapterpb.Part, err error) {
	defer func() {
		// Call Close even after a panic. It may detect truncation, so the content is complete
		// only if Close succeeds.
		if c.Close == nil {
			return
		}
		closeErr := c.Close()
		if errors.Is(closeErr, ErrGivenOnce) {
			s.removedByRead = true
			closeErr = nil
		}
		if err == nil && closeErr != nil {
			parts = nil
			err = fmt.Errorf("end of content: %w", closeErr)
		}
	}()
	for p, err := range c.Parts {
		if err != nil {
			return nil, err
		}
		part, err := s.part(p, len(parts))
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
	}
	if len(parts) == 0 {
		return nil, errors.New("adapter bug: Content.Parts must yield at least one part")
	}
	return parts, nil
}

func (s *spooler) part(p Part, n int) (*adapterpb.Part, error) {
	if p.Reader == nil {
		return nil, fmt.Errorf("part %d has no reader", n)
	}
	out := &adapterpb.Part{Name: escapeInvalid(p.Name), ContentType: escapeInvalid(p.ContentType)}
	r := &sourceReader{r: p.Reader, s: s}
	var head bytes.Buffer
	expectInline := s.expected >= 0 && s.expected <= s.inlineLeft
	if n == 0 && expectInline {
		head.Grow(int(s.expected) + bytes.MinRead) // avoids growing in steps
	}
	size, err := head.ReadFrom(io.LimitReader(r, s.inlineLeft+1))
	if err != nil {
		return nil, err
	}
	if size <= s.inlineLeft {
		s.inlineLeft -= size
		sum := sha256.Sum256(head.Bytes())
		out.Size = size
		out.Sha256 = sum[:]
		out.Content = &adapterpb.Part_Inline{Inline: head.Bytes()}
		return out, nil
	}
	hash := newHasher()
	defer func() { out.Sha256 = hash.sum() }()
	path, size, err := s.spool(n, io.MultiReader(&head, r), hash)
	if err != nil {
		return nil, err
	}
	out.Size = size
	out.Content = &adapterpb.Part_Spooled{Spooled: path}
	return out, nil
}

func (s *spooler) spool(n int, r io.Reader, hash *hasher) (path string, size int64, err error) {
	if s.dir == "" {
		return "", 0, s.tooLargeError(s.read - 1)
	}
	if s.createsDir {
		if err := os.MkdirAll(s.dir, 0o700); err != nil {
			return "", 0, spoolFailed(err)
		}
	}
	path = filepath.Join(s.dir, fmt.Sprintf("part-%d", n))
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return "", 0, spoolFailed(err)
	}
	s.files = append(s.files, path)
	size, err = s.fill(f, r, hash)
	if closeErr := f.Close(); err == nil && closeErr != nil {
		err = spoolFailed(closeErr)
	}
	return path, size, err
}

const (
	// announceEvery is the number of bytes between progress reports.
	announceEvery = 4 << 20
	// maxStreamingWait delays streaming until the rest of the content is expected within this
	// time, so that a slow source does not tie up the destination's connections.
	maxStreamingWait = 30 * time.Second
)

// fill copies into the file and reports the progress.
func (s *spooler) fill(f *os.File, r io.Reader, hash *hasher) (size int64, err error) {
	for {
		chunk := hash.buffer()
		n, readErr := r.Read(chunk[:min(copyBuffer, announceEvery-size%announceEvery)])
		hash.add(chunk[:n])
		if _, err := f.Write(chunk[:n]); err != nil {
			return size, spoolFailed(err)
		}
		size += int64(n)
		switch {
		case readErr == io.EOF: // a wrapped io.EOF is a failure, not the end
			return size, nil
		case readErr != nil:
			return size, readErr
		case n > 0 && size%announceEvery == 0:
			s.reportProgress(f.Name(), size)
		}
	}
}

func (s *spooler) reportProgress(path string, available int64) {
	if s.announce == nil {
		return
	}
	if !s.announced {
		left := s.expected - available
		rest := time.Duration(float64(time.Since(s.began)) * float64(left) / float64(available))
		if left < announceEvery || rest > maxStreamingWait {
			return
		}
		s.announced = true
	}
	s.announce(path, available)
}

// spoolFailed marks an error from the node's own disk, such as a full disk. The endpoint backs
// off until the disk recovers, and no item is suspended.
func spoolFailed(err error) error { return Disconnected(fmt.Errorf("spool: %w", err)) }

// discard deletes the files of a failed read, so that a retry can use the same directory. The
// runtime deletes the directory in any case.
func (s *spooler) discard() {
	for _, f := range s.files {
		_ = os.Remove(f)
	}
}

// spoolerKey is the context key of the spooler that reads an item.
type spoolerKey struct{}

// Progressed resets the two-minute stall timeout of a read. A source that must download the
// whole item before Open returns should call it as data arrives. ctx is the context passed to
// Open. A sink can call it with the context of a send, to show that the send is not stalled.
func Progressed(ctx context.Context) {
	if c, ok := ctx.Value(watchedCallKey{}).(*watchedCall); ok {
		c.noteProgress()
	}
	if s, ok := ctx.Value(spoolerKey{}).(*spooler); ok {
		s.progress.Store(int64(time.Since(s.began)))
	}
}

// sourceReader counts the bytes read. It fails at the size limit or when the context is done.
type sourceReader struct {
	r io.Reader
	s *spooler
}

func (m *sourceReader) Read(b []byte) (int, error) {
	if m.s.ctx.Err() != nil {
		return 0, context.Cause(m.s.ctx)
	}
	n, err := m.r.Read(b)
	if n > 0 {
		m.s.progress.Store(int64(time.Since(m.s.began)))
	}
	m.s.read += int64(n)
	if m.s.max > 0 && m.s.read > m.s.max {
		return n, m.s.tooLargeError(m.s.max)
	}
	return n, err
}
