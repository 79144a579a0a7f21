package exchange

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// put places an item at the source, or removes it if content is empty.
func (w *world) put(key, content string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.items[key] = content; content == "" {
		delete(w.items, key)
	}
}

func notRemoved(e *Exchange) string {
	locations, _ := e.States()
	if g := locations[0].NotRemoved; g != nil {
		return fmt.Sprint(g.Count, g.Names)
	}
	return "none"
}

// inBothModes runs a test with exactly-once and with at-least-once delivery, after one item was
// delivered and settled.
func inBothModes(t *testing.T, test func(t *testing.T, w *world, e *Exchange, s *source)) {
	for _, atLeastOnce := range []bool{false, true} {
		t.Run(fmt.Sprintf("at least once=%v", atLeastOnce), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.location = func(l *Location) { l.AtLeastOnce = atLeastOnce }
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				defer e.Close()
				s.list()
				waitIdle()
				test(t, w, e, s)
			})
		})
	}
}

func (s *source) listEvery(interval time.Duration, times int) {
	for range times {
		time.Sleep(interval)
		s.list()
		waitIdle()
	}
}

func TestItemThatSurvivesItsRemovalIsNotDeliveredAgain(t *testing.T) {
	for _, interval := range []time.Duration{10 * time.Second, 20 * time.Minute} {
		t.Run(interval.String(), func(t *testing.T) {
			inBothModes(t, func(t *testing.T, w *world, e *Exchange, s *source) {
				s.list() // began before the settle, so it omits the item
				w.put("one", "content of one")
				s.listEvery(interval, 10)
				if got := w.contents("out"); len(got) != 1 || w.left() != 1 || notRemoved(e) != "1 [one]" {
					t.Errorf("delivered %q with %d items left; not removed: %s", got, w.left(), notRemoved(e))
				}
				if got := backlogText(e); got != "" {
					t.Errorf("the item counts as undelivered: %s", got)
				}
				w.put("one", "")
				s.listEvery(time.Minute, 3)
				if notRemoved(e) != "none" || w.fate("one") != pb.Fate_UNKNOWN {
					t.Errorf("after the item was removed by hand: fate %v, not removed: %s", w.fate("one"), notRemoved(e))
				}
			})
		})
	}
}

func TestNewContentUnderASettledKeyIsDelivered(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, e *Exchange, s *source) {
		w.put("one", "content of two")
		s.listEvery(time.Second, 2)
		ids := w.arrivals("out")
		if got := w.contents("out"); !slices.Equal(got, []string{"one", "two"}) || ids[0] == ids[1] || w.left() != 0 || notRemoved(e) != "none" {
			t.Errorf("delivered %q as %v with %d items left; not removed: %s", got, ids, w.left(), notRemoved(e))
		}
	})
}

func TestIdenticalItemIsNewOnceTheFirstIsKnownToBeGone(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, _ *Exchange, s *source) {
		s.listEvery(time.Minute, 3)
		w.put("one", "content of one")
		s.listEvery(time.Second, 1)
		if got := w.contents("out"); len(got) != 2 {
			t.Errorf("delivered %q, want the item twice", got)
		}
	})
}

func TestRemovalThatAPowerCutUndoesIsNotDeliveredAgain(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, e *Exchange, s *source) {
		s.listEvery(time.Second, 4)
		time.Sleep(time.Hour) // the server is down
		w.put("one", "content of one")
		s.listEvery(time.Second, 2)
		if got := w.contents("out"); len(got) != 1 || notRemoved(e) != "1 [one]" {
			t.Errorf("delivered %q; not removed: %s", got, notRemoved(e))
		}
	})
}

func TestRemovalIsConfirmedWithoutAnotherPoll(t *testing.T) {
	for name, c := range map[string]struct {
		answers, undone      bool
		requests, deliveries int
	}{
		"gone":                  {answers: true, requests: 1, deliveries: 2},
		"undone by a power cut": {answers: true, undone: true, requests: 1, deliveries: 1},
		"server closed":         {requests: 5, deliveries: 1},
	} {
		inBothModes(t, func(t *testing.T, w *world, _ *Exchange, s *source) {
			w.mu.Lock()
			s.confirms = c.answers
			w.mu.Unlock()
			s.listEvery(time.Second, 1)
			w.put("two", "arrives between the polls")
			if c.undone {
				w.put("one", "content of one")
			}
			time.Sleep(24 * time.Hour)
			w.mu.Lock()
			requests := s.confirmations
			delete(w.items, "two")
			w.mu.Unlock()
			w.put("one", "content of one")
			s.listEvery(time.Second, 1)
			if got := w.contents("out"); len(got) != c.deliveries || requests != c.requests {
				t.Errorf("%s: delivered %q after %d confirming requests, want %d after %d", name, got, requests, c.deliveries, c.requests)
			}
		})
	}
}

func TestPollsDoNotPostponeAConfirmation(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, _ *Exchange, s *source) {
		w.mu.Lock()
		s.confirms = true
		w.mu.Unlock()
		time.Sleep(50 * time.Second)
		s.listEvery(0, 1)
		time.Sleep(30 * time.Second)
		if got := w.fate("one"); got != pb.Fate_UNKNOWN {
			t.Errorf("fate %v, want none", got)
		}
	})
}

func TestRemovalIsForgottenAtTheFirstListingAfterTheGracePeriod(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, _ *Exchange, s *source) {
		s.listEvery(time.Second, 4)
		time.Sleep(time.Hour)
		s.listEvery(0, 1)
		time.Sleep(2 * intake.TickInterval)
		if got := w.fate("one"); got != pb.Fate_UNKNOWN {
			t.Errorf("fate %v, want none", got)
		}
		w.put("one", "content of one")
		s.listEvery(time.Second, 1)
		if got := w.contents("out"); len(got) != 2 {
			t.Errorf("delivered %q, want the item twice", got)
		}
	})
}

// A fate that has waited for a listing must not wait again behind younger ones.
func TestBusyLocationForgetsRemovalsPromptly(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, _ *Exchange, s *source) {
		for i := range 3 {
			w.put(strconv.Itoa(i), "content")
			s.listEvery(25*time.Second, 1)
		}
		time.Sleep(2 * intake.TickInterval)
		if got := w.fate("one"); got != pb.Fate_UNKNOWN {
			t.Errorf("fate %v, want none", got)
		}
	})
}

func TestNewOwnerRecognizesAnItemThatSurvivedItsRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one", "two")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		s.list()
		waitIdle()
		e.Close()
		w.put("one", "content of one")
		w.put("two", "content of three")
		e, s = w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.listEvery(10*time.Minute, 2)
		got := w.contents("out")
		if slices.Sort(got); !slices.Equal(got, []string{"one", "three", "two"}) || notRemoved(e) != "1 [one]" {
			t.Errorf("delivered %q; not removed: %s", got, notRemoved(e))
		}
	})
}

func TestUnreadableItemUnderASettledKeyKeepsItsPlaceInTheLane(t *testing.T) {
	for content, want := range map[string][]string{"content of new": {"1", "new", "2"}, "content of 1": {"1", "2"}} {
		for _, atLeastOnce := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "1")
				w.location = func(l *Location) { l.Ordered, l.AtLeastOnce = true, atLeastOnce }
				back := time.Now().Add(10 * time.Second)
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				defer e.Close()
				s.listEvery(0, 1)
				w.readFail = func(key string) *adapterpb.Error {
					if key == "1" && time.Now().Before(back) {
						return &adapterpb.Error{Kind: adapterpb.Error_BUSY, Text: "in use"}
					}
					return nil
				}
				w.put("1", content)
				w.put("2", "content of 2")
				s.listEvery(0, 1)
				if locations, _ := e.States(); !strings.Contains(locations[0].LastError, "in use") {
					t.Errorf("the status shows %q, want the read error", locations[0].LastError)
				}
				s.listEvery(time.Minute, 2)
				if got := w.contents("out"); !slices.Equal(got, want) || backlogText(e) != "" {
					t.Errorf("at least once=%v: delivered %q, want %q; undelivered: %s", atLeastOnce, got, want, backlogText(e))
				}
			})
		}
	}
}

func TestExpiryOfASettledKeyDoesNotEraseTheIntentOfANewItem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.listEvery(time.Second, 3)
		s.listEvery(intake.SettledGrace, 1)
		// This plays the janitor, with a listing between its decision and its commit.
		j := e.receivers.get("in").janitor
		due := j.intake.lock().Expired(time.Now().Add(2 * intake.SettledGrace))
		j.intake.unlock()
		w.settleFails = true
		w.put("one", "content of two")
		s.listEvery(0, 1)
		j.cleanUp(t.Context(), due)
		s.listEvery(time.Minute, 2)
		if got := w.contents("out"); len(due) != 1 || !slices.Equal(got, []string{"one", "two"}) {
			t.Errorf("delivered %q after %d expired", got, len(due))
		}
	})
}

func TestTruncatedListingsDoNotAccumulateSettledItems(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, e *Exchange, s *source) {
		r := e.receivers.get("in")
		for i := range intake.MaxSettled {
			r.intake.Removed(strconv.Itoa(i), 1)
		}
		time.Sleep(2 * intake.SettledGrace)
		l := &adapterpb.Listing{Location: "in", Final: true, Truncated: true, Items: []*adapterpb.Item{{Key: "7"}}}
		e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}})
		time.Sleep(2 * intake.TickInterval)
		waitIdle()
		n := min(r.intake.RemovedContent("one"), 1)
		for i := range intake.MaxSettled {
			n += r.intake.RemovedContent(strconv.Itoa(i))
		}
		if n != 1 || w.fate("one") != pb.Fate_UNKNOWN {
			t.Errorf("%d items are remembered and the fate is %v; want only the listed item", n, w.fate("one"))
		}
	})
}

// undeletable is a handler that never finishes a removal.
type undeletable struct{ *source }

func (u *undeletable) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	if take := m.GetTake(); take != nil {
		u.w.mu.Lock()
		defer u.w.mu.Unlock()
		go u.e.Handle(u, u.take(take.GetKey()))
	}
	return nil
}

func TestUndeletableItemsHoldNoSlotUpToALimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for i := range 1100 {
			w.put(fmt.Sprint(i), "content")
		}
		w.location = func(l *Location) { l.AtLeastOnce, l.Quiet = true, true }
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		handler := &undeletable{s}
		e.Attach(handler, []string{"in"})
		s.listFor(handler)
		e.Handle(handler, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_EndpointState{EndpointState: &adapterpb.EndpointState{
			Endpoint: "in", Receive: true, State: adapterpb.EndpointState_BACKING_OFF, Error: &adapterpb.Error{Text: "permission denied"},
		}}})
		time.Sleep(30 * time.Minute)
		if n := len(w.arrivals("out")); n < 1000 || n > 1004 {
			t.Errorf("%d items arrived, want 1,000 and at most max_in_flight more", n)
		}
		if got := w.fate("0"); got != pb.Fate_DELIVERED {
			t.Errorf("a waiting item is %v in the ledger, so a crash would repeat it", got)
		}
		if locations, _ := e.States(); !strings.Contains(locations[0].LastError, "permission denied; no further items") {
			t.Errorf("the error %q does not say that items wait", locations[0].LastError)
		}
	})
}
