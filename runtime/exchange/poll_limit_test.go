package exchange

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestPollRespectsLimits(t *testing.T) {
	names := numbered("a", 10)
	for what, c := range map[string]struct {
		limit func(*Location)
		polls []int // arrivals after each poll
	}{
		"items":                  {func(l *Location) { l.PollItems = 4 }, []int{4, 8, 10}},
		"bytes":                  {func(l *Location) { l.PollBytes = int64(3 * len("content of a00")) }, []int{3, 6, 9, 10}},
		"the first is too large": {func(l *Location) { l.PollBytes = 1 }, []int{1, 2, 3}},
		"both":                   {func(l *Location) { l.PollItems, l.PollBytes = 2, 1<<20 }, []int{2, 4}},
		"in order":               {func(l *Location) { l.Ordered, l.PollItems = true, 3 }, []int{3, 6}},
	} {
		t.Run(what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, names...)
				w.location = c.limit
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				defer e.Close()
				for poll, want := range c.polls {
					s.list()
					waitIdle()
					if got := w.arrivals("out"); len(got) != want {
						t.Fatalf("after poll %d: %q, want %d", poll+1, got, want)
					}
				}
			})
		})
	}
}

func TestSmallItemDoesNotOvertakeItemOverPollLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		names := []string{"a", "b, which is larger", "c"}
		w := newWorld(t, "a", "b", "c")
		w.items["b"] = "content of " + names[1]
		w.location = func(l *Location) { l.Ordered, l.PollBytes = true, int64(2*len("content of a")) }
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		for range names {
			s.list()
			waitIdle()
		}
		if got := w.contents("out"); !slices.Equal(got, names) {
			t.Errorf("arrived %q, want %q", got, names)
		}
	})
}

// Ten unreadable items must not starve the others.
func TestUnreadableItemsDoNotUsePollLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, numbered("ab", 3)...)
		w.location = func(l *Location) { l.PollItems = 3 }
		w.readFail = func(key string) *adapterpb.Error {
			if key[0] == 'a' {
				return &adapterpb.Error{Text: "550 permission denied"}
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		for range 3 {
			s.list()
			waitIdle()
			time.Sleep(time.Second)
		}
		if got := w.arrivals("out"); len(got) != 3 {
			t.Errorf("arrived %q, want those that can be read", got)
		}
	})
}

// Deliveries that a previous owner started continue regardless of the limit.
func TestStartedDeliveriesBypassPollLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, numbered("ab", 4)...)
		w.location = func(l *Location) { l.PollItems = 4 }
		sent := 0
		w.fail = func(string, *Message) error {
			if sent++; sent == 4 {
				w.cut()
			}
			return errBroken
		}
		first, s := w.owner(map[string]PortPolicy{"out": retrying(9)})
		s.list()
		synctest.Wait()
		first.Close()
		w.fail = nil
		w.location = func(l *Location) { l.PollItems, l.MaxInFlight = 1, 16 }
		next, s := w.owner(map[string]PortPolicy{"out": {}})
		defer next.Close()
		s.list()
		waitIdle()
		if left := w.left(); left != 8-4-1 {
			t.Errorf("%d of 8 items left; 4 were already started, and the limit allows one more", left)
		}
	})
}
