package exchange

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// brokerWith has a broker with the given messages, each of which contains its key.
func brokerWith(t *testing.T, keys string) *world {
	w := newWorld(t)
	for key := range strings.FieldsSeq(keys) {
		w.put(key, key)
	}
	w.location = func(l *Location) { l.MaxInFlight = 16 }
	return w
}

// offerAll offers all items with their content.
func (s *source) offerAll(link Link) {
	s.w.mu.Lock()
	keys := slices.Sorted(maps.Keys(s.w.items))
	s.w.mu.Unlock()
	for _, key := range keys {
		offer := offerOf(key, int64(len(key)))
		offer.GetOffer().Item.Context = map[string]string{"lane": key[:1]}
		offer.GetOffer().Content = &adapterpb.Content{Parts: []*adapterpb.Part{resultWith(0, key).GetContent()}}
		s.e.Handle(link, offer)
	}
}

// slowCaller takes a minute for the message "slow".
type slowCaller struct{ singleCaller }

func useSlowCaller(w *world) {
	w.configure = func(cfg *Config) { cfg.BatchCaller = slowCaller{singleCaller{w}} }
}

func (c slowCaller) CallBatch(ctx context.Context, t ownership.Tenure, batch []Request) []Result {
	return CallEach(batch, func(r Request) (Reply, error) {
		if string(r.Message.GetParts()[0].GetInline()) == "slow" {
			pause.For(ctx, time.Minute)
		}
		return c.Call(ctx, t, r)
	})
}

func (w *world) wantSorted(when, port, want string) {
	w.t.Helper()
	if got := strings.Join(slices.Sorted(slices.Values(w.contents(port))), " "); got != want {
		w.t.Errorf("%s: port %s got %q, want %q", when, port, got, want)
	}
}

func TestEachOfferHasOneVerdictAndItsOwnHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := brokerWith(t, "a b c d e")
		e, s := w.owner(map[string]PortPolicy{"out": {}, "copy": {}})
		defer e.Close()
		s.offerAll(s)
		waitIdle()
		if w.settles != 5 || w.left() != 0 {
			t.Errorf("got %d verdicts and %d items left, want 5 and 0", w.settles, w.left())
		}
		history := map[string]string{}
		for _, event := range w.happened {
			history[event.Key] += event.Kind + " "
		}
		for key := range strings.FieldsSeq("a b c d e") {
			if history[key] != "received routed routed sent sent settled " {
				t.Errorf("%s has the history %q", key, history[key])
			}
		}
	})
}

func TestAnOfferThatWaitsDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := brokerWith(t, "a bad night slow unrouted z")
		_, policies := nightWorld(t, nil)
		policies["out"] = PortPolicy{Attempts: 2, Interval: time.Minute, Backoff: 1}
		w.location = func(l *Location) {
			l.MaxInFlight = 16
			l.Route = func(p map[string]string) ([]string, error) {
				if to, special := map[string][]string{"n": {"night"}, "u": nil}[p["lane"]]; special {
					return to, nil
				}
				return []string{"out"}, nil
			}
		}
		useSlowCaller(w)
		w.failPrefix("bad", errChecked)
		e, s := w.owner(policies)
		defer e.Close()
		s.offerAll(s)
		time.Sleep(time.Second)
		for key, want := range map[string]pb.Fate_State{
			"a": pb.Fate_SETTLED, "z": pb.Fate_SETTLED, "unrouted": pb.Fate_SUSPENDED,
			"bad": pb.Fate_INTENDED, "slow": pb.Fate_INTENDED, "night": pb.Fate_INTENDED,
		} {
			if got := w.fate(key); got != want {
				t.Errorf("%s is %v, want %v", key, got, want)
			}
		}
		time.Sleep(2 * time.Hour)
		waitIdle()
		w.wantSorted("in the end", "out", "a slow z")
		w.wantSorted("in the end", "night", "night")
		if w.fate("bad") != pb.Fate_SUSPENDED || w.sends["out"] != 3+3 {
			t.Errorf("bad is %v after the sends %v, want it suspended after three of its own", w.fate("bad"), w.sends)
		}
	})
}

func TestOffersAreDeliveredOnceAtEveryCut(t *testing.T) {
	const keys = "a b failed lost z"
	policies := map[string]PortPolicy{"out": retrying(3), "copy": retrying(3)}
	for cutAt, cut := 1, true; cut && !t.Failed(); cutAt++ {
		synctest.Test(t, func(t *testing.T) {
			w := brokerWith(t, keys)
			once := func(key string) func(string, *Message) error {
				return func(port string, m *Message) error {
					if port != "out" || m.GetAttempted() || string(m.GetParts()[0].GetInline()) != key {
						return nil
					}
					return errChecked
				}
			}
			w.fail = once("failed")
			w.lose = once("lost")
			for _, w.cutAt = range []int{cutAt, 0} {
				cut = w.steps >= cutAt // by the first owner
				e, s := w.owner(policies)
				s.offerAll(s)
				time.Sleep(10 * time.Second)
				s.end()
				e.Close()
			}
			when := fmt.Sprint("cut at ", cutAt)
			w.wantSorted(when, "out", keys)
			w.wantSorted(when, "copy", keys)
			if w.left() != 0 || !cut && cutAt < 30 {
				t.Errorf("%s: %d items left, cut = %v", when, w.left(), cut)
			}
		})
	}
}

func TestRejectedIntentFailsOnlyItsOwnMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := brokerWith(t, "a b c")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		earlier := &pb.Intend{MessageId: "earlier", Ports: []string{"out"}}
		if err := e.committer.Commit(t.Context(), &pb.FateChange{Location: "in", Key: "b", Change: &pb.FateChange_Intend{Intend: earlier}}); err != nil {
			t.Fatal(err)
		}
		s.offerAll(s)
		time.Sleep(time.Second)
		w.wantSorted("at first", "out", "a c")
		e.Handle(s, offerOf("b", 1))
		waitIdle()
		if got := w.arrivals("out"); len(got) != 3 || got[2] != "earlier" {
			t.Errorf("got %v, want the redelivery under its earlier ID", got)
		}
	})
}

// A halt must not discard the result of a call that has reached its port.
func TestDrainRecordsTheOutcomeOfACall(t *testing.T) {
	for _, c := range []struct {
		err    error
		want   pb.Fate_State
		unsent bool
	}{{nil, pb.Fate_SETTLED, false}, {errTimeout, pb.Fate_INTENDED, false}, {ports.ErrWithdrawn, pb.Fate_INTENDED, true}} {
		synctest.Test(t, func(t *testing.T) {
			w := brokerWith(t, "a slow")
			useSlowCaller(w)
			w.failPrefix("slow", c.err)
			e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
			defer e.Close()
			s.offerAll(s)
			waitIdle()
			<-e.receivers.get("in").stopIntake()
			waitIdle()
			f := e.cfg.Fate("in", "slow")
			if f.GetState() != c.want || c.err != nil && f.IsUnsent() != c.unsent {
				t.Errorf("after %v: got %v, want %v with unsent = %v", c.err, f, c.want, c.unsent)
			}
		})
	}
}

// silentSource confirms every verdict but that on "a".
type silentSource struct{ *source }

func (s silentSource) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	if key := m.GetSettle().GetKey(); key != "" && key != "a" {
		go s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Location: "in", Key: key}}})
	}
	return nil
}

func TestUnconfirmedVerdictDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := brokerWith(t, "a b c")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.Attach(silentSource{s}, []string{"in"})
		s.offerAll(silentSource{s})
		time.Sleep(time.Second)
		got := []pb.Fate_State{w.fate("a"), w.fate("b"), w.fate("c")}
		if want := []pb.Fate_State{pb.Fate_DELIVERED, pb.Fate_SETTLED, pb.Fate_SETTLED}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
