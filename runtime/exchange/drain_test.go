package exchange

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// silentHandler never answers, so its deliveries outlast any drain.
type silentHandler struct{ done chan struct{} }

func (h *silentHandler) Send(context.Context, *adapterpb.ToAdapter) error { return nil }
func (h *silentHandler) Done() <-chan struct{}                            { return h.done }

// drainBesideSlowLocations starts a drain that slow locations keep from finishing, and returns a
// function that waits for its timeout. There are many, because locations are visited in random order.
func drainBesideSlowLocations(t *testing.T, w *world, policy PortPolicy) (s *source, drain func() (wait func())) {
	t.Helper()
	for i := range 200 {
		w.more = append(w.more, Location{Name: fmt.Sprint("slow", i), Ports: []string{"out"}, MaxInFlight: 1})
	}
	e, s := w.owner(map[string]PortPolicy{"out": policy})
	h := &silentHandler{make(chan struct{})}
	t.Cleanup(func() { close(h.done); s.end(); e.Close() })
	for _, l := range w.more {
		e.Attach(h, []string{l.Name})
		e.Handle(h, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: &adapterpb.Listing{
			Location: l.Name, Final: true, Items: []*adapterpb.Item{{Key: "x", Size: 1}},
		}}})
	}
	return s, func() func() {
		done := make(chan struct{})
		go func() {
			defer close(done)
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			e.Drain(ctx)
		}()
		synctest.Wait()
		return func() { <-done }
	}
}

func TestDrainStopsIntakeEverywhereBeforeWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "a", "b")
		s, drain := drainBesideSlowLocations(t, w, retrying(0))
		wait := drain()
		s.list()
		wait()
		if got := w.contents("out"); len(got) != 0 {
			t.Errorf("delivered %v, which were listed after the drain began", got)
		}
	})
}

func TestDrainPreservesLaneOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "a1", "a2")
		w.location = func(l *Location) { l.Ordered = true }
		w.fail = func(_ string, m *Message) error {
			if string(m.GetParts()[0].GetInline()) == "content of a1" {
				return errBroken
			}
			return nil
		}
		s, drain := drainBesideSlowLocations(t, w, retrying(5))
		s.list()
		waitIdle() // a1 waits for its retry
		drain()()
		if got := w.contents("out"); len(got) != 0 {
			t.Errorf("%v overtook a1 during the drain", got)
		}
	})
}
