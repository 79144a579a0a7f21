package historypages

import (
	"context"
	"fmt"
	"net"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages/historypagespb"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

type fixedHistory Answer

func (h fixedHistory) HistoryHere(context.Context, *peerpb.HistoryRequest) ([]tracking.Record, bool, error) {
	return h.Records, h.Truncated, nil
}

func (h fixedHistory) CoverageHere() ([]byte, error) { return h.Coverage, nil }

// historyOf returns records of about 50 kB each, newest first.
func historyOf(records int) fixedHistory {
	h := fixedHistory{Coverage: []byte("{}")}
	for i := range records {
		at := time.Unix(int64(1e9-i), 0).UTC()
		h.Records = append(h.Records, tracking.Record{Message: fmt.Sprint(i), Last: at, Name: strings.Repeat("x", 50_000)})
	}
	return h
}

// connect returns a connection with gRPC's default limit of 4 MiB, which is that of earlier versions.
func connect(t *testing.T, server *grpc.Server) *grpc.ClientConn {
	t.Helper()
	listener := bufconn.Listen(1 << 20)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	dial := func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }
	conn, err := grpc.NewClient("passthrough:///b", grpc.WithContextDialer(dial), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func TestAnswerOfAnySizeArrivesWhole(t *testing.T) {
	for _, records := range []int{0, 1, 100} {
		h := historyOf(records)
		h.Truncated = records > 1
		server := grpc.NewServer()
		historypagespb.RegisterHistoryPagesServer(server, Server{History: h})
		got, err := Ask(t.Context(), connect(t, server), &peerpb.HistoryRequest{})
		if err != nil || !reflect.DeepEqual(got, Answer(h)) {
			t.Errorf("%d records: got %d, truncated %t, coverage %q, %v", records, len(got.Records), got.Truncated, got.Coverage, err)
		}
	}
}

type slowStream struct {
	grpc.ServerStream
	delay time.Duration
}

func (s slowStream) SendMsg(m any) error {
	pause.For(s.Context(), s.delay)
	return s.ServerStream.SendMsg(m)
}

func TestTimeoutCountsFromTheLastPage(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ask := func(delay time.Duration) (Answer, error) {
			slow := func(service any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
				return handle(service, slowStream{stream, delay})
			}
			server := grpc.NewServer(grpc.StreamInterceptor(slow))
			historypagespb.RegisterHistoryPagesServer(server, Server{History: historyOf(12)})
			return Ask(t.Context(), connect(t, server), &peerpb.HistoryRequest{})
		}
		if got, err := ask(Timeout - time.Second); err != nil || len(got.Records) != 12 {
			t.Errorf("a slow node: got %d of 12 records, %v", len(got.Records), err)
		}
		if _, err := ask(Timeout + time.Second); err == nil || peererr.Answered(err) {
			t.Errorf("a silent node: got %v, want a timeout", err)
		}
	})
}
