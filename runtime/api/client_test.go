package api

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"path/filepath"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	waiting "github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestDialRejectsInvalidAddress(t *testing.T) {
	for _, address := range []string{"", "ftp://host", "http://", "unix:" + strings.Repeat("/x", 60), "http://a b"} {
		if _, err := Dial(address); err == nil {
			t.Errorf("address %q was accepted", address)
		}
	}
}

func TestClosedPortIsUnreachable(t *testing.T) {
	for _, address := range []string{filepath.Join(shortDir(t), "none.sock"), "none.sock", "http://127.0.0.1:1"} {
		c := dial(t, address)
		if _, err := c.Status(within(t)); !errors.Is(err, ErrUnreachable) {
			t.Errorf("status at %s: got %v, want ErrUnreachable", address, err)
		}
		err := c.FollowEvents(within(t), 0, func(Event) error { return nil })
		if !errors.Is(err, ErrUnreachable) {
			t.Errorf("events at %s: got %v, want ErrUnreachable", address, err)
		}
	}
}

func TestASlowNodeIsCalledSlow(t *testing.T) {
	b := sample()
	b.hold = make(chan struct{})
	_, socket := serveOn(t, b, Options{})
	ctx, expire := context.WithCancelCause(t.Context())
	defer expire(nil)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { expire(context.DeadlineExceeded) }})
	_, err := dial(t, socket).Status(ctx)
	if err == nil || !strings.Contains(err.Error(), "is slow") || strings.Contains(err.Error(), "cannot reach") {
		t.Errorf("got %v, want a slow node", err)
	}
	if !errors.Is(err, ErrUnreachable) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want ErrUnreachable by deadline", err)
	}
}

func TestOnlyAFailedConnectionIsCalledUnreachable(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer server.Close()
	c := dial(t, server.URL)
	if _, err := c.MessageExport(within(t), MessageFilter{}); !errors.Is(err, ErrUnreachable) || !strings.HasPrefix(err.Error(), "lost the connection") {
		t.Errorf("an aborted export: got %v", err)
	}
	server.Close()
	if _, err := c.MessageExport(within(t), MessageFilter{}); !errors.Is(err, ErrUnreachable) || !strings.HasPrefix(err.Error(), "cannot reach") {
		t.Errorf("a closed port: got %v", err)
	}
}

func TestClientDetectsNonFairleadServer(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusBadGateway} {
		web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/html")
			w.WriteHeader(status)
			_, _ = w.Write([]byte("<html>"))
		}))
		_, err := dial(t, web.URL).Status(within(t))
		web.Close()
		if err == nil || !strings.Contains(err.Error(), "check that it is a Fairlead node") {
			t.Errorf("HTML with status %d: got %v", status, err)
		}
	}
}

func TestFollowerGetsPastAndLiveEventsInOrder(t *testing.T) {
	b := sample()
	_, socket := serveOn(t, b, Options{Heartbeat: time.Millisecond})
	got := make(chan Event)
	ended := make(chan error, 1)
	ctx, cancel := context.WithCancel(within(t))
	defer cancel()
	c := dial(t, socket)
	go func() {
		ended <- c.FollowEvents(ctx, 3, func(e Event) error { got <- e; return nil })
	}()
	if e := waiting.Receive(t, "an event", got); e.Index != 9 || e.Epoch != 4 {
		t.Errorf("first event %+v, want index 9", e)
	}
	live := Event{Index: 10, Kind: "node-expired", Node: "node-a", Text: "line\nbreak", At: time.Unix(1, 0).UTC()}
	b.live <- live
	if e := waiting.Receive(t, "an event", got); !reflect.DeepEqual(e, live) {
		t.Errorf("live event %+v, want %+v", e, live)
	}
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("follow ended with %v, want the caller's cancellation", err)
	}
	await(t, "the backend's stream ends with its reader", func() bool { return b.followers() == 0 })
}

func TestStopEndsEventStreams(t *testing.T) {
	b := sample()
	s, socket := serveOn(t, b, Options{})
	ended := make(chan error, 1)
	c, ctx := dial(t, socket), within(t)
	go func() { ended <- c.FollowEvents(ctx, 0, func(Event) error { return nil }) }()
	await(t, "the stream begins", func() bool { return b.followers() == 1 })
	stop(t, s)
	if err := <-ended; !errors.Is(err, ErrUnreachable) {
		t.Errorf("follow ended with %v, want ErrUnreachable", err)
	}
	if b.followers() != 0 {
		t.Error("the backend still follows after stop")
	}
}

func TestBackendErrorReachesFollower(t *testing.T) {
	b := sample()
	b.err = Unavailable("the replica was lost")
	close(b.live)
	_, socket := serveOn(t, b, Options{})
	var p *Problem
	err := dial(t, socket).FollowEvents(within(t), 9, func(Event) error { return nil })
	if !errors.As(err, &p) || p.Type != TypeNoQuorum || p.Detail != "the replica was lost" {
		t.Errorf("got %v, want the backend's problem", err)
	}
}

func TestFollowerErrorEndsStream(t *testing.T) {
	b := sample()
	_, socket := serveOn(t, b, Options{})
	enough := errors.New("enough")
	if err := dial(t, socket).FollowEvents(within(t), 0, func(Event) error { return enough }); !errors.Is(err, enough) {
		t.Errorf("got %v, want the follower's own error", err)
	}
	await(t, "the backend's stream ends with its reader", func() bool { return b.followers() == 0 })
}

func TestStreamResumesFromLastEventID(t *testing.T) {
	b := sample()
	close(b.live)
	s, _ := serveOn(t, b, Options{})
	resp := do(t, s, "GET", "/v1/events?after=0", "", map[string]string{"Accept": "text/event-stream", "Last-Event-ID": "3"})
	if strings.Contains(resp.body, "id: 3\n") || !strings.Contains(resp.body, "id: 9\n") {
		t.Errorf("got stream %q, want event 9 only", resp.body)
	}
	if resp.contentType != "text/event-stream" {
		t.Errorf("got content type %q", resp.contentType)
	}
}

func TestStreamLimits(t *testing.T) {
	s, socket := serveOn(t, sample(), Options{})
	refused := func(address string) bool {
		t.Helper()
		var p *Problem
		enough := errors.New("enough")
		err := dial(t, address).FollowEvents(within(t), 0, func(Event) error { return enough })
		if !errors.Is(err, enough) && (!errors.As(err, &p) || p.Status != http.StatusTooManyRequests) {
			t.Errorf("got %v, want events or 429", err)
		}
		return p != nil
	}
	network := "http://" + s.Addr().String()
	for range maxStreamsEach {
		if s.streamSlots.take("127.0.0.1") == nil {
			t.Fatal("a client was refused a stream below its limit")
		}
	}
	if !refused(network) {
		t.Error("a client exceeded its stream limit")
	}
	for client := range 2 * maxStreams / maxStreamsEach {
		for range maxStreamsEach {
			s.streamSlots.take(strconv.Itoa(client))
		}
	}
	if s.streamSlots.take("another") != nil {
		t.Error("remote clients exceeded the total stream limit")
	}
	if refused(socket) {
		t.Error("clients from the network lock out the unix socket")
	}
	ctx := within(t)
	for taken := 0; taken < maxStreams; { // the previous stream has to end first
		if s.streamSlots.take(unixPeer) != nil {
			taken++
		} else if runtime.Gosched(); ctx.Err() != nil {
			t.Fatal("a closed stream did not free its slot")
		}
	}
	if !refused(socket) {
		t.Error("the unix socket has no stream limit")
	}
}

func TestClosedStreamFreesSlot(t *testing.T) {
	var s streamSlots
	for range 3 * maxStreams {
		release := s.take("192.0.2.1")
		if release == nil {
			t.Fatal("no slot is free although all streams are closed")
		}
		release()
	}
	if len(s.by) != 0 || s.remote != 0 {
		t.Errorf("counters were not reset: %v, %d", s.by, s.remote)
	}
}

var await = waiting.Until
