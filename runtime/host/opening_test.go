package host

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// rejectingProcess has the location "in", and rejects it while rejection is set.
type rejectingProcess struct {
	*fakeProcess
	reopens       bool
	rejection     atomic.Pointer[adapterpb.Error]
	opens, closes atomic.Int32
}

func (p *rejectingProcess) Ready() *adapterpb.Ready {
	ready := &adapterpb.Ready{Reopens: p.reopens}
	if err := p.rejection.Load(); err != nil {
		ready.Rejected = []*adapterpb.EndpointState{{Endpoint: "in", Receive: true, Error: err}}
	}
	return ready
}

func (p *rejectingProcess) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	if m.GetOpen() != nil {
		p.opens.Add(1)
		go p.receive(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Opened{Opened: &adapterpb.Opened{Endpoint: "in", Receive: true, Ready: p.Ready()}}})
	} else {
		p.closes.Add(1)
		go p.receive(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Closed{Closed: &adapterpb.Closed{Endpoint: "in", Receive: true}}})
	}
	return nil
}

func TestRejectedEndpointIsOpenedAgain(t *testing.T) {
	for name, c := range map[string]struct {
		err      *adapterpb.Error
		reopens  bool
		attempts int32 // in the first minute
	}{
		"plain error":          {&adapterpb.Error{}, true, 8},
		"port in use":          {&adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED, Unreached: true}, true, 61},
		"invalid properties":   {&adapterpb.Error{Kind: adapterpb.Error_PERMANENT}, true, 0},
		"adapter without Open": {&adapterpb.Error{}, false, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := &rejectingProcess{fakeProcess: newProcess(1), reopens: c.reopens}
			p.rejection.Store(c.err)
			h := Start(Config{Ports: exchange.NewPorts(), Lease: &fakeLease{}, Log: slog.New(slog.DiscardHandler), Handlers: []Handler{{
				Endpoints: []Endpoint{{Name: "in", Receive: true}},
				Resolve:   func(context.Context, Endpoint) (*adapterpb.Endpoint, error) { return &adapterpb.Endpoint{}, nil },
				Start: func(_ context.Context, _ []Endpoint, receive func(*adapterpb.FromAdapter)) (Process, error) {
					p.receive = receive
					return p, nil
				},
			}}})
			defer h.Kill()
			time.Sleep(time.Minute)
			if h.IsAccepting("in") || p.opens.Load() != c.attempts || p.closes.Load() != c.attempts {
				t.Errorf("%s: accepting is %t after %d opens and %d closes, want false after %d", name, h.IsAccepting("in"), p.opens.Load(), p.closes.Load(), c.attempts)
			}
			p.rejection.Store(nil)
			time.Sleep(maxBackoff)
			if got := h.IsAccepting("in"); got != (c.attempts > 0) {
				t.Errorf("%s: accepting is %t after the outage", name, got)
			}
		})
	}
}
