package sdk

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// fakeQueue hands out its keys in order. The keys "error" and "panic" make Next fail.
type fakeQueue struct {
	keys     chan string
	verdicts chan delivered
}

func queueOf(keys ...string) *fakeQueue {
	q := &fakeQueue{keys: make(chan string, len(keys)), verdicts: make(chan delivered, 10)}
	for _, key := range keys {
		q.keys <- key
	}
	return q
}

func (q *fakeQueue) Next(ctx context.Context) (Delivery, error) {
	var key string
	select {
	case key = <-q.keys:
	case <-ctx.Done():
		return Delivery{}, ctx.Err()
	}
	switch key {
	case "error":
		return Delivery{}, errors.New("the broker is down")
	case "panic":
		panic("a bug")
	}
	d := deliveryOf(key)
	d.Settle = func(ctx context.Context, v Verdict) error {
		q.verdicts <- delivered{key, v, ctx.Err()}
		return nil
	}
	return d, nil
}

func (q *fakeQueue) Close() error { return nil }

func (q *fakeQueue) wantLeft(t *testing.T, want int) {
	t.Helper()
	synctest.Wait()
	if got := len(q.keys); got != want {
		t.Errorf("%d messages are left at the broker, want %d", got, want)
	}
}

// wantVerdicts checks the verdicts since the last call.
func (q *fakeQueue) wantVerdicts(t *testing.T, want ...delivered) {
	t.Helper()
	synctest.Wait()
	var got []delivered
	for len(q.verdicts) > 0 {
		got = append(got, <-q.verdicts)
	}
	if !slices.Equal(got, want) {
		t.Errorf("verdicts %v, want %v", got, want)
	}
}

func pulling(q Queue, opts ...Option) Adapter {
	return Adapter{Receive: Pulled(func(context.Context, struct{}, Env) (Queue, error) { return q, nil }, opts...)}
}

func (r *runtimeSide) widen(extra int32) {
	r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Widen{Widen: &adapterpb.Widen{Location: "in", Extra: extra}}})
	synctest.Wait()
}

func TestPulledTakesMessagesOnlyWhenThereIsRoom(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		q := queueOf("a", "b", "c", "d", "e", "f")
		r := newSide(t, pulling(q, UnlimitedRedelivery()), 2, "in")
		defer r.end()
		q.wantLeft(t, 6)
		r.lease(time.Hour)
		q.wantLeft(t, 4)
		r.settle("a")
		q.wantLeft(t, 3)
		r.widen(2)
		q.wantLeft(t, 1)
		r.widen(0)
		r.settle("b", "c")
		q.wantLeft(t, 1)
		r.settle("d")
		q.wantLeft(t, 0)
	})
}

// capableQueue has optional methods.
type capableQueue struct{ *fakeQueue }

func (capableQueue) Widen(int) {}

func (capableQueue) Examine(_ context.Context, x *Examination) error {
	x.Step("login", "examined by the queue")
	return nil
}

func TestPulledWidensOnlyIfDeclared(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			adapter Adapter
			want    bool
		}{
			"default": {pulling(queueOf("a")), false},
			"option":  {pulling(queueOf("a"), UnlimitedRedelivery()), true},
			"method":  {pulling(capableQueue{queueOf("a")}), true},
		} {
			r := newSide(t, c.adapter, 1, "in")
			r.lease(time.Hour)
			if got := all(r, (*adapterpb.FromAdapter).GetOffer)[0].GetWidens(); got != c.want {
				t.Errorf("%s: widens is %t, want %t", name, got, c.want)
			}
			r.end()
		}
	})
}

func TestPulledQueueIsExamined(t *testing.T) {
	s := &server{adapter: pulling(capableQueue{queueOf()})}
	x := newExamination(1)
	s.examine(t.Context(), x, &adapterpb.Endpoint{Name: "in", Receive: true, Properties: []byte("{}")})
	if got := x.found.String(); !strings.Contains(got, "examined by the queue") {
		t.Errorf("the queue's Examine was not called: %s", got)
	}
}

func TestPulledKeepsOrderAcrossAPause(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		q := queueOf("a", "b", "c")
		in := &adapterpb.Endpoint{Name: "in", Receive: true, Ordered: true, MaxInFlight: 8, Properties: []byte("{}")}
		r := newSideOf(t, pulling(q, UnlimitedRedelivery()), &adapterpb.Configure{Endpoints: []*adapterpb.Endpoint{in}})
		defer r.end()
		r.lease(time.Hour)
		r.take("a")
		r.widen(5)
		r.pause(true)
		r.pause(false)
		q.wantLeft(t, 2)
		r.settle("a")
		q.wantLeft(t, 1)
	})
}

func TestPulledReturnsUntakenMessagesAndFinishesTheRest(t *testing.T) {
	for name, stop := range map[string]func(*runtimeSide){
		"drain": (*runtimeSide).drain,
		"pause": func(r *runtimeSide) { r.pause(true) },
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				q := queueOf("taken", "offered", "later")
				r := newSide(t, pulling(q), 2, "in")
				defer r.end()
				r.lease(time.Hour)
				r.take("taken")
				stop(r)
				q.wantVerdicts(t, delivered{key: "offered", verdict: Retry})
				r.settle("taken")
				q.wantVerdicts(t, delivered{key: "taken", verdict: Delivered})
				q.wantLeft(t, 1)
			})
		})
	}
}

func TestPulledRedeliveryWaitsForTheFirstCopy(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		q := queueOf("a", "a")
		r := newSide(t, pulling(q), 2, "in")
		defer r.end()
		r.lease(time.Hour)
		q.wantVerdicts(t)
		for range 2 {
			r.settle("a")
			q.wantVerdicts(t, delivered{key: "a", verdict: Delivered})
		}
	})
}

func TestPulledBacksOffAndContinuesAfterNextFails(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		q := queueOf("error", "panic", "a")
		r := newSide(t, pulling(q), 1, "in")
		defer r.end()
		r.lease(time.Hour)
		q.wantLeft(t, 2)
		time.Sleep(time.Minute) // simulated time
		r.settle("a")
		q.wantVerdicts(t, delivered{key: "a", verdict: Delivered})
	})
}

func TestPulledReturnsAndReportsMessagesWithInvalidKeys(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		for _, key := range []string{"", oncekey.New("x")} {
			q := queueOf(key)
			r := newSide(t, pulling(q), 1, "in")
			r.lease(time.Hour)
			q.wantVerdicts(t, delivered{key: key, verdict: Retry})
			reportsBug := func(s *adapterpb.EndpointState) bool { return strings.Contains(s.GetError().GetText(), "adapter bug") }
			if states := all(r, (*adapterpb.FromAdapter).GetEndpointState); !slices.ContainsFunc(states, reportsBug) {
				t.Errorf("key %q: got the states %v, want an adapter bug", key, states)
			}
			r.end()
		}
	})
}

func TestPulledReturnsItsMessagesWhenItsLocationCloses(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		q := queueOf("a")
		r := newSide(t, pulling(q), 1, "in")
		defer r.end()
		r.lease(time.Hour)
		q.wantLeft(t, 0)
		r.closeEndpoint("in", true)
		time.Sleep(2 * closeGracePeriod)
		q.wantVerdicts(t, delivered{"a", Retry, nil})
	})
}

// versionQueue hands out versions of one record. The one named "slow" takes a second to open.
type versionQueue struct{ *fakeQueue }

func (q versionQueue) Next(ctx context.Context) (Delivery, error) {
	d, err := q.fakeQueue.Next(ctx)
	d.Item.Record = "account"
	if open := d.Open; d.Item.Key == "slow" {
		d.Open = func(ctx context.Context) (*Content, error) {
			time.Sleep(time.Second)
			return open(ctx)
		}
	}
	return d, err
}

func TestPulledOffersVersionsInOrder(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		r := newSideOf(t, pulling(versionQueue{queueOf("slow", "slow", "fast")}), &adapterpb.Configure{Endpoints: []*adapterpb.Endpoint{
			{Name: "in", Receive: true, Properties: []byte("{}"), MaxInFlight: 4, OfferInlineMax: 1024},
		}})
		defer r.end()
		r.lease(time.Hour)
		time.Sleep(time.Minute)
		var got []string
		for _, o := range all(r, (*adapterpb.FromAdapter).GetOffer) {
			got = append(got, o.GetItem().GetRecord()+" "+o.GetItem().GetKey())
		}
		if want := []string{"account slow", "account fast"}; !slices.Equal(got, want) {
			t.Errorf("offers %v, want %v", got, want)
		}
	})
}
