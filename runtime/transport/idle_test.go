package transport

import (
	"context"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/test/bufconn"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// gRPC closes a connection after 30 minutes without a call.
func TestFirstCallAfterIdleTimeoutSucceeds(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		listener := bufconn.Listen(1 << 16)
		server := grpc.NewServer(grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}))
		healthpb.RegisterHealthServer(server, health.NewServer())
		go func() { _ = server.Serve(listener) }()
		defer server.Stop()
		conn, err := newClient("peer", func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) })
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		for range 2 {
			if _, err := healthpb.NewHealthClient(conn).Check(t.Context(), &healthpb.HealthCheckRequest{}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(61 * time.Minute)
			if state := conn.GetState(); state != connectivity.Idle {
				t.Fatalf("the connection is %v, so the timeout did not fire", state)
			}
		}
	})
}
