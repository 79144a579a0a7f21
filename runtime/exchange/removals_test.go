package exchange

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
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
