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

// asyncDeliveryOf returns a delivery for StartDelivery that uses acknowledge.
func asyncDeliveryOf(key string, acknowledge func(done func(error)) bool) Delivery {
	d := deliveryOf(key)
	body := InlinePart("", "", []byte("content"))
	d.Item.Size, d.Body, d.Acknowledge = body.Size, &body, acknowledge
	return d
}

func ackImmediately(done func(error)) bool { done(nil); return true }

// starting returns a source that calls StartDelivery for each key, then waits for ctx to be
// done. It sends results to outcomes and appends the keys that were not started to refused.
func starting(outcomes chan<- delivered, refused *[]string, acknowledge func(func(error)) bool, keys ...string) *fakePushed {
	return &fakePushed{run: func(ctx context.Context, deliver Deliver) error {
		for _, key := range keys {
			d := asyncDeliveryOf(key, acknowledge)
			if !StartDelivery(ctx, d, func(v Verdict, err error) { outcomes <- delivered{key, v, err} }) {
				*refused = append(*refused, key)
			}
		}
		<-ctx.Done()
		return ctx.Err()
	}}
}

func newAsyncSide(t *testing.T, f *fakePushed, inFlight int32, change ...func(*adapterpb.Endpoint)) *runtimeSide {
	e := &adapterpb.Endpoint{MaxInFlight: inFlight, OfferInlineMax: 1 << 10}
	for _, c := range change {
		c(e)
	}
	r := newLocation(t, f.adapter(), e)
	r.lease(time.Hour)
	return r
}

func TestAsyncDeliveryEndsWithAcknowledgment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refused []string
		var acknowledged func(error)
		outcomes := make(chan delivered, 10)
		r := newAsyncSide(t, starting(outcomes, &refused, func(done func(error)) bool { acknowledged = done; return true }, "a", "b", "c"), 2)
		offers := all(r, (*adapterpb.FromAdapter).GetOffer)
		if len(offers) != 2 || inlineOf(offers[0].GetContent()) != "content" || !slices.Equal(refused, []string{"c"}) {
			t.Fatalf("offers %v, not started %v; want max_in_flight offers with their content", offers, refused)
		}
		r.take("a")
		if got := r.readFailures(); got != "a=DISCONNECTED" {
			t.Errorf("a take after the offer with content: %q", got)
		}
		r.settle("a", "a")
		if r.settledText() != "" {
			t.Fatalf("settled %q before the broker has confirmed", r.settledText())
		}
		acknowledged(nil)
		acknowledged(errTest) // a second call is ignored
		synctest.Wait()
		if got := <-outcomes; got != (delivered{"a", Delivered, nil}) || r.settledText() != "a" {
			t.Errorf("outcome %+v, settled %q", got, r.settledText())
		}
		r.settle("b")
		acknowledged(errTest)
		if got := <-outcomes; got.err == nil {
			t.Errorf("outcome %+v after a failed acknowledgment", got)
		}
		r.end()
	})
}

func TestStartDeliveryFallsBack(t *testing.T) {
	for name, c := range map[string]func(*adapterpb.Endpoint){
		"in an ordered location":   func(e *adapterpb.Endpoint) { e.Ordered = true },
		"without room in an offer": func(e *adapterpb.Endpoint) { e.OfferInlineMax = 3 },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var refused []string
				r := newAsyncSide(t, starting(nil, &refused, ackImmediately, "a"), 2, c)
				if len(refused) != 1 || len(all(r, (*adapterpb.FromAdapter).GetOffer)) != 0 {
					t.Errorf("not started: %v", refused)
				}
				r.end()
			})
		})
	}
}

// Other verdicts than Delivered, and acknowledgments that would block, go through Settle.
func TestAsyncDeliveryFallsBackToSettle(t *testing.T) {
	for _, verdict := range []Verdict{Delivered, Suspended, Retry} {
		synctest.Test(t, func(t *testing.T) {
			outcomes := make(chan delivered, 1)
			var settled []Verdict
			var reason string
			f := &fakePushed{run: func(ctx context.Context, _ Deliver) error {
				d := asyncDeliveryOf("a", func(func(error)) bool { return false })
				d.Settle = func(ctx context.Context, v Verdict) error {
					settled, reason = append(settled, v), Reason(ctx)
					return nil
				}
				StartDelivery(ctx, d, func(v Verdict, err error) { outcomes <- delivered{"a", v, err} })
				<-ctx.Done()
				return ctx.Err()
			}}
			r := newAsyncSide(t, f, 1)
			r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: &adapterpb.Settle{
				Location: "in", Key: "a", Verdict: adapterpb.Verdict(verdict), Reason: "why",
			}}})
			synctest.Wait()
			if got := <-outcomes; got != (delivered{"a", verdict, nil}) || !slices.Equal(settled, []Verdict{verdict}) || reason != "why" || r.settledText() != "a" {
				t.Errorf("outcome %+v, settled %v because of %q", got, settled, reason)
			}
			r.end()
		})
	}
}

func TestAsyncDeliveriesEndWithSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refused []string
		outcomes := make(chan delivered, 2)
		r := newAsyncSide(t, starting(outcomes, &refused, func(func(error)) bool { return true }, "settling", "offered"), 2)
		r.settle("settling") // the broker never replies
		began := time.Now()
		r.end()
		for range 2 {
			if got := <-outcomes; got.err == nil {
				t.Errorf("outcome %+v at the session's end, want an error", got)
			}
		}
		if took := time.Since(began); took > 0 {
			t.Errorf("the session has ended after %v", took)
		}
	})
}

// fakeAsyncSink is an AsyncSink whose sends the test completes manually.
type fakeAsyncSink struct {
	fakeSink
	mu     sync.Mutex
	open   map[string]func(error)
	waits  bool // simulates a send that would block
	panics bool
}

func (s *fakeAsyncSink) Start(_ context.Context, m *Message, done func(error)) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.panics {
		panic("oh no")
	}
	if s.waits {
		return false
	}
	s.open[m.ID] = done
	return true
}

func (s *fakeAsyncSink) finish(id string, err error) {
	s.mu.Lock()
	done := s.open[id]
	s.mu.Unlock()
	done(err)
}

func (s *fakeAsyncSink) adapter() Adapter {
	return Adapter{Send: Sends(func(context.Context, struct{}, Env) (Sink, error) { return s, nil })}
}

func TestAsyncSendsReplyToEachCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent := make(chan string, 10)
		sink := &fakeAsyncSink{open: map[string]func(error){}}
		sink.send = func(_ context.Context, m *Message) error { sent <- m.ID; return nil }
		r := newSide(t, sink.adapter(), 2, "out")
		r.lease(time.Hour)
		answers := func() (ok, failed []uint64) {
			synctest.Wait()
			for _, s := range all(r, (*adapterpb.FromAdapter).GetSent) {
				if s.GetError() != nil {
					failed = append(failed, s.GetCall())
				} else {
					ok = append(ok, s.GetCall())
				}
			}
			return ok, failed
		}
		for call := range uint64(3) {
			r.send(call)
		}
		if ok, failed := answers(); len(ok)+len(failed) > 0 || len(sink.open) != 2 || len(sent) != 0 {
			t.Fatalf("answered %v and %v, %d started, %d sent; want max_in_flight started", ok, failed, len(sink.open), len(sent))
		}
		sink.finish("1", errTest)
		sink.finish("1", nil) // a second call is ignored
		if ok, failed := answers(); !slices.Equal(ok, []uint64{2}) || !slices.Equal(failed, []uint64{1}) || <-sent != "2" {
			t.Errorf("answered %v and %v; want the third message to be sent in the second one's place", ok, failed)
		}
		sink.waits = true
		r.send(3)
		sink.waits, sink.panics = false, true
		r.send(4)
		if ok, failed := answers(); !slices.Equal(ok, []uint64{2, 3}) || !slices.Equal(failed, []uint64{1, 4}) {
			t.Errorf("answered %v and %v; want a send in place of the start that had to wait, and an error for the panic", ok, failed)
		}
		sink.finish("0", nil)
		if ok, _ := answers(); len(ok) != 3 {
			t.Errorf("answered %v", ok)
		}
		r.end()
	})
}
