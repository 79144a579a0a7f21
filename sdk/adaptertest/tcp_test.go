package adaptertest_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// tcpServer is an item store that serves one request per TCP connection: LIST, GET NAME, DEL
// NAME, or PUT NAME SIZE followed by the content. A listing ends with a dot, and content is
// preceded by its size.
type tcpServer struct {
	mu    sync.Mutex
	items map[string][]byte
}

func newTCPServer(t testing.TB) (*tcpServer, *adaptertest.Proxy) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &tcpServer{items: map[string][]byte{}}
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			serving.Go(func() {
				defer conn.Close()
				s.serve(bufio.NewReader(conn), conn)
			})
		}
	})
	t.Cleanup(func() { l.Close(); serving.Wait() })
	return s, adaptertest.NewProxy(t, l.Addr().String())
}

func (s *tcpServer) serve(in *bufio.Reader, out io.Writer) {
	line, err := in.ReadString('\n')
	request := strings.Fields(line)
	if err != nil || len(request) == 0 {
		return
	}
	if request[0] == "PUT" {
		var size int
		if _, err := fmt.Sscan(request[2], &size); err != nil {
			return
		}
		content := make([]byte, size)
		if _, err := io.ReadFull(in, content); err != nil {
			return
		}
		s.put(nil, request[1], content)
		fmt.Fprintln(out, "ok")
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch request[0] {
	case "LIST":
		for name := range s.items {
			fmt.Fprintln(out, name)
		}
		fmt.Fprintln(out, ".")
	case "GET":
		fmt.Fprintln(out, len(s.items[request[1]]))
		_, _ = out.Write(s.items[request[1]])
	case "DEL":
		delete(s.items, request[1])
		fmt.Fprintln(out, "ok")
	}
}

func (s *tcpServer) put(_ testing.TB, name string, content []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.items[name] = content
}

var tcpAdapter = sdk.Adapter{
	Name: "shelf", Version: "1.0.0", Summary: "Items of a server, for tests.",
	Receive: sdk.Polled(func(_ context.Context, p properties, _ sdk.Env) (sdk.PolledSource, error) { return client{p}, nil }, sdk.Exclusive()),
	Send:    sdk.Sends(func(_ context.Context, p properties, _ sdk.Env) (sdk.Sink, error) { return client{p}, nil }),
}

type client struct{ properties }

// request sends one request with its content.
func (c client) request(ctx context.Context, content io.Reader, request string, args ...any) (net.Conn, *bufio.Reader, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", c.Address)
	if err != nil {
		return nil, nil, sdk.Disconnected(err)
	}
	if c.Broken != "unguarded" {
		conn = sdk.Guard(ctx, conn)
	}
	if _, err = fmt.Fprintf(conn, request+"\n", args...); err == nil {
		_, err = io.Copy(conn, content)
	}
	if err != nil {
		conn.Close()
		return nil, nil, err
	}
	return conn, bufio.NewReader(conn), nil
}

func (c client) List(ctx context.Context) ([]sdk.Item, error) {
	conn, in, err := c.request(ctx, bytes.NewReader(nil), "LIST")
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	var items []sdk.Item
	for {
		line, err := in.ReadString('\n')
		name := strings.TrimSpace(line)
		if name == "." || err != nil && c.Broken == "half a listing" {
			return items, nil
		}
		if err != nil {
			return nil, sdk.Disconnected(err)
		}
		items = append(items, sdk.Item{Key: name, Size: -1, Handle: name})
	}
}

func (c client) Open(ctx context.Context, it sdk.Item) (*sdk.Content, error) {
	conn, in, err := c.request(ctx, bytes.NewReader(nil), "GET %s", it.Key)
	if err != nil {
		return nil, err
	}
	var size int64
	if _, err := fmt.Fscanln(in, &size); err != nil {
		conn.Close()
		return nil, sdk.Disconnected(err)
	}
	body := io.LimitReader(in, size)
	if c.Broken != "short reads" {
		body = &exactReader{in, size}
	}
	return sdk.Body(struct {
		io.Reader
		io.Closer
	}{body, conn}), nil
}

// exactReader fails if the content is truncated.
type exactReader struct {
	r    io.Reader
	left int64
}

func (w *exactReader) Read(p []byte) (int, error) {
	if w.left == 0 {
		return 0, io.EOF
	}
	n, err := w.r.Read(p[:min(int64(len(p)), w.left)])
	w.left -= int64(n)
	if errors.Is(err, io.EOF) && w.left > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func (c client) confirmed(conn net.Conn, in *bufio.Reader) error {
	defer conn.Close()
	_, err := in.ReadString('\n')
	return err
}

func (c client) Settle(ctx context.Context, it sdk.Item) error {
	conn, in, err := c.request(ctx, bytes.NewReader(nil), "DEL %s", it.Key)
	if err != nil {
		return err
	}
	return c.confirmed(conn, in)
}

func (c client) Send(ctx context.Context, m *sdk.Message) error {
	body, err := m.Body().Open()
	if err != nil {
		return err
	}
	defer body.Close()
	conn, in, err := c.request(ctx, body, "PUT %s %d", m.ID, m.Body().Size)
	if err == nil {
		err = c.confirmed(conn, in)
	}
	if err != nil && c.Broken == "always disconnected" {
		return sdk.Disconnected(err)
	}
	return err
}

func (c client) Close() error { return nil }

func tcpSource(broken string) adaptertest.SourceCase {
	return adaptertest.SourceCase{
		Concurrent: broken == "", Adapter: tcpAdapter, Names: []string{}, Immutable: true,
		New: func(t testing.TB) adaptertest.SourceFixture {
			s, proxy := newTCPServer(t)
			return adaptertest.SourceFixture{
				Properties: map[string]any{"address": proxy.Addr, "broken": broken}, Proxy: proxy, Put: s.put, Down: proxy.Down, Up: proxy.Up,
				Remaining: func(testing.TB) (names []string) {
					s.mu.Lock()
					defer s.mu.Unlock()
					for name := range s.items {
						names = append(names, name)
					}
					return names
				},
			}
		},
	}
}

func tcpSink(broken string) adaptertest.SinkCase {
	return adaptertest.SinkCase{
		Concurrent: broken == "", Adapter: tcpAdapter, Deduplicates: broken == "",
		New: func(t testing.TB) adaptertest.SinkFixture {
			s, proxy := newTCPServer(t)
			return adaptertest.SinkFixture{
				Properties: map[string]any{"address": proxy.Addr, "broken": broken}, Proxy: proxy, Down: proxy.Down, Up: proxy.Up,
				Received: func(testing.TB) (all []adaptertest.Received) {
					s.mu.Lock()
					defer s.mu.Unlock()
					for name, content := range s.items {
						all = append(all, adaptertest.Received{Name: name, Content: slices.Clone(content)})
					}
					return all
				},
			}
		},
	}
}

func TestSourceOverTCP(t *testing.T) { adaptertest.Source(t, tcpSource("")) }

func TestSinkOverTCP(t *testing.T) { adaptertest.Sink(t, tcpSink("")) }
