package sdk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Large items are streamed: the source's handler reports how much of the spool file it has
// written, the runtime forwards these reports, and the sink reads up to the reported offset.

// readProgress builds the report that the first available bytes of a spool file can be read.
func (e *endpoint) readProgress(c *adapterpb.Content, path string, size, available int64) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Reading{Reading: &adapterpb.Reading{
		Location: c.GetLocation(), Key: c.GetKey(), Context: c.GetContext(), Available: available,
		Part: &adapterpb.Part{Size: size, Growing: true, Content: &adapterpb.Part_Spooled{Spooled: path}},
	}}}
}

// growthTable tracks the growing content of in-flight sends by call number.
type growthTable struct {
	mu     sync.Mutex
	byCall map[uint64]*growth
}

// begin registers the growing content of a send. It returns nil if the content is complete.
func (a *growthTable) begin(m *adapterpb.Send) *growth {
	for _, p := range m.GetMessage().GetParts() {
		if !p.GetGrowing() {
			continue
		}
		g := &growth{Content: growing.NewContent()}
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.byCall == nil {
			a.byCall = map[uint64]*growth{}
		}
		a.byCall[m.GetCall()] = g
		return g
	}
	return nil
}

func (a *growthTable) end(m *adapterpb.Send) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.byCall, m.GetCall())
}

func (a *growthTable) note(m *adapterpb.Growth) {
	a.mu.Lock()
	g := a.byCall[m.GetCall()]
	a.mu.Unlock()
	if g != nil {
		g.note(m)
	}
}

// growth tracks the growing content of one message and whether the sink has read all of it. A
// nil growth means that the content is complete.
type growth struct {
	*growing.Content

	mu    sync.Mutex // also guards the part's SHA256
	ended bool       // a reader has reached the end of the complete content
}

func (g *growth) note(m *adapterpb.Growth) {
	if text := m.GetBroken(); text != "" {
		g.Break(errors.New(text))
	}
	if sum := m.GetSha256(); len(sum) > 0 {
		g.Complete(m.GetAvailable(), sum)
		return
	}
	g.Grow(m.GetAvailable())
}

// endWith makes readers fail when ctx is done. Calling stop cancels this.
func (g *growth) endWith(ctx context.Context) (stop func() bool) {
	if g == nil {
		return func() bool { return true }
	}
	return context.AfterFunc(ctx, func() { g.Break(context.Cause(ctx)) })
}

func (g *growth) isBroken() bool {
	if g == nil {
		return false
	}
	now, _ := g.State()
	return now.Broken != nil
}

// outcome corrects the result of a send: a message cannot have arrived before its content was
// read to the end.
func (g *growth) outcome(err error) error {
	if g == nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.ended || IsPermanent(err):
		return err
	case err == nil:
		return errors.New("the adapter confirmed the message before reading all of its content")
	default:
		return Disconnected(err)
	}
}

var errStalled = fmt.Errorf("no content received for %s", stallTimeout)

// growingReader reads a file that is still being written.
type growingReader struct {
	part *MessagePart
	file *os.File
	read int64
}

var errShortSpool = errors.New("the spool file is shorter than reported")

// await waits for more content and returns the number of readable bytes. It returns 0 at the end
// of the content.
func (r *growingReader) await() (left int64, err error) {
	g := r.part.growth
	ctx, cancel := context.WithTimeoutCause(context.Background(), stallTimeout, errStalled)
	defer cancel()
	now, err := g.Await(ctx, r.read)
	if err = cmp.Or(err, now.Broken); err != nil {
		return 0, fmt.Errorf("reading from the source was interrupted: %w", err)
	}
	if left := now.Available - r.read; left > 0 {
		return left, nil
	}
	if r.read != r.part.Size {
		return 0, fmt.Errorf("the content is %d bytes long; expected %d", r.read, r.part.Size)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.ended = true
	r.part.SHA256 = now.SHA256
	return 0, nil
}

// Read implements io.Reader. It returns io.EOF only when the content is complete.
func (r *growingReader) Read(p []byte) (int, error) {
	left, err := r.await()
	if err != nil {
		return 0, err
	}
	if left == 0 {
		return 0, io.EOF
	}
	n, err := r.file.Read(p[:min(int64(len(p)), left)])
	if errors.Is(err, io.EOF) {
		err = errShortSpool // not io.EOF, which would mean complete content
	}
	r.read += int64(n)
	return n, err
}

// WriteTo implements [io.WriterTo]. It passes each chunk to an [io.ReaderFrom] as an
// [io.LimitedReader] around the spool's [os.File], so that files and sockets can copy it in the
// kernel.
func (r *growingReader) WriteTo(w io.Writer) (written int64, err error) {
	for {
		left, err := r.await()
		if err != nil || left == 0 {
			return written, err
		}
		n, err := io.Copy(w, &io.LimitedReader{R: r.file, N: left})
		r.read += n
		written += n
		if err == nil && n < left {
			err = errShortSpool
		}
		if err != nil {
			return written, err
		}
	}
}

// Close implements io.Closer.
func (r *growingReader) Close() error { return r.file.Close() }
