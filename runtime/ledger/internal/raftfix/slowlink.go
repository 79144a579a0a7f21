package raftfix

import (
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft applies the same timeout to every request regardless of size, and limits requests by
// entry count rather than bytes. On a slow link, a large request would never arrive. Requests
// are therefore limited to about maxRequest bytes, and raft's timeout is treated as an idle
// timeout: a connection is alive as long as it makes progress.
//
// Written bytes queue up in socket and router buffers, where they delay heartbeats on other
// connections. Each connection therefore limits its bytes in flight to what a link of
// SlowLinkRate can carry in a fraction of the heartbeat timeout.

const (
	// maxRequest is the maximum total size of a request's entries, in bytes. A single entry may
	// be larger.
	maxRequest = 256 << 10
	// SlowLinkRate is the rate of a slow link, in bytes per second: 10 Mbit/s.
	SlowLinkRate = 10_000_000 / 8
	// minRate is the lowest rate at which a write does not time out.
	minRate = SlowLinkRate / 16
	// idleLimit is how long a connection may be idle in the middle of a request. Raft's own
	// timeout for a snapshot can be minutes.
	idleLimit = 10 * time.Second
	// writeChunkSize is the number of bytes written under one deadline.
	writeChunkSize = 16 << 10
)

// maxInTransit returns the maximum number of bytes in flight per connection.
func maxInTransit(heartbeat time.Duration) int {
	return max(int(heartbeat/6*SlowLinkRate/time.Second), writeChunkSize)
}

// limitSize drops entries from the end of an oversized request. Raft checks which entries the
// request contained and sends the rest in the next one.
func limitSize(r *raft.AppendEntriesRequest) {
	size := 0
	for i, e := range r.Entries {
		size += len(e.Data) + len(e.Extensions)
		if size > maxRequest && i > 0 {
			r.Entries = r.Entries[:i]
			return
		}
	}
}

// progressConn is a connection to a peer that turns raft's deadlines into idle timeouts.
type progressConn struct {
	net.Conn
	buffer int // maximum bytes queued in the socket

	mu sync.Mutex
	// writeTimeout and readTimeout are the timeouts that raft has set, or 0 for none.
	writeTimeout, readTimeout time.Duration
	// arrival is when all written bytes will have arrived, assuming minRate.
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
	l.writeTimeout = timeUntil(t)
	l.readTimeout = timeUntil(t)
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
		l.arrival = full // anything beyond the buffer's size has already been sent
	}
	if l.writeTimeout == 0 {
		return time.Time{}
	}
	return l.arrival.Add(min(l.writeTimeout, idleLimit))
}

// transferTime returns how long n bytes take at minRate.
func transferTime(n int) time.Duration { return time.Duration(n) * time.Second / minRate }

// Read implements net.Conn. The response timeout starts when the request is expected to have
// arrived.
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
