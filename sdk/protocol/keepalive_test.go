package protocol

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// countingConn counts the bytes that it reads.
type countingConn struct {
	net.Conn
	read *atomic.Int64
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.read.Add(int64(n))
	return n, err
}

// A gRPC server pings its client after two hours of silence, and disconnects unless it gets a response.
func TestSilentConnectionSurvivesTheServersKeepalive(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		listener := bufconn.Listen(1 << 16)
		server := NewServer(nil)
		go func() { _ = server.Serve(listener) }()
		defer server.Stop()
		var read atomic.Int64
		dial := func(ctx context.Context, _ string) (net.Conn, error) {
			conn, err := listener.DialContext(ctx)
			return countingConn{conn, &read}, err
		}
		conn, err := grpc.NewClient("passthrough:///adapter",
			grpc.WithContextDialer(dial), grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithIdleTimeout(0))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.Connect()
		time.Sleep(119 * time.Minute)
		before := read.Load()
		time.Sleep(5 * time.Minute)
		if read.Load() == before {
			t.Error("the server sent no ping")
		}
		if state := conn.GetState(); state != connectivity.Ready {
			t.Errorf("the connection is %v, want it to be ready", state)
		}
	})
}
