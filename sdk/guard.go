package sdk

import (
	"cmp"
	"context"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/sdk/internal/inproc"
)

// leaseKey is the context key of a session's lease. Tests run several sessions in one process.
type leaseKey struct{}

// processLease is the lease of the session that [Serve] runs. It stays nil in a process that only
// validates, examines or runs steps.
var processLease atomic.Pointer[lease]

// fenceProcess makes a session's lease apply to every context.
func fenceProcess(session context.Context) { processLease.Store(leaseOf(session)) }

// leaseOf returns the lease that applies to a context, or nil.
func leaseOf(ctx context.Context) *lease {
	if l, ok := ctx.Value(leaseKey{}).(*lease); ok {
		return l
	}
	return processLease.Load()
}

// Guard fences a connection with the lease. Every Write checks the lease first; once it has
// expired, nothing more is written and the process exits. Wrap every connection that an adapter
// dials, below any TLS layer. The SDK checks the lease before it calls an adapter method, but a
// process can freeze in the middle of a method and resume after another node has taken over.
//
// If the process dies, unsent data is discarded. Otherwise the kernel would still deliver it,
// possibly when a partitioned node reconnects long after a failover. Close flushes all data as
// long as the lease is valid.
//
// Unless the adapter sets its own write deadline, a write fails if the peer accepts no data for
// two minutes. Guard sets no read deadline; that is up to the adapter.
//
// The lease belongs to the process, so ctx may be any context, including a client library's own.
// Guard returns c unchanged where there is no lease: in unit tests, in steps, and while an endpoint
// is examined.
func Guard(ctx context.Context, c net.Conn) net.Conn {
	l := cmp.Or(leaseOf(ctx), leaseOf(inproc.Guarding(c)))
	if l == nil {
		return c
	}
	g := &guarded{Conn: c, lease: l}
	g.linger(0)
	return g
}

// CheckLease returns an error if the lease has expired, in which case the process also exits.
// Call it before each side effect that does not go through a guarded connection, such as
// renaming a local file. As with [Guard], ctx may be any context.
func CheckLease(ctx context.Context) error {
	if l := leaseOf(ctx); l != nil {
		return l.check()
	}
	return nil
}

const (
	// writeStallTimeout is how long a write may block on one chunk.
	writeStallTimeout = 2 * time.Minute
	// writeChunkBytes is the maximum number of bytes written under one deadline.
	writeChunkBytes = 256 << 10
	// renewEvery limits how often the write deadline is extended, so that most writes skip that
	// call.
	renewEvery = 10 * time.Second
)

type guarded struct {
	net.Conn
	lease *lease
	// deadline means that the adapter has set its own write deadline. renewed is when this type
	// last extended the default one, in nanoseconds since processStart.
	deadline atomic.Bool
	renewed  atomic.Int64
}

// processStart is the origin for guarded.renewed.
var processStart = time.Now()

// linger sets SO_LINGER, which controls what happens to unsent data when the socket is closed or
// the process exits. With 0, the data is discarded and the connection is reset. With a negative
// value, the kernel sends it in the background. This is best effort and applies only to TCP;
// every write still checks the lease.
func (g *guarded) linger(seconds int) {
	if tcp, ok := g.Conn.(interface{ SetLinger(seconds int) error }); ok {
		_ = tcp.SetLinger(seconds)
	}
}

// Close implements net.Conn. Flushing unsent data is a side effect, so it requires a valid lease.
func (g *guarded) Close() error {
	if g.lease.check() == nil {
		g.linger(-1)
	}
	return g.Conn.Close()
}

// Abort closes the connection with a reset, so that the peer cannot mistake it for a clean close.
func (g *guarded) Abort() error { return g.Conn.Close() }

// Write implements net.Conn.
func (g *guarded) Write(b []byte) (written int, err error) {
	for {
		if err := g.lease.check(); err != nil {
			return written, err
		}
		if err := g.renew(); err != nil {
			return written, err
		}
		chunk := b[written:min(len(b), written+writeChunkBytes)]
		n, err := g.Conn.Write(chunk)
		written += n
		if err != nil || written == len(b) {
			return written, err
		}
	}
}

// ReadFrom implements [io.ReaderFrom]. For a section of a file, the kernel copies the data
// directly, in the same chunks as Write.
func (g *guarded) ReadFrom(r io.Reader) (sent int64, err error) {
	part, limited := r.(*io.LimitedReader)
	to, can := g.Conn.(io.ReaderFrom)
	if !limited || !can {
		return io.Copy(struct{ io.Writer }{g}, r)
	}
	if _, can = part.R.(*os.File); !can {
		return io.Copy(struct{ io.Writer }{g}, r)
	}
	for part.N > 0 {
		if err := cmp.Or(g.lease.check(), g.renew()); err != nil {
			return sent, err
		}
		n, err := to.ReadFrom(&io.LimitedReader{R: part.R, N: min(part.N, writeChunkBytes)})
		sent += n
		part.N -= n
		if err != nil || n == 0 {
			return sent, err
		}
	}
	return sent, nil
}

// renew extends the default write deadline, unless the adapter has set its own.
func (g *guarded) renew() error {
	now := int64(time.Since(processStart))
	last := g.renewed.Load()
	renewedRecently := last != 0 && now-last < int64(renewEvery)
	if g.deadline.Load() || renewedRecently {
		return nil
	}
	g.renewed.Store(now)
	return g.Conn.SetWriteDeadline(time.Now().Add(writeStallTimeout + renewEvery))
}

// SetDeadline implements net.Conn.
func (g *guarded) SetDeadline(t time.Time) error {
	g.useAdapterDeadline(t)
	return g.Conn.SetDeadline(t)
}

// SetWriteDeadline implements net.Conn.
func (g *guarded) SetWriteDeadline(t time.Time) error {
	g.useAdapterDeadline(t)
	return g.Conn.SetWriteDeadline(t)
}

func (g *guarded) useAdapterDeadline(t time.Time) {
	g.deadline.Store(!t.IsZero())
	g.renewed.Store(0)
}

// CloseWrite half-closes the connection if it supports that, and closes it otherwise. Without
// this method the wrapper would hide TCP's half-close, and a peer waiting for EOF would wait
// forever.
func (g *guarded) CloseWrite() error {
	if err := g.lease.check(); err != nil {
		return err
	}
	if half, ok := g.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return g.Conn.Close()
}
