//go:build linux

package combinations

import (
	"context"
	"net"
	"strconv"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
)

// tcpServer is a place on a loopback port. An outage closes the port and its connections.
type tcpServer struct {
	address string
	release func()
	serve   func(context.Context, net.Conn)
	// stop is nil during an outage.
	stop   context.CancelFunc
	served sync.WaitGroup
}

func newTCPServer(serve func(context.Context, net.Conn)) (*tcpServer, error) {
	port, release, err := freeport.Take(1)
	if err != nil {
		return nil, err
	}
	s := &tcpServer{address: "127.0.0.1:" + strconv.Itoa(port), release: release, serve: serve}
	return s, s.setDown(false)
}

func (s *tcpServer) server() string { return s.address }

func (s *tcpServer) close() {
	_ = s.setDown(true)
	s.release()
}

func (s *tcpServer) setDown(down bool) error {
	switch {
	case down && s.stop != nil:
		s.stop()
		s.served.Wait()
		s.stop = nil
	case !down && s.stop == nil:
		l, err := net.Listen("tcp", s.address)
		if err != nil {
			return err
		}
		var ctx context.Context
		ctx, s.stop = context.WithCancel(context.Background())
		s.served.Go(func() { <-ctx.Done(); l.Close() })
		s.served.Go(func() { s.accept(ctx, l) })
	}
	return nil
}

func (s *tcpServer) accept(ctx context.Context, l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		s.served.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			s.serve(ctx, conn)
		})
	}
}
