package main

import (
	"bufio"
	"cmp"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
)

// faultProxy sits on the control connection between the client and a well-behaved server, and
// corrupts the nth reply, counted across all connections. The greeting and both replies to a
// transfer count separately.
type faultProxy struct {
	addr   string
	server string
	fault  fault
	// patience is the client's timeout.
	patience string

	mu      sync.Mutex
	left    int    // replies to forward before the corrupted one
	spoilt  string // the command whose reply was corrupted, or "" if none yet
	flooded int64  // bytes of an endless reply that the client accepted
	open    map[net.Conn]bool
	stopCh  chan struct{}
	serving sync.WaitGroup
}

// fault describes how to corrupt one reply.
type fault struct {
	// lost: the command does not reach the server.
	lost bool
	// spoil gets the client's connection and the reply as it should be. The connection is
	// closed afterwards, unless it returns true.
	spoil func(m *faultProxy, client net.Conn, reply string) (keepOpen bool)
}

func newFaultProxy(t *testing.T, server string, at int, f fault) *faultProxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m := &faultProxy{addr: listener.Addr().String(), server: server, left: at, fault: f, open: map[net.Conn]bool{}, stopCh: make(chan struct{})}
	m.serving.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			m.serving.Go(func() { m.pass(client) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		close(m.stopCh)
		m.mu.Lock()
		for c := range m.open {
			c.Close()
		}
		m.mu.Unlock()
		m.serving.Wait()
	})
	return m
}

func (m *faultProxy) keep(c net.Conn) func() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.open[c] = true
	return func() {
		c.Close()
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.open, c)
	}
}

// connections returns the number of open client connections.
func (m *faultProxy) connections() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.open)
}

// due counts a reply and reports whether it is the one to corrupt.
func (m *faultProxy) due(command string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.left--
	if m.left == -1 {
		m.spoilt = command
	}
	return m.left == -1
}

func (m *faultProxy) victim() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.spoilt
}

// taken returns how many bytes of endless replies the client accepted.
func (m *faultProxy) taken() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.flooded
}

// pass serves one connection, one command at a time even if the client pipelines.
func (m *faultProxy) pass(client net.Conn) {
	defer m.keep(client)()
	server, err := net.Dial("tcp", m.server)
	if err != nil {
		return
	}
	defer server.Close()
	replies, commands := bufio.NewReader(server), bufio.NewReader(client)
	for line := ""; ; {
		command := cmp.Or(strings.TrimRight(line, "\r\n"), "nothing: the greeting")
		if m.fault.lost && m.due(command) {
			m.fault.spoil(m, client, "")
			return
		}
		_, _ = io.WriteString(server, line)
		for !m.reply(client, replies, command) {
		}
		if line, err = commands.ReadString('\n'); err != nil {
			return
		}
	}
}

// reply forwards one reply. It returns true if that was the command's final reply or the
// connection has closed.
func (m *faultProxy) reply(client net.Conn, from *bufio.Reader, command string) (final bool) {
	text, err := readReply(from)
	if err != nil {
		client.Close()
		return true
	}
	if !m.fault.lost && m.due(command) {
		if !m.fault.spoil(m, client, text) {
			client.Close()
			return true
		}
		return text[0] != '1'
	}
	if _, err := io.WriteString(client, text); err != nil {
		return true
	}
	return text[0] != '1'
}

// readReply reads all lines of one reply.
func readReply(r *bufio.Reader) (string, error) {
	var all strings.Builder
	for {
		line, err := r.ReadString('\n')
		if err != nil {
			return "", err
		}
		all.WriteString(line)
		if len(line) >= 4 && line[0] >= '1' && line[0] <= '5' && line[3] == ' ' {
			return all.String(), nil
		}
	}
}

// flood writes piece repeatedly until the client stops reading.
func (m *faultProxy) flood(client net.Conn, piece string) {
	for {
		n, err := io.WriteString(client, piece)
		m.mu.Lock()
		m.flooded += int64(n)
		m.mu.Unlock()
		if err != nil {
			return
		}
	}
}

func replaces(text string, keepOpen bool) func(*faultProxy, net.Conn, string) bool {
	return func(_ *faultProxy, client net.Conn, _ string) bool {
		_, _ = io.WriteString(client, text)
		return keepOpen
	}
}

// silence sends nothing and blocks until the client disconnects.
func silence(m *faultProxy, client net.Conn, _ string) bool {
	_, _ = io.Copy(io.Discard, client)
	return false
}

func hangsUp(*faultProxy, net.Conn, string) bool { return false }

// faults lists the ways in which a server can corrupt a reply.
var faults = map[string]fault{
	"silence, command lost":  {lost: true, spoil: silence},
	"silence, command done":  {spoil: silence},
	"closed, command lost":   {lost: true, spoil: hangsUp},
	"closed, command done":   {spoil: hangsUp},
	"closed after the reply": {spoil: func(_ *faultProxy, c net.Conn, reply string) bool { _, _ = io.WriteString(c, reply); return false }},
	"421, command lost":      {lost: true, spoil: replaces("421 Service not available, closing control connection\r\n", false)},
	"421, command done":      {spoil: replaces("421 Timeout\r\n", false)},
	"421, and stays":         {spoil: replaces("421 Too many of you\r\n", true)},
	"no code":                {spoil: replaces("wait a minute\r\n", true)},
	"no code, and a NUL":     {spoil: replaces("\x00\xff\xfe\r\n", true)},
	"a code out of range":    {spoil: replaces("999 what?\r\n", true)},
	"a code of zero":         {spoil: replaces("000 what?\r\n", true)},
	"another success":        {spoil: replaces("299 fine\r\n", true)},
	"another question":       {spoil: replaces("399 and then?\r\n", true)},
	"a reply that is early":  {spoil: replaces("199 soon\r\n", true)},
	"said twice":             {spoil: func(_ *faultProxy, c net.Conn, reply string) bool { _, _ = io.WriteString(c, reply+reply); return true }},
	"an empty line":          {spoil: replaces("\r\n", true)},
	"half a reply":           {spoil: func(_ *faultProxy, c net.Conn, reply string) bool { _, _ = io.WriteString(c, reply[:2]); return false }},
	"an endless line": {spoil: func(m *faultProxy, c net.Conn, r string) bool {
		m.flood(c, r[:3]+strings.Repeat(" long", 1000))
		return false
	}},
	"an endless reply": {spoil: func(m *faultProxy, c net.Conn, r string) bool {
		m.flood(c, r[:3]+"-more\r\n"+strings.Repeat(" and more\r\n", 500))
		return false
	}},
	"an endless reply of old": {spoil: func(m *faultProxy, c net.Conn, r string) bool { m.flood(c, r[:3]+"-more\r\n"); return false }},
}
