package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

type props = map[string]any

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// adt returns a message. modes is MSH-15 and MSH-16, such as "AL|NE".
func adt(id, modes string) string {
	return `MSH|^~\&|HIS|WARD|LAB|MAIN|20260101120000|password|ADT^A01^ADT_A01|` + id + "|P|2.5|||" + modes + "\rPID|1||4711||Doe^Jane\r"
}

func ackOf(code, id string) string {
	return `MSH|^~\&|LAB|MAIN|HIS|WARD|20260101120001||ACK|1|P|2.5` + "\rMSA|" + code + "|" + id + "|remote text\r"
}

// location is a receive location named "in".
type location struct {
	*adaptertest.Handler
	t       *testing.T
	address string
}

// startLocation returns once the location accepts messages.
func startLocation(t *testing.T, extra props) *location {
	t.Helper()
	port, release, err := freeport.Take(1)
	check(t, err)
	t.Cleanup(release)
	l := &location{t: t, address: fmt.Sprintf("127.0.0.1:%d", port)}
	all := props{"listen": l.address, "allow": []string{"127.0.0.1"}}
	maps.Copy(all, extra)
	a, opened := adapterWithSource()
	l.Handler = adaptertest.Start(t, a, adaptertest.Endpoint{Name: "in", Receive: true, Properties: all})
	await.Until(t, "the location runs", await.Receive(t, "the source to open", opened).intake.Accepting)
	return l
}

// peer is one end of a connection, driven by the test.
type peer struct {
	net.Conn
	r *bufio.Reader
}

func newPeer(conn net.Conn) *peer {
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	return &peer{conn, bufio.NewReader(conn)}
}

func (l *location) connect() *peer {
	l.t.Helper()
	conn, err := net.Dial("tcp", l.address)
	if err != nil { // the reset of a refused connection can be this early
		conn, _ = net.Pipe()
		conn.Close()
	}
	l.t.Cleanup(func() { conn.Close() })
	return newPeer(conn)
}

func (p *peer) send(message string) { _, _ = io.WriteString(p, "\x0b"+message+"\x1c\r") }

func (p *peer) next() (string, error) {
	text, err := p.r.ReadString('\x1c')
	if err == nil {
		_, err = p.r.ReadByte()
	}
	return strings.Trim(text, "\x0b\x1c"), err
}

func (p *peer) wantMSA(t *testing.T, want string) {
	t.Helper()
	if got, err := p.next(); err != nil || !strings.Contains(got, "\rMSA|"+want) {
		t.Fatalf("got %q, %v; want MSA|%s", got, err, want)
	}
}

// startReceiver calls handle for each message, with the number of its connection from 1.
func startReceiver(t testing.TB, handle func(p *peer, connection int, message string)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	var running sync.WaitGroup
	t.Cleanup(func() { l.Close(); running.Wait() }) // the port has stopped by then
	running.Go(func() {
		for n := 1; ; n++ {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			connection := n
			running.Go(func() {
				defer conn.Close()
				for p := newPeer(conn); ; {
					message, err := p.next()
					if err != nil {
						return
					}
					handle(p, connection, message)
				}
			})
		}
	})
	return l.Addr().String()
}

// startPort returns a function that sends through a new port.
func startPort(t *testing.T, address string, extra props) func(content string) error {
	t.Helper()
	all := props{"address": address, "tls": "none"}
	maps.Copy(all, extra)
	h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "out", Properties: all})
	return func(content string) error {
		return h.Send("out", adaptertest.Message{ID: "0198c0de-0000-7000-8000-000000000001", Parts: []adaptertest.Part{{Content: []byte(content)}}})
	}
}

// adapterWithSource also reports the source that it opens.
func adapterWithSource() (sdk.Adapter, <-chan *source) {
	a, opened := adapter(), make(chan *source, 1)
	a.Receive = sdk.Pushed(func(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
		s, err := openSource(ctx, p, env)
		if err == nil {
			opened <- s.(*source)
		}
		return s, err
	}, sdk.Listens())
	return a, opened
}
