package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// crashProxy forwards control connections for a given number of commands, then simulates a
// client crash by forwarding nothing more. The last command may or may not reach the server.
type crashProxy struct {
	addr    string
	server  string
	reaches bool

	// sessions is done when the server has executed every command it received.
	sessions sync.WaitGroup

	mu      sync.Mutex
	left    int
	clients []net.Conn
	dead    bool
}

func newCrashProxy(t *testing.T, server string, commands int, reaches bool) *crashProxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b := &crashProxy{addr: listener.Addr().String(), server: server, left: commands, reaches: reaches}
	var passing sync.WaitGroup
	passing.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			b.sessions.Go(func() { b.pass(client) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		passing.Wait()
		b.die()
	})
	return b
}

// die crashes the client and waits for the server to finish its commands, just as a successor
// that waits out the lease finds nothing in flight.
func (b *crashProxy) die() {
	b.end()
	b.sessions.Wait()
}

// end closes the client's connections.
func (b *crashProxy) end() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.dead = true
	for _, c := range b.clients {
		c.Close()
	}
}

// keep records a client connection, unless the client has crashed.
func (b *crashProxy) keep(client net.Conn) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.clients = append(b.clients, client)
	return !b.dead
}

func (b *crashProxy) pass(client net.Conn) {
	defer client.Close()
	if !b.keep(client) {
		return
	}
	conn, err := net.Dial("tcp", b.server)
	if err != nil {
		return
	}
	server := conn.(*net.TCPConn)
	defer server.Close()
	replied := make(chan struct{})
	go func() {
		defer close(replied)
		_, _ = io.Copy(client, server)
		_, _ = io.Copy(io.Discard, server) // the client has crashed, but the server may still reply
	}()
	defer func() {
		// The server finishes its commands and closes the connection.
		_ = server.CloseWrite()
		_ = server.SetReadDeadline(time.Now().Add(5 * time.Second))
		<-replied
	}()
	for lines := bufio.NewReader(client); ; {
		line, err := lines.ReadString('\n')
		if err != nil {
			return
		}
		b.mu.Lock()
		b.left--
		last := b.left < 0
		b.mu.Unlock()
		if !last || b.reaches {
			_, _ = io.WriteString(server, line)
		}
		if last {
			b.end() // the client never reads the reply
			return
		}
	}
}

// Whichever command an owner sends last, and whether or not it is executed, the next owner
// produces exactly one complete file and overwrites nothing.
func TestCrashAtAnyCommandEndsInOneWholeFile(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		properties []any
		taken      bool // another file has the usual name
		large      bool
	}{
		"replace":            {[]any{"name", "{{fairlead.id}}"}, false, false},
		"replace, all":       {[]any{"name", "{{fairlead.id}}", "checksum", "md5", "keep_time", true, "create_directories", true, "directory", "/out"}, false, false},
		"name of the sender": {[]any{"name", "{{ftp.name}}", "keep_time", true}, false, false},
		"fail":               {[]any{"name", "{{ftp.name}}", "if_exists", "fail", "checksum", "sha256"}, false, false},
		"rename, free":       {[]any{"name", "{{ftp.name}}", "if_exists", "rename", "checksum", "sha256"}, false, false},
		"rename, taken":      {[]any{"name", "{{ftp.name}}", "if_exists", "rename", "checksum", "sha256"}, true, false},
		"resume":             {[]any{"name", "{{ftp.name}}", "if_exists", "rename", "resume", true}, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, reaches := range []bool{false, true} {
				for commands := 0; ; commands++ {
					if !crashAt(t, c.properties, c.taken, c.large, commands, reaches) {
						break
					}
					if commands > 60 {
						t.Fatal("never came to its end")
					}
				}
			}
		})
	}
}

// crashAt reports whether the first owner died.
func crashAt(t *testing.T, properties []any, taken, large bool, commands int, reaches bool) (died bool) {
	t.Helper()
	s := startServer(t, ftpd.Config{})
	body, other := []byte("five!"), "FIVE!"
	if large {
		body, other = largeContents()
	}
	if taken {
		s.write(t, "a", []byte(other))
	}
	props := with(with(s.props, "timeout", "5s"), properties...)
	m := newMessage(t, body, "ftp.name", "a", "ftp.modified", "2020-01-01T00:00:00Z")
	b := newCrashProxy(t, s.Addr(), commands, reaches)
	first := newSink(t, with(props, "address", b.addr))
	died = first.Send(testContext(t), m) != nil
	b.die()
	// The server has finished the old owner's commands, because the next owner waits out the lease.
	waitFor(t, "the end of the first owner's sessions", func() bool { return s.Sessions() == 0 })
	m.Redelivered = true
	next := newSink(t, props)
	arrival, err := next.Probe(testContext(t), m)
	if err != nil {
		t.Fatalf("after %d commands: probe: %v", commands, err)
	}
	before := filesOf(t, s.Dir, string(body), other)
	if (arrival == sdk.Arrived) != (len(before) == 1) {
		t.Errorf("after %d commands (the last one done: %t): probe says %s, and there are %q", commands, reaches, arrivalName(arrival), before)
	}
	sums := decode[sendProperties](t, props)
	for _, name := range before {
		if sidecar := sums.SidecarName(name); sidecar != "" && !strings.HasSuffix(content(t, s.Dir, strings.TrimPrefix(sums.Directory.String(), "/"), sidecar), "  "+name+"\n") {
			t.Errorf("after %d commands: %s has another checksum file", commands, name)
		}
	}
	if arrival != sdk.Arrived {
		send(t, next, m)
	}
	if got := filesOf(t, s.Dir, string(body), other); len(got) != 1 {
		t.Errorf("after %d commands (the last one done: %t), probe %s: the message is in %q", commands, reaches, arrivalName(arrival), got)
	}
	if taken && content(t, s.Dir, "a") != other {
		t.Errorf("after %d commands: somebody else's file was overwritten", commands)
	}
	return died
}

// filesOf returns the visible files with this content, and checks that none is partial or lacks
// a configured checksum. It ignores a file with the content other.
func filesOf(t *testing.T, dir, body, other string) []string {
	t.Helper()
	var all []string
	err := filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() || files.IsTemporary(e.Name()) {
			return err
		}
		data, err := os.ReadFile(path)
		switch ext := filepath.Ext(path); {
		case err != nil:
			return err
		case string(data) == body:
			all = append(all, e.Name())
		case ext != ".sha256" && ext != ".md5" && string(data) != other:
			return fmt.Errorf("%s has %d bytes of unexpected content", path, len(data))
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	return all
}

// largeContents returns a message that is large enough to be resumed, and a different file's content.
var largeContents = sync.OnceValues(func() ([]byte, string) {
	body := noise(1, 3<<19)
	return body, strings.ToUpper(string(body))
})
