package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
)

// Types of requests (draft-ietf-secsh-filexfer-02, section 3).
const (
	typeVersion  = 2 // a reply
	typeOpen     = 3
	typeRemove   = 13
	typeExtended = 200
)

// heard is a server's SFTP channel that filters requests.
type heard struct {
	io.ReadWriteCloser
	rest []byte // remainder of an accepted request
	// lets reports whether the server receives a request.
	lets func(kind byte, request []byte) bool
}

// Read implements io.Reader.
func (h *heard) Read(p []byte) (int, error) {
	for len(h.rest) == 0 {
		head := make([]byte, 4)
		if _, err := io.ReadFull(h.ReadWriteCloser, head); err != nil {
			return 0, err
		}
		request := make([]byte, binary.BigEndian.Uint32(head))
		if _, err := io.ReadFull(h.ReadWriteCloser, request); err != nil {
			return 0, err
		}
		if h.lets(request[0], request[1:]) {
			h.rest = append(head, request...)
		}
	}
	n := copy(p, h.rest)
	h.rest = h.rest[n:]
	return n, nil
}

func hearing(lets func(kind byte, request []byte) bool) func(s *testServer) {
	return func(s *testServer) {
		s.wrap = func(rwc io.ReadWriteCloser) io.ReadWriteCloser { return &heard{ReadWriteCloser: rwc, lets: lets} }
	}
}

// patient is a server's SFTP channel that withholds all replies except the greeting until released.
type patient struct {
	io.ReadWriteCloser
	until chan struct{}
}

// Write implements io.Writer.
func (p *patient) Write(b []byte) (int, error) {
	if b[4] != typeVersion {
		<-p.until
	}
	return p.ReadWriteCloser.Write(b)
}

// The server does not reply until every operation has sent its request.
func TestOperationsShareAConnection(t *testing.T) {
	all := make(chan struct{})
	answer := sync.OnceFunc(func() { close(all) })
	var asked atomic.Int32
	s := startServer(t, func(s *testServer) {
		s.wrap = func(rwc io.ReadWriteCloser) io.ReadWriteCloser {
			return &heard{ReadWriteCloser: &patient{rwc, all}, lets: func(kind byte, _ []byte) bool {
				if kind == typeOpen && asked.Add(1) == operations {
					answer()
				}
				return true
			}}
		}
	})
	t.Cleanup(answer) // otherwise the server never exits
	k := newSink(t, with(s.props, "connections", 1))
	var sends sync.WaitGroup
	for range operations {
		sends.Go(func() {
			if err := k.Send(testContext(t), newMessage(t, "content")); err != nil {
				t.Error(err)
			}
		})
	}
	sends.Wait()
	if _, accepted := s.connections(); accepted != 1 {
		t.Errorf("%d connections, want 1", accepted)
	}
	if got := s.names(t); len(got) != operations {
		t.Errorf("%d files, want %d", len(got), operations)
	}
}

// While one server channel waits for the disk, another must make progress.
func TestSlowDiskDoesNotBlockOtherSends(t *testing.T) {
	slow, quick := newMessage(t, "slow"), newMessage(t, "quick")
	arrived := make(chan struct{})
	done := sync.OnceFunc(func() { close(arrived) })
	s := startServer(t, hearing(func(kind byte, request []byte) bool {
		if kind == typeOpen && bytes.Contains(request, []byte(slow.ID)) {
			<-arrived
		}
		return true
	}))
	t.Cleanup(done) // otherwise the server never exits
	k := newSink(t, with(s.props, "connections", 1))
	var sends sync.WaitGroup
	sends.Go(func() { send(t, k, slow) })
	sends.Go(func() {
		send(t, k, quick)
		done()
	})
	sends.Wait()
	if _, accepted := s.connections(); accepted != 1 {
		t.Errorf("%d connections, want 1", accepted)
	}
}

// However a server rejects a second channel, it is asked at most once.
func TestSingleChannelServers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		second      func(net.Conn, ssh.NewChannel)
		connections int
	}{
		"refuses":   {func(_ net.Conn, c ssh.NewChannel) { _ = c.Reject(ssh.Prohibited, "no more sessions") }, 1},
		"hangs up":  {func(conn net.Conn, _ ssh.NewChannel) { conn.Close() }, 2},
		"is silent": {func(net.Conn, ssh.NewChannel) {}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := startServer(t, func(s *testServer) { s.second = c.second })
			k := newSink(t, with(s.props, "connections", 1, "timeout", nettest.StallTimeout))
			for range 3 {
				var sends sync.WaitGroup
				for range operations {
					sends.Go(func() {
						m := newMessage(t, "content")
						if k.Send(testContext(t), m) != nil {
							m.Redelivered = true
							send(t, k, m)
						}
					})
				}
				sends.Wait()
			}
			if _, accepted := s.connections(); accepted != c.connections {
				t.Errorf("%d connections, want %d", accepted, c.connections)
			}
			if got := s.arrived(t); len(got) != 3*operations {
				t.Errorf("%d files, want %d: %q", len(got), 3*operations, got)
			}
		})
	}
}

// A request that the server never answers times out even while other requests succeed.
func TestLostRequestClosesConnection(t *testing.T) {
	t.Parallel()
	s := startServer(t, hearing(func(kind byte, request []byte) bool {
		return kind != typeRemove || !bytes.Contains(request, []byte("forgotten"))
	}))
	s.write(t, "forgotten", []byte("x"))
	src := newSource(t, with(s.props, "connections", 1, "timeout", nettest.StallTimeout))
	item := list(t, src)["forgotten"]
	settled := make(chan error)
	ctx := testContext(t)
	go func() { settled <- src.Settle(ctx, item) }()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case err := <-settled:
			if err == nil || errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
				t.Errorf("%v, want the connection to be closed", err)
			}
			return
		case <-tick.C:
			_, _ = src.List(testContext(t)) // fails with the connection
		}
	}
}

// A connection breaks during two sends. Only the one that requested its rename is in doubt.
func TestBrokenConnectionLeavesOnlyRenamingSendInDoubt(t *testing.T) {
	renaming, opening := newMessage(t, "renaming"), newMessage(t, "opening")
	var sawRename, sawOpen atomic.Bool
	s := startServer(t, hearing(func(kind byte, request []byte) bool {
		switch {
		case kind == typeExtended && bytes.Contains(request, []byte(renaming.ID)):
			sawRename.Store(true)
		case kind == typeOpen && bytes.Contains(request, []byte(opening.ID)):
			sawOpen.Store(true)
		default:
			return true
		}
		return false
	}))
	k := newSink(t, with(s.props, "connections", 1))
	errs := map[*sdk.Message]chan error{renaming: make(chan error, 1), opening: make(chan error, 1)}
	for m, err := range errs {
		go func() { err <- k.Send(testContext(t), m) }()
	}
	await.Until(t, "the server has both requests", func() bool { return sawRename.Load() && sawOpen.Load() })
	if _, accepted := s.connections(); accepted != 1 {
		t.Errorf("%d connections, want 1", accepted)
	}
	s.cut()
	if err := <-errs[renaming]; err == nil || sdk.IsDisconnected(err) {
		t.Errorf("the rename was asked for: %v; want an error that leaves it open", err)
	}
	s.down(t)
	if err := <-errs[opening]; !sdk.IsDisconnected(err) {
		t.Errorf("the file was not even opened: %v, want Disconnected", err)
	}
}

// If connections expire immediately, each operation waits for its own.
func TestExpiredConnectionIsNotReused(t *testing.T) {
	s := startServer(t)
	server, err := decode[receiveProperties](t, with(s.props, "max_connection_age", "1ns", "connections", 2)).server(t.Context(), operations, 1, testEnv())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	const lists = 10
	var done sync.WaitGroup
	for range lists {
		done.Go(func() {
			if _, err := server.List(testContext(t), s.Dir); err != nil {
				t.Error(err)
			}
		})
	}
	done.Wait()
	if _, accepted := s.connections(); accepted != lists {
		t.Errorf("%d connections, want %d", accepted, lists)
	}
}

// Each file arrives once and complete, regardless of what is in flight when connections are cut.
func TestSharedConnectionsThatAreCutLoseNothing(t *testing.T) {
	const messages, cutEvery = 200, 20
	s := startServer(t)
	k := newSink(t, s.props)
	var sends sync.WaitGroup
	var sent atomic.Int32
	for i := range messages {
		sends.Go(func() {
			m := newMessage(t, fmt.Sprint("content ", i))
			for k.Send(testContext(t), m) != nil {
				m.Redelivered = true
			}
			if got := s.content(t, m.ID); got != fmt.Sprint("content ", i) {
				t.Errorf("%s has %q", m.ID, got)
			}
			if sent.Add(1)%cutEvery == 0 {
				s.cut()
			}
		})
	}
	sends.Wait()
	if got := s.arrived(t); len(got) != messages {
		t.Errorf("%d files, want %d: %q", len(got), messages, got)
	}
	if _, accepted := s.connections(); accepted <= 2 {
		t.Error("nothing was cut")
	}
}

// Read-ahead requests for an abandoned download must not break the connection for other operations.
func TestAbandonedDownloadKeepsConnectionUsable(t *testing.T) {
	s := startServer(t)
	s.write(t, "large", bytes.Repeat([]byte("x"), 4<<20))
	src := newSource(t, with(s.props, "connections", 1))
	item := list(t, src)["large"]
	for range 100 {
		content, err := src.Open(testContext(t), item)
		if err != nil {
			t.Fatal(err)
		}
		for part, err := range content.Parts {
			if err == nil {
				_, err = part.Reader.Read(make([]byte, 1))
			}
			if err != nil {
				t.Fatal(err)
			}
			break
		}
		if content.Close() == nil {
			t.Error("a file that was read in part counts as whole")
		}
	}
	if _, accepted := s.connections(); accepted != 1 {
		t.Errorf("%d connections, want 1", accepted)
	}
}
