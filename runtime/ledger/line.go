package ledger

import (
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft gives each request the same time, whatever its size, and limits requests by their
// number of entries, not bytes: on a slow link a large request never arrives. So requests
// are limited to about maxRequest bytes, and raft's time-out applies to the time without
// progress: a connection that still moves bytes is alive.
//
// Written bytes wait in the buffers of the socket and of routers, and delay heartbeats on
// other connections. So a connection only has as many bytes in transit as a link of
// slowLinkRate carries in a fraction of the heartbeat time.

const (
	// maxRequest bounds the entries of a request, in bytes; a single entry may be larger.
	maxRequest = 256 << 10
	// slowLinkRate is the rate of a slow link, in bytes per second: 10 Mbit/s.
	slowLinkRate = 10_000_000 / 8
	// minRate is the lowest rate at which a write does not time out.
	minRate = slowLinkRate / 16
	// idleLimit is how long a connection may move no bytes in the middle of a request. Raft
	// itself allows a snapshot minutes.
	idleLimit = 10 * time.Second
	// writeChunkSize is how many bytes are written under one deadline.
	writeChunkSize = 16 << 10
)

// maxInTransit returns how many bytes one connection may have in transit.
func maxInTransit(t Timing) int {
	return max(int(t.Heartbeat/6*slowLinkRate/time.Second), writeChunkSize)
}

// limitSize drops entries from the end of a request that is too large. Raft checks which
// entries the request had, and sends the others with the next one.
func limitSize(r *raft.AppendEntriesRequest) {
	size := 0
	for i, e := range r.Entries {
		if size += len(e.Data) + len(e.Extensions); size > maxRequest && i > 0 {
			r.Entries = r.Entries[:i]
			return
		}
	}
}

// progressConn is a connection to a peer, on which raft's deadlines count from the last byte
// that moved.
type progressConn struct {
	net.Conn
	buffer int // bytes that may wait in the socket

	mu sync.Mutex
	// writeTimeout and readTimeout are the times that raft allows, 0 for no limit.
	writeTimeout, readTimeout time.Duration
	// arrival is when all written bytes have arrived at minRate.
	arrival time.Time
}

func newProgressConn(conn net.Conn, buffer int) *progressConn {
	if c, ok := conn.(interface{ SetWriteBuffer(int) error }); ok {
		_ = c.SetWriteBuffer(buffer / 2) // Linux doubles the value; on failure heartbeats may wait longer
	}
	return &progressConn{Conn: conn, buffer: buffer}
}

func timeUntil(deadline time.Time) time.Duration {
	if deadline.IsZero() {
		return 0
	}
	return max(time.Until(deadline), 1)
}

// SetDeadline implements net.Conn.
func (l *progressConn) SetDeadline(t time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writeTimeout, l.readTimeout = timeUntil(t), timeUntil(t)
	return nil
}

// SetReadDeadline implements net.Conn.
func (l *progressConn) SetReadDeadline(t time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.readTimeout = timeUntil(t)
	return nil
}

// SetWriteDeadline implements net.Conn.
func (l *progressConn) SetWriteDeadline(t time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writeTimeout = timeUntil(t)
	return nil
}

// Write implements net.Conn.
func (l *progressConn) Write(b []byte) (written int, err error) {
	for written < len(b) && err == nil {
		part := b[written:min(written+writeChunkSize, len(b))]
		if err = l.Conn.SetWriteDeadline(l.writeDeadline(len(part))); err != nil {
			break
		}
		var n int
		n, err = l.Conn.Write(part)
		written += n
	}
	return written, err
}

// writeDeadline returns the deadline for writing the next n bytes, and counts them as
// written.
func (l *progressConn) writeDeadline(n int) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if l.arrival.Before(now) {
		l.arrival = now
	}
	l.arrival = l.arrival.Add(transferTime(n))
	if full := now.Add(transferTime(l.buffer + n)); l.arrival.After(full) {
		l.arrival = full // more than the buffer holds has already left it
	}
	if l.writeTimeout == 0 {
		return time.Time{}
	}
	return l.arrival.Add(min(l.writeTimeout, idleLimit))
}

// transferTime returns how long n bytes take at minRate.
func transferTime(n int) time.Duration { return time.Duration(n) * time.Second / minRate }

// Read implements net.Conn. The time for an answer begins when the request has arrived.
func (l *progressConn) Read(b []byte) (int, error) {
	l.mu.Lock()
	var until time.Time
	if l.readTimeout > 0 {
		until = time.Now()
		if l.arrival.After(until) {
			until = l.arrival
		}
		until = until.Add(l.readTimeout)
	}
	l.mu.Unlock()
	if err := l.Conn.SetReadDeadline(until); err != nil {
		return 0, err
	}
	return l.Conn.Read(b)
}
