package exchange

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestItemsArriveOnceAndLeaveTheSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var names []string
		for i := range 50 {
			names = append(names, fmt.Sprintf("item-%02d", i))
		}
		w := newWorld(t, names...)
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		s.list()
		waitIdle()
		if got := w.arrivals("out"); len(got) != 50 {
			t.Fatalf("%d arrivals, want 50", len(got))
		}
		if w.left() != 0 {
			t.Errorf("%d items left at the source", w.left())
		}
		if got := w.fate("item-00"); got != pb.Fate_SETTLED {
			t.Errorf("fate %v, want SETTLED", got)
		}
		s.listEvery(intake.SettledGrace/2, intake.ConfirmingListings)
		time.Sleep(2 * intake.TickInterval)
		waitIdle()
		if n := len(w.machine.State().GetLocations()); n != 0 {
			t.Errorf("the ledger still knows %d locations' fates after the grace time", n)
		}
	})
}

// The central test: the owner is cut off before each step in turn, once or twice, and its
// successor finishes the work. Nothing is lost or duplicated.
func TestOwnerCutOffAtEveryStep(t *testing.T) {
	ports := map[string]PortPolicy{"a": retrying(3), "b": retrying(3)}
	for first := 1; first <= 14; first++ {
		for _, second := range []int{0, 1, 2, 3, 5, 8} {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one", "three")
				for _, cut := range []int{first, second} {
					w.steps, w.cutAt = 0, cut
					e, s := w.owner(ports)
					s.list()
					synctest.Wait()
					s.end()
					e.Close()
				}
				w.cutAt = 0
				e, s := w.owner(ports)
				defer e.Close()
				s.list()
				synctest.Wait()
				w.arrivedOnce(fmt.Sprintf("cut at %d then %d", first, second), "a", "b")
			})
		}
	}
}

func TestFailoverWithoutProbeDuplicatesMessages(t *testing.T) {
	// The test above is meaningful only if it fails without the mechanism.
	doubled := false
	for cut := 1; cut <= 14; cut++ {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "one")
			w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_ABSENT }
			for _, at := range []int{cut, 0} {
				w.steps, w.cutAt = 0, at
				e, s := w.owner(map[string]PortPolicy{"a": retrying(3)})
				s.list()
				synctest.Wait()
				s.end()
				e.Close()
			}
			doubled = doubled || len(w.arrivals("a")) > 1
		})
	}
	if !doubled {
		t.Error("no message was duplicated with probing disabled, so the test proves nothing")
	}
}

func TestAmbiguousFailureIsProbedBeforeRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		lost := false
		w.lose = func(string, *Message) error {
			if lost {
				return nil
			}
			lost = true
			return &AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: errBroken.Error()}
		}
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		s.list()
		time.Sleep(5 * time.Second)
		waitIdle()
		if got := w.arrivals("out"); len(got) != 1 || w.probes != 1 {
			t.Errorf("%d arrivals after %d probes, want 1 and 1", len(got), w.probes)
		}
		if w.fate("one") != pb.Fate_SETTLED {
			t.Errorf("fate %v", w.fate("one"))
		}
	})
}

func TestFailedSendIsRetriedThenSuspendedWithoutBlockingOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "bad", "fine")
		w.fail = func(_ string, m *Message) error {
			if strings.HasSuffix(string(m.GetParts()[0].GetInline()), "bad") {
				return &AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: "no room on the destination"}
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": retrying(2)})
		defer e.Close()
		s.list()
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if w.fate("bad") != pb.Fate_SUSPENDED || !strings.Contains(w.reason("bad"), "no room on the destination") {
			t.Errorf("fate %v because %q", w.fate("bad"), w.reason("bad"))
		}
		if w.sends["out"] != 3+1 {
			t.Errorf("%d sends, want 1 + 2 retries and the fine one's", w.sends["out"])
		}
		if w.left() != 1 {
			t.Error("the suspended item must stay at the source, and the other one go")
		}
		s.list() // it is not picked up again
		synctest.Wait()
		if w.sends["out"] != 4 {
			t.Error("a suspended item was sent again")
		}
	})
}

func TestUnreachablePortUsesNoRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		down := true
		w.fail = func(string, *Message) error {
			if down {
				return Unreachable("connection refused")
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": {Attempts: 0}})
		defer e.Close()
		s.list()
		time.Sleep(time.Hour)
		w.mu.Lock()
		down = false
		w.mu.Unlock()
		time.Sleep(time.Minute)
		synctest.Wait()
		if len(w.arrivals("out")) != 1 || w.probes != 0 {
			t.Errorf("%d arrivals, %d probes; want 1 and none", len(w.arrivals("out")), w.probes)
		}
	})
}

func TestFanOutRetriesOnlyThePortThatFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		failures := 0
		w.fail = func(port string, _ *Message) error {
			if port == "b" && failures < 2 {
				failures++
				return &AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: "busy"}
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"a": retrying(3), "b": retrying(3)})
		defer e.Close()
		s.list()
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if w.sends["a"] != 1 || w.sends["b"] != 3 {
			t.Errorf("sends: a %d, b %d; want 1 and 3", w.sends["a"], w.sends["b"])
		}
		if w.left() != 0 {
			t.Error("the item is still at the source")
		}
	})
}

func TestInDoubtSuspendsWhenProbeIsInconclusive(t *testing.T) {
	for _, suspend := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "one")
			w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
			policy := retrying(3)
			policy.SuspendInDoubt = suspend
			w.cutAt = 2 // after the intent
			e, s := w.owner(map[string]PortPolicy{"out": policy})
			s.list()
			synctest.Wait()
			s.end()
			e.Close()
			w.cutAt = 0
			marked := false
			w.fail = func(_ string, m *Message) error {
				marked = m.GetRedelivered() && m.GetContext()["fairlead.redelivered"] == "true"
				return nil
			}
			e, s = w.owner(map[string]PortPolicy{"out": policy})
			defer e.Close()
			s.list()
			synctest.Wait()
			if suspended := w.fate("one") == pb.Fate_SUSPENDED; suspended != suspend {
				t.Errorf("in_doubt suspend=%v: fate %v", suspend, w.fate("one"))
			}
			if !suspend && !marked {
				t.Error("sent again without the mark fairlead.redelivered")
			}
		})
	}
}

func TestKeptItemsAreDeliveredOnceWhileListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.kept = true
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		for range 5 {
			s.list()
			time.Sleep(time.Minute)
		}
		s.end()
		e.Close()
		e, s = w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		gone := w.items
		w.items = map[string]string{} // the directory is briefly unavailable
		for range 3 {
			s.list()
			time.Sleep(time.Minute)
		}
		w.items = gone
		s.list()
		synctest.Wait()
		if got := w.arrivals("out"); len(got) != 1 {
			t.Fatalf("a kept item was delivered %d times", len(got))
		}
		w.items = map[string]string{}
		for range 15 {
			s.list()
			time.Sleep(time.Minute)
		}
		synctest.Wait()
		if got := w.fate("one"); got != pb.Fate_UNKNOWN {
			t.Errorf("fate %v of an item that has been gone for long", got)
		}
	})
}

func TestUnreadableItemIsSuspendedWithoutBlockingLocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "malformed", "fine")
		w.readFail = func(key string) *adapterpb.Error {
			if key == "malformed" {
				return &adapterpb.Error{Text: "unexpected end of header"}
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		for range intake.MaxReadFailures {
			s.list()
			synctest.Wait()
		}
		if w.fate("malformed") != pb.Fate_UNKNOWN {
			t.Errorf("fate %v after quick polls, want the item to be tried for longer", w.fate("malformed"))
		}
		time.Sleep(intake.ReadPatience)
		s.list()
		synctest.Wait()
		if w.fate("malformed") != pb.Fate_SUSPENDED || len(w.arrivals("out")) != 1 {
			t.Errorf("fate %v, %d arrivals", w.fate("malformed"), len(w.arrivals("out")))
		}
	})
}

func TestStaleOwnerIsFencedAndStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		old, oldSource := w.owner(map[string]PortPolicy{"out": retrying(3)})
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		oldSource.list()
		synctest.Wait()
		if old.ctx.Err() == nil {
			t.Error("the old owner's exchange is still running after its commit was rejected")
		}
		if len(w.arrivals("out")) != 0 {
			t.Error("the old owner sent something")
		}
		old.Close()
		s.list()
		synctest.Wait()
		if len(w.arrivals("out")) != 1 {
			t.Error("the new owner did not deliver")
		}
	})
}

func TestDrainFinishesInFlightWorkButSkipsRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.fail = func(string, *Message) error { return &AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: "busy"} }
		policy := PortPolicy{Attempts: 3, Interval: time.Hour, Backoff: 1}
		e, s := w.owner(map[string]PortPolicy{"out": policy})
		s.list()
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		e.Drain(ctx)
		if ctx.Err() != nil {
			t.Error("drain waited for a retry that is an hour away")
		}
		e.Close()
		if w.fate("one") != pb.Fate_INTENDED {
			t.Errorf("fate %v, want INTENDED for the next owner", w.fate("one"))
		}
	})
}

func TestCommitsAreBatchedAcrossItems(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var names []string
		for i := range 400 {
			names = append(names, fmt.Sprintf("item-%03d", i))
		}
		w := newWorld(t, names...)
		w.latency = 5 * time.Millisecond
		w.location = func(l *Location) { l.MaxInFlight = 64 }
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		s.list()
		time.Sleep(10 * time.Second)
		if len(w.arrivals("out")) != 400 {
			t.Fatalf("%d arrivals", len(w.arrivals("out")))
		}
		if w.batches > 300 {
			t.Errorf("%d ledger entries for 1,200 changes", w.batches)
		}
	})
}

func TestIntentWithLostReplyKeepsMessageID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		// An abandoned proposal from this tenure commits late.
		err := w.propose(t.Context(), &pb.Command{Kind: &pb.Command_Fates{Fates: &pb.FateBatch{
			Group: "g", Incarnation: "incarnation-1", Epoch: 1,
			Changes: []*pb.FateChange{{Location: "in", Key: "one", Change: &pb.FateChange_Intend{
				Intend: &pb.Intend{MessageId: "the-first-id", Ports: []string{"out"}},
			}}},
		}}})
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			s.list()
			synctest.Wait()
		}
		if got := w.arrivals("out"); len(got) != 1 || got[0] != "the-first-id" || w.probes != 1 {
			t.Errorf("arrived %v after %d probes, want the first ID once, probed", got, w.probes)
		}
	})
}

func TestReofferedInFlightItemIsAcknowledgedTwiceAndSentOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.latency = 10 * time.Millisecond
		e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		offer := offerOf("one", 3)
		e.Handle(s, offer)
		time.Sleep(time.Millisecond)
		e.Handle(s, offer)
		time.Sleep(time.Second)
		if got := len(w.arrivals("out")); got != 1 {
			t.Errorf("sent %d times", got)
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.settles != 2 {
			t.Errorf("%d verdicts, want one for each offer", w.settles)
		}
	})
}

// The broker offers the message to the new handler while the delivery that started on the old
// one is still in flight. Nothing else would answer that offer.
func TestOfferToNewHandlerIsAnsweredWhileItemIsInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.latency = 10 * time.Millisecond
		e, old := w.owner(map[string]PortPolicy{"out": retrying(3)})
		defer e.Close()
		e.Handle(old, offerOf("one", 3))
		time.Sleep(time.Millisecond)
		old.end()
		next := &source{w: w, e: e, done: make(chan struct{})}
		e.Attach(next, []string{"in"})
		e.Handle(next, offerOf("one", 3))
		time.Sleep(time.Minute)
		if got := len(w.arrivals("out")); got != 1 || w.left() != 0 {
			t.Errorf("sent %d times, and %d items are left at the source", got, w.left())
		}
	})
}

func TestFencedExchangeReportsThatItHasStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ports := newWorld(t, "one"), map[string]PortPolicy{"out": {}}
		former, s := w.owner(ports)
		defer former.Close()
		e, _ := w.owner(ports)
		defer e.Close()
		s.list()
		waitIdle()
		if !w.fenced.Load() || len(w.arrivals("out")) > 0 {
			t.Errorf("reported: %v; arrived: %v", w.fenced.Load(), w.arrivals("out"))
		}
	})
}
