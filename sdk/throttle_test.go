package sdk

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestThrottledEndpointLeavesTheServerAlone(t *testing.T) {
	var calls atomic.Int64
	refuse := func() error { calls.Add(1); return Throttled(errTest, 10*time.Minute) }
	lister := listing()
	lister.list = func(context.Context) ([]Item, error) { return nil, refuse() }
	for name, side := range map[string]struct {
		adapter  Adapter
		endpoint string
		demand   func(*runtimeSide)
	}{
		"list": {lister.adapter(), "in", (*runtimeSide).poll},
		"run":  {(&fakePushed{run: func(context.Context, Deliver) error { return refuse() }}).adapter(), "in", func(r *runtimeSide) { r.pause(true); r.pause(false) }},
		"send": {(&fakeSink{send: func(context.Context, *Message) error { return refuse() }}).adapter(), "out", func(r *runtimeSide) { r.send(1) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				calls.Store(0)
				r := newSide(t, side.adapter, 1, side.endpoint)
				r.lease(time.Hour)
				for range 9 {
					side.demand(r)
					time.Sleep(time.Minute)
				}
				states := all(r, (*adapterpb.FromAdapter).GetEndpointState)
				last := states[len(states)-1].GetError()
				if calls.Load() != 1 || last.GetKind() != adapterpb.Error_DISCONNECTED || !strings.Contains(last.GetText(), "pausing for 10m") {
					t.Errorf("%d calls during the pause, and the error is %v", calls.Load(), last)
				}
				time.Sleep(2 * time.Minute)
				side.demand(r)
				synctest.Wait()
				if calls.Load() != 2 {
					t.Errorf("%d calls after the pause, want 2", calls.Load())
				}
				r.end()
			})
		})
	}
}

func TestThrottlingIsLimited(t *testing.T) {
	if got := RetryAfter(Throttled(errTest, 48*time.Hour)); got != maxThrottle {
		t.Errorf("the pause is %v, want %v", got, maxThrottle)
	}
}
