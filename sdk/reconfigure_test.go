package sdk

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// callRecorder is a send-only adapter that records the calls to all of its sinks.
type callRecorder struct {
	opening func(ctx context.Context, port string)
	sending func(ctx context.Context, port string) error

	mu    sync.Mutex
	calls []string
}

func (b *callRecorder) note(call string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.calls = append(b.calls, call)
}

func (b *callRecorder) want(t *testing.T, calls ...string) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Equal(b.calls, calls) {
		t.Errorf("calls %q, want %q", b.calls, calls)
	}
	b.calls = nil
}

func (b *callRecorder) adapter() Adapter {
	return Adapter{Send: Sends(func(ctx context.Context, _ struct{}, env Env) (Sink, error) {
		if b.opening != nil {
			b.opening(ctx, env.Endpoint)
		}
		b.note("open " + env.Endpoint)
		return &recordingSink{b, env.Endpoint}, nil
	})}
}

type recordingSink struct {
	b    *callRecorder
	port string
}

func (s *recordingSink) Send(ctx context.Context, _ *Message) (err error) {
	if s.b.sending != nil {
		err = s.b.sending(ctx, s.port)
	}
	s.b.note("send " + s.port)
	return err
}

func (s *recordingSink) Close() error { s.b.note("close " + s.port); return nil }

func (r *runtimeSide) openEndpoint(name string, receive bool) {
	r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Open{Open: &adapterpb.Open{
		Endpoint: &adapterpb.Endpoint{Name: name, Receive: receive, Properties: []byte("{}"), PollEveryMs: 1000},
	}}})
	synctest.Wait()
}

func (r *runtimeSide) closeEndpoint(name string, receive bool) {
	r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Close{Close: &adapterpb.Close{Endpoint: name, Receive: receive}}})
	synctest.Wait()
}

func (r *runtimeSide) closedCount() int { return len(all(r, (*adapterpb.FromAdapter).GetClosed)) }

func startRecorder(t *testing.T, b *callRecorder) *runtimeSide {
	r := newSide(t, b.adapter(), 1, "out")
	r.lease(time.Hour)
	t.Cleanup(func() { close(r.toCh); <-r.ended })
	b.want(t, "open out")
	return r
}

func TestReplacingPortDoesNotDisturbOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &callRecorder{sending: func(ctx context.Context, _ string) error { return sleep(ctx, time.Minute) }}
		r := startRecorder(t, b)
		if !all(r, (*adapterpb.FromAdapter).GetReady)[0].GetReconfigurable() {
			t.Error("Ready does not announce Open and Close")
		}
		r.send(1)
		r.openEndpoint("other", false)
		r.closeEndpoint("other", false)
		r.openEndpoint("other", false)
		b.want(t, "open other", "close other", "open other")
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if sent := all(r, (*adapterpb.FromAdapter).GetSent); len(sent) != 1 || sent[0].GetError() != nil {
			t.Errorf("the neighbor's send: %v", sent)
		}
		for _, o := range all(r, (*adapterpb.FromAdapter).GetOpened) {
			if len(o.GetReady().GetRejected()) > 0 {
				t.Errorf("rejected: %v", o)
			}
		}
	})
}

func TestClosedWaitsForRunningSends(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unblock := make(chan struct{})
		b := &callRecorder{sending: func(ctx context.Context, _ string) error { <-ctx.Done(); <-unblock; return ctx.Err() }}
		r := startRecorder(t, b)
		r.send(1)
		r.closeEndpoint("out", false)
		r.send(2)
		time.Sleep(time.Minute)
		if sent := all(r, (*adapterpb.FromAdapter).GetSent); r.closedCount() != 0 || len(sent) != 1 || sent[0].GetError().GetKind() != adapterpb.Error_DISCONNECTED {
			t.Errorf("%d Closed while a send hangs, and answers %v; want none, and the later send refused", r.closedCount(), sent)
		}
		close(unblock)
		synctest.Wait()
		b.want(t, "send out", "close out")
		if r.got[len(r.got)-1].GetClosed() == nil {
			t.Errorf("the last message is %v, want Closed", r.got[len(r.got)-1])
		}
	})
}

func TestCloseWhileOpening(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &callRecorder{opening: func(ctx context.Context, port string) {
			if port == "slow" {
				<-ctx.Done()
			}
		}}
		r := startRecorder(t, b)
		r.openEndpoint("slow", false)
		r.closeEndpoint("slow", false)
		r.closeEndpoint("unknown", false)
		b.want(t, "open slow", "close slow")
		if r.closedCount() != 2 || r.s.port("slow") != nil {
			t.Errorf("%d Closed, want 2; the port is %v, want none", r.closedCount(), r.s.port("slow"))
		}
	})
}

type emptySource struct{ PolledSource }

func (emptySource) List(context.Context) ([]Item, error) { return nil, nil }
func (emptySource) Close() error                         { return nil }

func TestClosedLocationStopsListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := Adapter{Receive: Polled(func(context.Context, struct{}, Env) (PolledSource, error) { return emptySource{}, nil })}
		r := newSide(t, a, 1, "stays")
		defer func() { close(r.toCh); <-r.ended }()
		r.lease(time.Hour)
		listings := func(location string) (n int) {
			for _, l := range all(r, (*adapterpb.FromAdapter).GetListing) {
				if l.GetLocation() == location {
					n++
				}
			}
			return n
		}
		r.openEndpoint("goes", true)
		r.closeEndpoint("goes", true)
		time.Sleep(time.Minute)
		if r.closedCount() != 1 || listings("goes") != 1 || listings("stays") < 5 {
			t.Errorf("%d Closed; %d listings of the closed location, want 1; %d of the other", r.closedCount(), listings("goes"), listings("stays"))
		}
	})
}
