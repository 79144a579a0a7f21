package main

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"
)

// deadlineConn is a connection that times out if the server sends nothing while requests are
// pending. Without pending requests, it may stay idle indefinitely.
type deadlineConn struct {
	net.Conn
	timeout time.Duration

	mu      sync.Mutex
	pending bool
}

// expect sets whether a reply is pending.
func (w *deadlineConn) expect(answer bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pending = answer
	w.deadlineLocked()
}

func (w *deadlineConn) deadlineLocked() {
	var at time.Time
	if w.pending {
		at = time.Now().Add(w.timeout)
	}
	_ = w.Conn.SetReadDeadline(at) // fails only on a closed connection, where Read fails too
}

// Read implements net.Conn. The SSH client calls it continuously from its own goroutine.
func (w *deadlineConn) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	if n > 0 {
		w.mu.Lock()
		w.deadlineLocked()
		w.mu.Unlock()
	}
	return n, err
}

// Write implements net.Conn.
func (w *deadlineConn) Write(p []byte) (int, error) {
	if err := w.Conn.SetWriteDeadline(time.Now().Add(w.timeout)); err != nil {
		return 0, err
	}
	return w.Conn.Write(p)
}

var errNoSubsystem = errors.New("the server refuses the subsystem sftp")

// openChannel is sftp.NewClient with tracking of unanswered requests.
func openChannel(conn *ssh.Client, wire *deadlineConn) (*sftp.Client, error) {
	channel, requests, err := conn.OpenChannel("session", nil)
	if err != nil {
		return nil, err
	}
	go ssh.DiscardRequests(requests)
	go func() { _, _ = io.Copy(io.Discard, channel.Stderr()) }() // otherwise stderr would exhaust the channel's window
	ok, err := channel.SendRequest("subsystem", true, ssh.Marshal(struct{ Name string }{"sftp"}))
	if err == nil && !ok {
		err = errNoSubsystem
	}
	if err != nil {
		_ = channel.Close()
		return nil, err
	}
	a := &requestTracker{Channel: channel, wire: wire, asked: map[uint32]time.Time{}}
	return sftp.NewClientPipe(a, a)
}

// coalesceMax is the SSH packet size that every implementation must accept (RFC 4253, section 6.1).
const coalesceMax = 32 << 10

// requestTracker is an SFTP channel that tracks pending requests. Several operations share the
// channel, so traffic for one does not prove progress for another. A request is considered lost
// if the server answers one that was sent more than the timeout later.
type requestTracker struct {
	ssh.Channel
	wire *deadlineConn

	out, in packetScanner // used only by the writer and the reader, respectively
	// begun buffers the start of a packet whose remainder the library writes next.
	begun []byte

	mu    sync.Mutex
	asked map[uint32]time.Time
}

// Write implements io.Writer. The library writes a packet's header and data separately. Write
// combines them, up to coalesceMax, which saves an SSH packet.
func (a *requestTracker) Write(p []byte) (int, error) {
	a.out.read(p, a.ask)
	if a.out.rest > 0 && a.out.rest <= coalesceMax-len(p) && len(a.begun) == 0 {
		a.begun = append(a.begun, p...)
		return len(p), nil
	}
	if len(a.begun) == 0 {
		return a.Channel.Write(p)
	}
	whole := append(a.begun, p...)
	a.begun = whole[:0]
	if _, err := a.Channel.Write(whole); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Read implements io.Reader.
func (a *requestTracker) Read(p []byte) (int, error) {
	n, err := a.Channel.Read(p)
	a.in.read(p[:n], a.answered)
	return n, err
}

func (a *requestTracker) ask(id uint32) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.asked[id] = time.Now()
	if len(a.asked) == 1 {
		a.wire.expect(true)
	}
}

func (a *requestTracker) answered(id uint32) {
	a.mu.Lock()
	defer a.mu.Unlock()
	at := a.asked[id]
	delete(a.asked, id)
	if len(a.asked) == 0 {
		a.wire.expect(false)
	}
	for _, earlier := range a.asked {
		if at.Sub(earlier) > a.wire.timeout {
			_ = a.wire.Close()
			return
		}
	}
}

// packetScanner finds SFTP packets in one direction of a channel. A packet starts with a
// four-byte length, a one-byte type and usually a four-byte request ID.
type packetScanner struct {
	head [9]byte
	have int // bytes of head filled
	rest int // bytes of the packet remaining after head
}

func (f *packetScanner) read(p []byte, each func(id uint32)) {
	for len(p) > 0 {
		if f.rest > 0 {
			n := min(f.rest, len(p))
			p, f.rest = p[n:], f.rest-n
			continue
		}
		n := copy(f.head[f.have:], p)
		p, f.have = p[n:], f.have+n
		if f.have == len(f.head) {
			f.have, f.rest = 0, int(binary.BigEndian.Uint32(f.head[:]))-5
			each(binary.BigEndian.Uint32(f.head[5:]))
		}
	}
}
