package sdk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// manualClock is safe for concurrent use, because the lease's timer reads it too.
type manualClock struct{ elapsed atomic.Int64 }

func (c *manualClock) now() bootclock.Time {
	return bootclock.Time(1).Add(time.Duration(c.elapsed.Load()))
}

func (c *manualClock) advance(d time.Duration) { c.elapsed.Add(int64(d)) }

func TestGuardBlocksWritesAfterLeaseExpiry(t *testing.T) {
	var clock manualClock
	endedCh := make(chan struct{}) // closing it twice would panic
	l := newLease(clock.now, func() { close(endedCh) })
	defer l.stop()
	l.renew(clock.now().Add(time.Hour))
	here, there := net.Pipe()
	defer here.Close()
	got := make(chan string, 1)
	go func() { // exits when here is closed
		data, _ := io.ReadAll(there)
		got <- string(data)
	}()
	c := Guard(context.WithValue(t.Context(), leaseKey{}, l), here)
	if _, err := c.Write([]byte("RETR a")); err != nil {
		t.Fatal(err)
	}
	clock.advance(time.Hour) // the process was frozen between two commands
	if _, err := c.Write([]byte("DELE a")); !errors.Is(err, errNoLease) {
		t.Errorf("write after the lease: %v", err)
	}
	here.Close()
	if data := await.Receive(t, "the peer to finish reading", got); data != "RETR a" {
		t.Errorf("the peer got %q", data)
	}
	select {
	case <-endedCh:
	case <-time.After(time.Minute):
		t.Error("the end of the lease was not reported")
	}
	if Guard(t.Context(), here) != here {
		t.Error("Guard wrapped the connection without a lease in the context")
	}
}

// File sections are copied by the kernel and bypass Write.
func TestGuardBlocksFileCopyAfterLeaseExpiry(t *testing.T) {
	var clock manualClock
	l := newLease(clock.now, func() {})
	defer l.stop()
	l.renew(clock.now().Add(time.Hour))
	dialed, accepted := tcpPair(t)
	got := make(chan int64, 1)
	go func() { // exits when the connection is closed
		n, _ := io.Copy(io.Discard, accepted)
		got <- n
	}()
	path := filepath.Join(t.TempDir(), "content")
	if err := os.WriteFile(path, make([]byte, 3*writeChunkBytes), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	c := Guard(context.WithValue(t.Context(), leaseKey{}, l), dialed)
	if n, err := io.Copy(c, io.LimitReader(file, writeChunkBytes+1)); n != writeChunkBytes+1 || err != nil {
		t.Errorf("sent %d bytes, %v", n, err)
	}
	clock.advance(time.Hour)
	if n, err := io.Copy(c, io.LimitReader(file, writeChunkBytes)); n != 0 || !errors.Is(err, errNoLease) {
		t.Errorf("after the lease %d bytes were sent, %v", n, err)
	}
	if err := dialed.CloseWrite(); err != nil { // flushes the earlier writes
		t.Fatal(err)
	}
	if n := await.Receive(t, "the peer to finish reading", got); n != writeChunkBytes+1 {
		t.Errorf("the peer got %d bytes, want %d", n, writeChunkBytes+1)
	}
}

// A peer that stops reading must not block a send for the full one-hour timeout.
func TestGuardTimesOutStalledPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLease(func() bootclock.Time { return 1 }, func() {})
		defer l.stop()
		l.renew(bootclock.Time(1).Add(24 * time.Hour))
		here, there := net.Pipe()
		defer there.Close()
		c := Guard(context.WithValue(t.Context(), leaseKey{}, l), here)
		defer here.Close()
		for deadline, within := range map[time.Duration]time.Duration{0: 3 * time.Minute, 20 * time.Minute: 20 * time.Minute} {
			at := time.Time{}
			if deadline > 0 {
				at = time.Now().Add(deadline)
			}
			if err := c.SetWriteDeadline(at); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			_, err := c.Write([]byte("PUT"))
			if took := time.Since(began); !errors.Is(err, os.ErrDeadlineExceeded) || took > within || took < max(deadline, 2*time.Minute) {
				t.Errorf("with a deadline of %v the write ended after %v with %v", deadline, took, err)
			}
		}
	})
}

// tcpPair returns the two ends of a connection.
func tcpPair(t *testing.T) (dialed, accepted *net.TCPConn) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	own, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	peer, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { own.Close(); peer.Close() })
	return own.(*net.TCPConn), peer.(*net.TCPConn)
}

// stalledPeer returns a guarded connection whose peer has not read anything. The peer's receive
// buffer is full, and the remaining data is queued in the local kernel.
func stalledPeer(t *testing.T) (c net.Conn, own, peer *net.TCPConn, written int) {
	t.Helper()
	l := newLease(bootclock.Now, func() {})
	t.Cleanup(l.stop)
	l.renew(bootclock.Now().Add(time.Hour))
	own, peer = tcpPair(t)
	// Queue more data locally than the peer can buffer.
	if err := errors.Join(peer.SetReadBuffer(256<<10), own.SetWriteBuffer(2<<20)); err != nil {
		t.Fatal(err)
	}
	c = Guard(context.WithValue(t.Context(), leaseKey{}, l), own)
	if err := c.SetWriteDeadline(time.Now().Add(200 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	block := make([]byte, 64<<10)
	for {
		n, err := c.Write(block)
		written += n
		if err != nil { // both buffers are full
			return c, own, peer, written
		}
	}
}

func TestGuardDiscardsUnsentDataOnExit(t *testing.T) {
	_, own, peer, written := stalledPeer(t)
	own.Close() // as the kernel does when a process is killed
	got, err := io.Copy(io.Discard, peer)
	if err == nil || got >= int64(written) {
		t.Errorf("the peer got %d of %d bytes, and %v; want less, and a reset", got, written, err)
	}
}

func TestGuardFlushesOnClose(t *testing.T) {
	c, _, peer, written := stalledPeer(t)
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	if got, err := io.Copy(io.Discard, peer); err != nil || got != int64(written) {
		t.Errorf("the peer got %d of %d bytes, and %v", got, written, err)
	}
}

// fencedAdapter lists one item, whose key says whether a context of its own was fenced while the
// endpoint opened, which is before the first lease.
func fencedAdapter() Adapter {
	a := processAdapter()
	a.Receive = Polled(func(context.Context, struct{}, Env) (PolledSource, error) {
		conn, _ := net.Pipe()
		guarded := Guard(context.Background(), conn) != conn
		checked := CheckLease(context.Background()) != nil
		return listing(fmt.Sprintf("guarded=%v,checked=%v", guarded, checked)), nil
	})
	return a
}

func TestLeaseAppliesToAnyContextUnlessExamining(t *testing.T) {
	c := startChildAs(t, "fenced")
	found, err := c.client.Examine(t.Context(), &adapterpb.ExamineRequest{Endpoint: &adapterpb.Endpoint{Receive: true}, Most: 1})
	if err != nil || !strings.Contains(found.String(), "guarded=false,checked=false") {
		t.Errorf("examination: %v, %v; want no fence", found, err)
	}
	c.run()
	c.lease(time.Hour)
	c.await("the item", func(m *adapterpb.FromAdapter) bool {
		listed := strings.Contains(m.String(), "guarded=")
		if listed && !strings.Contains(m.String(), "guarded=true,checked=true") {
			t.Errorf("session: %v; want a fence", m)
		}
		return listed
	})
}
