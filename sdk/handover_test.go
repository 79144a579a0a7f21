package sdk_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// handoverRig runs the example's listener, and counts its open sources.
type handoverRig struct {
	*adaptertest.Handler
	t       *testing.T
	address string
	open    atomic.Int64
	latest  atomic.Pointer[uploads]
}

type countedSource struct {
	sdk.PushedSource
	open *atomic.Int64
}

func (c countedSource) Close() error {
	defer c.open.Add(-1)
	return c.PushedSource.Close()
}

func startHandovers(t *testing.T, maxOpen int64) *handoverRig {
	t.Parallel()
	r := &handoverRig{t: t, address: adaptertest.FreeAddress(t)}
	a := uploadAdapter
	a.Receive = sdk.Pushed(func(ctx context.Context, p uploadProperties, env sdk.Env) (sdk.PushedSource, error) {
		if r.open.Load() == maxOpen || p.MaxSize < 0 {
			return nil, errors.New("the database is locked")
		}
		source, err := openUploads(ctx, p, env)
		if err != nil {
			return nil, err
		}
		r.open.Add(1)
		r.latest.Store(source.(*uploads))
		return countedSource{source, &r.open}, nil
	}, sdk.Listens())
	r.Handler = adaptertest.Start(t, a, r.endpoint(1<<30))
	r.awaitRunning()
	return r
}

func (r *handoverRig) awaitRunning() { await.Until(r.t, "the source runs", r.latest.Load().Accepting) }

func (r *handoverRig) endpoint(maxSize int) adaptertest.Endpoint {
	return adaptertest.Endpoint{Name: "in", Receive: true, Properties: map[string]any{"listen": r.address, "max_size": maxSize}}
}

func (r *handoverRig) replace(maxSize int) {
	if err := r.Replace(r.endpoint(maxSize)); err != nil {
		r.t.Fatal(err)
	}
}

func (r *handoverRig) dial(text string) net.Conn {
	conn, err := net.Dial("tcp", r.address)
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(await.Limit))
	fmt.Fprint(conn, text)
	return conn
}

func (r *handoverRig) expect(conn net.Conn, want sdk.Outcome) (request adaptertest.Request) {
	r.t.Helper()
	if want == sdk.Accepted {
		request = r.NextRequest("in")
		r.Answer(request, sdk.Answer{Outcome: want})
	}
	if got, err := io.ReadAll(conn); string(got) != want.String()+"\n" {
		r.t.Fatalf("got %q, %v, want %v", got, err, want)
	}
	return request
}

func TestUploadKeepsItsSettingsThroughHandovers(t *testing.T) {
	r := startHandovers(t, 100)
	slow := r.beginUpload()
	for range 5 {
		r.replace(2)
		r.expect(r.dial("acme 2 2\nab"), sdk.Accepted)
		r.expect(r.dial("acme 3 3\n"), sdk.Rejected)
	}
	fmt.Fprint(slow, "67890")
	r.expect(slow, sdk.Accepted)
	await.Until(t, "the old sources are closed", func() bool { return r.open.Load() == 1 })
	r.replace(2)
	r.Close(r.endpoint(2))
	if n := r.open.Load(); n != 0 {
		t.Errorf("%d sources are open after Close", n)
	}
}

func TestSourceThatCannotOpenTwiceIsClosedFirst(t *testing.T) {
	r := startHandovers(t, 1)
	r.replace(2)
	r.awaitRunning()
	r.expect(r.dial("acme 1 2\nab"), sdk.Accepted)
}

func TestRejectedChangeEndsTheOldSettingsAndKeepsItsReason(t *testing.T) {
	r := startHandovers(t, 100)
	if err := r.Replace(r.endpoint(-1)); err == nil || r.open.Load() != 0 {
		t.Errorf("got %v and %d open sources, want an error and none", err, r.open.Load())
	}
	if err := r.Settle("in", "a", sdk.Delivered); !strings.Contains(fmt.Sprint(err), "the database is locked") {
		t.Errorf("got %v, want the reason of the rejection", err)
	}
}

// beginUpload returns a connection that still has to send "67890".
func (r *handoverRig) beginUpload() net.Conn {
	slow := r.dial("acme slow 10\n12345")
	await.Until(r.t, "the upload has begun", func() bool { return r.latest.Load().Begun() == 1 })
	return slow
}

func TestOldSettingsAdmitNoRequestDuringADrain(t *testing.T) {
	r := startHandovers(t, 100)
	idle := r.dial("")
	r.beginUpload() // connections are accepted in order
	r.AnnounceChange("in", 0)
	await.Until(t, "the old source begins no request", func() bool {
		end, ok := r.latest.Load().Begin()
		end()
		return !ok
	})
	large := r.dial("acme 2 3\n")
	small := r.dial("acme 3 2\nab")
	fmt.Fprint(idle, "acme 4 3\n")
	r.expect(idle, sdk.Unavailable)
	r.replace(2)
	r.expect(large, sdk.Rejected)
	r.expect(small, sdk.Accepted)
}

func TestRejectedChangeFinishesUploads(t *testing.T) {
	r := startHandovers(t, 100)
	slow := r.beginUpload()
	if err := r.Replace(r.endpoint(-1)); !strings.Contains(fmt.Sprint(err), "the database is locked") {
		t.Fatalf("got %v, want the reason of the rejection", err)
	}
	r.expect(r.dial("acme 2 2\n"), sdk.Unavailable)
	fmt.Fprint(slow, "67890")
	r.expect(slow, sdk.Accepted)
	await.Until(t, "the old source is closed", func() bool { return r.open.Load() == 0 })
	r.replace(2)
	r.awaitRunning()
	r.expect(r.dial("acme 2 2\nab"), sdk.Accepted)
}

func TestOldSourceClosesAfterTheDrainTimeout(t *testing.T) {
	r := startHandovers(t, 100)
	end, _ := r.latest.Load().Begin() // as some listeners do for an idle connection
	defer end()
	r.AnnounceChange("in", time.Millisecond)
	r.replace(2)
	await.Until(t, "the old source is closed", func() bool { return r.open.Load() == 1 })
}

func TestContentCompletesARequest(t *testing.T) {
	r := startHandovers(t, 1)
	first := r.expect(r.dial("acme 1 2\nab"), sdk.Accepted)
	repeat := r.expect(r.dial("acme 1 2\nab"), sdk.Accepted)
	correction := r.expect(r.dial("acme 1 2\nac"), sdk.Accepted)
	if first.Size != 2 || first.Remember != 24*time.Hour {
		t.Errorf("got %+v, want 2 bytes that are remembered for a day", first)
	}
	if repeat.Fingerprint != first.Fingerprint || correction.Fingerprint == first.Fingerprint {
		t.Errorf("got fingerprint %x, then %x for a repeat and %x for a correction", first.Fingerprint, repeat.Fingerprint, correction.Fingerprint)
	}
}
