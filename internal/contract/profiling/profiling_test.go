package profiling

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestCancelingAProfileAdmitsTheNext(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := grpc.NewServer()
	Register(s)
	go s.Serve(l)
	defer s.Stop()
	conn, err := grpc.NewClient(l.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		for ctx.Err() == nil { // the check below may get there first
			Fetch(ctx, conn, CPU, MaxDuration)
		}
	}()
	await.Until(t, "a second profile is refused", func() bool {
		_, err := Fetch(t.Context(), conn, "goroutine", 0)
		return errors.Is(err, ErrBusy)
	})
	cancel()
	await.Success(t, await.Limit, func() error {
		_, err := Fetch(t.Context(), conn, CPU, time.Millisecond)
		return err
	})
}
