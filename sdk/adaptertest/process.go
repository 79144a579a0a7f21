package adaptertest

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/internal/inproc"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Process is an adapter process, written in any language. It has been started the way the
// runtime starts it, and is waiting for its configuration.
type Process interface {
	// Client returns a client connected to the adapter.
	Client() adapterpb.AdapterClient
	// Done is closed when the process has exited. Code then returns its exit status.
	Done() <-chan struct{}
	Code() int
	// HangUp closes the connection after a session and waits for the process to exit. It kills a
	// process that does not exit on its own.
	HangUp()
	// Kill kills the process without warning and waits for it to exit. It is safe to call more
	// than once, and after the process has exited.
	Kill()
}

// subject is the adapter under test: either an external process or an in-process adapter.
type subject struct {
	launch  func(t testing.TB) Process
	adapter sdk.Adapter
	node    string // the node's name; empty for the default
}

const stillRunning = "the adapter was still running %s after the stream closed; its methods must return when their context is canceled"

// inProcess is an adapter running inside the test process.
type inProcess struct {
	t      testing.TB
	dir    string // directory of the socket
	server *grpc.Server
	conn   *grpc.ClientConn
	doneCh chan struct{} // closed when the server has ended
}

// serve serves the adapter on a Unix socket and connects to it.
func serve(t testing.TB, a sdk.Adapter, o inproc.Options) *inProcess {
	t.Helper()
	srv, err := inproc.NewServer(a, o)
	if err != nil {
		t.Fatalf("invalid adapter declaration: %v", err)
	}
	// Not in t.TempDir, whose path may be too long for a socket.
	dir, err := os.MkdirTemp("", "adaptertest")
	if err != nil {
		t.Fatalf("create socket directory: %v", err)
	}
	path := filepath.Join(dir, "s")
	lis, err := net.Listen("unix", path)
	if err != nil {
		t.Fatalf("listen: %v", err)
	}
	s := &inProcess{t: t, dir: dir, server: protocol.NewServer(nil), doneCh: make(chan struct{})}
	adapterpb.RegisterAdapterServer(s.server, protocol.FramedServer{AdapterServer: srv})
	go func() {
		defer close(s.doneCh)
		_ = s.server.Serve(lis)
	}()
	s.conn, err = grpc.NewClient("unix:"+path, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)))
	if err != nil {
		t.Fatalf("dial: %v", err)
	}
	return s
}

func (s *inProcess) client() adapterpb.AdapterClient {
	client := adapterpb.NewAdapterClient(s.conn)
	if protocol.Framed() {
		return protocol.FramedClient{AdapterClient: client}
	}
	return client
}

// stop waits for the adapter to clean up. The stream must already be closed.
func (s *inProcess) stop() {
	done := make(chan struct{})
	go func() {
		defer close(done)
		// GracefulStop waits for Run, which returns after the adapter has cleaned up.
		s.server.GracefulStop()
	}()
	t := time.NewTimer(stopTimeout)
	defer t.Stop()
	select {
	case <-done:
	case <-t.C:
		s.t.Errorf(stillRunning, stopTimeout)
		s.server.Stop()
		<-done
	}
	<-s.doneCh
	_ = s.conn.Close()
	_ = os.RemoveAll(s.dir)
}

// connect starts the adapter under test and stops it when the test ends.
func connect(t testing.TB, a subject) *Handler {
	t.Helper()
	h := &Handler{
		t: t, timeout: defaultTimeout, spool: t.TempDir(),
		receivedCh: make(chan struct{}), changedCh: make(chan struct{}),
		pongs: map[uint64]bool{}, items: map[string]map[string]*adapterpb.Item{},
		partial: map[string]map[string]*adapterpb.Item{}, listings: map[string]int{}, leftOut: map[string]*adapterpb.LeftOut{},
		states: map[string][]*adapterpb.EndpointState{}, answers: map[string]*adapterpb.FromAdapter{},
		waiting: map[string]bool{}, order: map[string][]string{}, contents: map[[2]string]*adapterpb.Content{},
		requests: map[string][]*adapterpb.Offer{},
	}
	if a.launch == nil {
		started := func(session context.Context) { h.change(func() { h.session = session }) }
		s := serve(t, a.adapter, inproc.Options{Exit: h.exited, Started: started, Unfinished: h.unfinished, Log: testLogger(t)})
		h.client = s.client()
		h.stop = sync.OnceFunc(func() {
			h.hangUp()
			s.stop()
		})
	} else {
		p := a.launch(t)
		h.client = p.Client()
		h.process = p
		var watch sync.WaitGroup
		watch.Go(func() {
			<-p.Done()
			h.exited(p.Code())
		})
		h.stop = sync.OnceFunc(func() {
			p.Kill()
			h.hangUp()
			watch.Wait()
		})
	}
	t.Cleanup(h.Kill)
	return h
}
