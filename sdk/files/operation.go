package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// operation holds a slot on a connection.
type operation struct {
	c       *Connections
	on      *connection
	ctx     context.Context // valid until end
	cancel  context.CancelCauseFunc
	fresh   bool // the connection was dialed for this operation
	wasIdle bool // the connection had been idle for a while
	// broke means that the connection failed. brokenByOther means that another operation noticed
	// first. notSent means that the request never reached the server.
	broke, brokenByOther, notSent bool
}

// begin calls do on a connection and holds the slot until end. If do fails, the slot is
// released. Dial errors are [sdk.Disconnected].
func (c *Connections) begin(ctx context.Context, mayRepeat bool, do func(context.Context, FileSystem) error) (*operation, error) {
	for first := true; ; first = false {
		o, err := c.enter(ctx)
		if err != nil {
			return nil, err
		}
		if !mayRepeat && o.wasIdle {
			o.ping()
		}
		if err = o.step(func() error { return do(o.ctx, o.on.FileSystem) }); err == nil {
			return o, nil
		}
		o.end()
		if o.notSent {
			err = sdk.Disconnected(err)
		}
		stale := o.broke && (!o.fresh || o.brokenByOther)
		repeatable := mayRepeat || o.notSent
		again := first && stale && repeatable
		if !again || ctx.Err() != nil {
			return nil, err
		}
		c.CloseIdle()
	}
}

// ping checks that the connection is alive before a request that must not be retried.
func (o *operation) ping() {
	_ = o.step(func() error { // any reply will do
		_, err := o.on.Stat(o.ctx, ".")
		return err
	})
	o.notSent = o.broke
}

// do runs a complete operation.
func (c *Connections) do(ctx context.Context, mayRepeat bool, do func(context.Context, FileSystem) error) error {
	o, err := c.begin(ctx, mayRepeat, do)
	if err == nil {
		o.end()
	}
	return err
}

// errBroken reports that the connection failed before the request was sent.
var errBroken = errors.New("the connection broke")

// step runs one part of an operation under the timeout. If the context is canceled first, step
// closes the connection, which unblocks every call on it.
func (o *operation) step(do func() error) error {
	select {
	case <-o.on.over: // another operation dropped the connection after this one acquired it
		o.notSent = o.notSent || !o.broke
		o.broke, o.brokenByOther = true, true
		return errBroken
	default:
	}
	if t := o.c.limits.Timeout; t > 0 {
		defer time.AfterFunc(t, func() { o.cancel(errTimeout) }).Stop()
	}
	stop := context.AfterFunc(o.ctx, func() { o.c.drop(o.on) })
	err := do()
	answered := err == nil || isRefusal(err)
	if stop() && answered {
		return err
	}
	o.broke = true
	was := o.c.drop(o.on)
	if cause := context.Cause(o.ctx); cause != nil && err != nil {
		return fmt.Errorf("%w (%w)", cause, err)
	}
	o.brokenByOther = !was
	return err
}

func (o *operation) end() {
	o.cancel(nil)
	o.c.leave(o.on)
	<-o.c.slots
}

// pieceMax is the amount of data that must be transferred within the timeout.
const pieceMax = 256 << 10

// piece returns how many of the bytes to transfer in one step.
func (o *operation) piece(length int) int {
	if o.c.limits.Timeout > 0 {
		return min(length, pieceMax)
	}
	return length
}

// transfer reads or writes a file. It holds its slot on the connection until Close.
type transfer struct {
	*operation
	reader io.Reader
	writer io.Writer
	closer io.Closer
}

// read opens a file for reading.
func (c *Connections) read(ctx context.Context, open func(context.Context, FileSystem) (io.ReadCloser, error)) (io.ReadCloser, error) {
	t := &transfer{}
	var err error
	t.operation, err = c.begin(ctx, true, func(ctx context.Context, on FileSystem) error {
		r, err := open(ctx, on)
		t.reader, t.closer = r, r
		return err
	})
	if err != nil {
		return nil, err
	}
	return t, nil
}

// write opens a file for writing.
func (c *Connections) write(ctx context.Context, open func(context.Context, FileSystem) (io.WriteCloser, error)) (io.WriteCloser, error) {
	t := &transfer{}
	var err error
	t.operation, err = c.begin(ctx, true, func(ctx context.Context, on FileSystem) error {
		w, err := open(ctx, on)
		t.writer, t.closer = w, w
		return err
	})
	if err != nil {
		return nil, err
	}
	return t, nil
}

// Read implements [io.Reader].
func (t *transfer) Read(p []byte) (n int, err error) {
	ended := false
	err = t.step(func() (err error) {
		n, err = t.reader.Read(p[:t.piece(len(p))])
		if err == io.EOF {
			ended, err = true, nil
		}
		return err
	})
	if err == nil && ended {
		err = io.EOF
	}
	return n, err
}

// Write implements [io.Writer].
func (t *transfer) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		err = t.step(func() error {
			n, err := t.writer.Write(p[written : written+t.piece(len(p)-written)])
			written += n
			return err
		})
	}
	return written, err
}

// SetFileMode implements [FileModeSetter].
func (t *transfer) SetFileMode(mode fs.FileMode) error {
	f, ok := t.writer.(FileModeSetter)
	if !ok {
		return errors.ErrUnsupported
	}
	return t.step(func() error { return f.SetFileMode(mode) })
}

// Close implements [io.Closer].
func (t *transfer) Close() error {
	defer t.end()
	return t.step(t.closer.Close)
}

// CloseUnsynced implements [UnsyncedCloser].
func (t *transfer) CloseUnsynced() error {
	defer t.end()
	return t.step(func() error { return closeUnsynced(t.closer) })
}
