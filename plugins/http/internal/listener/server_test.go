package listener

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/keytest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const emptyPost = "POST /in HTTP/1.1\nHost: x\nContent-Length: 0\n\n"

// Not parallel, because a new process briefly inherits the other tests' listeners.
func TestKeysSurviveARestart(t *testing.T) {
	r := newRig(t)
	keytest.Run(t, adaptertest.SourceCase{
		Adapter: testAdapter(),
		New: func(testing.TB) adaptertest.SourceFixture {
			return adaptertest.SourceFixture{
				Properties: r.endpoint("in", nil).Properties,
				Put: func(t testing.TB, name string, content []byte) {
					const request = "POST /in HTTP/1.1\r\nHost: x\r\nIdempotency-Key: %s\r\nContent-Length: %d\r\n\r\n%s"
					keytest.Repeat(t, r.address, fmt.Sprintf(request, name, len(content), content))
				},
			}
		},
	})
}

func TestLongestPathWins(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.run(r.endpoint("all", tree{"path": "/*"}), r.endpoint("below", tree{"path": "/a/*"}), r.endpoint("exact", tree{"path": "/a/b"}))
	for path, location := range map[string]string{"/": "all", "/ab": "all", "/a": "below", "/a/b/": "below", "/a/b": "exact"} {
		r.deliver(location, path, path)
	}
}

func TestLocationsOpenAndCloseWithoutDisturbingOthers(t *testing.T) {
	t.Parallel()
	r := start(t, nil)
	conn, other := r.dial(emptyPost), r.endpoint("other", nil)
	inFlight := r.NextRequest("in")
	check(t, r.Open(other))
	r.deliver("other", "/other", "")
	r.Close(other)
	r.want(<-r.post("/other", ""), 503, "not_accepting")
	check(t, r.Open(other))
	r.deliver("other", "/other", "")
	r.Close(other)

	r.Answer(inFlight, accepted)
	r.want(conn.result(), 202, "")
	conn.send(emptyPost)
	r.accept("in")
	r.want(conn.result(), 202, "")

	r.Close(r.endpoint("in", nil))
	free, err := net.Listen("tcp", r.address)
	check(t, err)
	free.Close()
}

func TestConflictsAreReportedAndResolveThemselves(t *testing.T) {
	t.Parallel()
	ca := certificate(t, nil, nil)
	for want, properties := range map[string]tree{"already serves /in": {"path": "/in"}, "only one of the two uses TLS": {"path": "/in/*", "tls": tlsProperty(t, ca)}} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			r := start(t, nil)
			second := r.endpoint("second", properties)
			if err := r.Open(second); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
			r.deliver("in", "/in", "")
			r.Close(r.endpoint("in", nil))
			r.Close(second)
			check(t, r.Open(second))
			if properties["tls"] != nil {
				r.useTLS(ca, nil)
			}
			r.client.CloseIdleConnections()
			r.deliver("second", "/in", "")
		})
	}
}

func TestPortInUseIsReportedUntilItIsFree(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	previous, err := net.Listen("tcp", r.address)
	check(t, err)
	defer previous.Close()
	r.run()
	e := r.endpoint("in", nil)
	if err := r.Open(e); err == nil || !strings.Contains(err.Error(), r.address) {
		t.Errorf("got %v, want an error with the address", err)
	}
	previous.Close()
	r.Close(e)
	check(t, r.Open(e))
	r.deliver("in", "/in", "")
}

func TestRequestWaitsForTheLocationToStart(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.Handler = adaptertest.StartWithoutLease(t, testAdapter(), r.endpoint("in", nil))
	conn := r.dial(emptyPost) // the port is open as soon as the handler is ready
	r.Lease(1 << 40)
	r.accept("in")
	r.want(conn.result(), 202, "")
}

func TestListensOnAnAddressThatIsNotLocalYet(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs IP_FREEBIND")
	}
	l, err := sdk.Listen(t.Context(), "192.0.2.10:0") // reserved for documentation; binding sends nothing
	check(t, err)
	l.Close()
}

func TestNothingIsAnsweredAfterTheLease(t *testing.T) {
	t.Parallel()
	r := start(t, nil)
	conn := r.dial(emptyPost)
	r.NextRequest("in")
	r.Lease(0)
	r.WaitExit()
	// The exit is simulated, so the server still tries to answer.
	if got, err := io.ReadAll(conn); len(got) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %q, %v; want the connection closed without a response", got, err)
	}
}

func TestSilentConnectionsMakeRoomAtTheLimit(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"max_connections": 2})
	busy := r.dial(emptyPost)
	first := r.NextRequest("in")
	silent, replacing := r.dial("POST /in HT"), r.dial(emptyPost)
	second := r.NextRequest("in")
	for _, closed := range []*rawConn{silent, r.dial(emptyPost)} {
		if got := closed.result(); got.err == nil || errors.Is(got.err, os.ErrDeadlineExceeded) {
			t.Errorf("got %+v, want the connection closed", got)
		}
	}
	r.Answer(first, accepted)
	r.Answer(second, accepted)
	r.want(busy.result(), 202, "")
	r.want(replacing.result(), 202, "")
	await.Until(t, "a new connection is served", func() bool { return r.dial("GET /in HTTP/1.1\nHost: x\n\n").result().status == 405 })
}
