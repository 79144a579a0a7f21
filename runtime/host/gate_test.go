package host

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// starts sends starts to the gate one after the other, and records those that have begun.
type starts struct {
	t *testing.T
	g *Gate

	mu    sync.Mutex // for starts that begin together; the test reads after synctest.Wait
	begun []string
	leave map[string]func()
}

func newStarts(t *testing.T, width int, enough func() bool) *starts {
	g := NewGate(enough)
	g.limit, g.maxLimit = width, 10
	return &starts{t: t, g: g, leave: map[string]func(){}}
}

func (s *starts) come(first bool, names ...string) {
	for _, name := range names {
		go func() {
			leave, err := s.g.Enter(s.t.Context(), first)
			if err == nil {
				s.mu.Lock()
				defer s.mu.Unlock()
				s.begun, s.leave[name] = append(s.begun, name), leave
			}
		}()
		synctest.Wait()
	}
}

func (s *starts) want(n int) {
	s.t.Helper()
	synctest.Wait()
	if len(s.begun) != n {
		s.t.Errorf("%v have started, want %d", s.begun, n)
	}
}

func TestRenewalsAdjustStartLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStarts(t, 2, func() bool { return true })
		s.come(false, "a", "b", "c", "d", "e", "f", "g")
		s.want(2)
		s.g.Renewed(true)
		s.want(3)
		s.g.Renewed(true)
		s.want(4)
		s.g.Renewed(false) // four starts are in progress, and the limit is now two
		s.leave["a"]()
		s.leave["a"]()
		s.leave["b"]()
		s.want(4)
		s.leave["c"]()
		s.want(5)
		if n, since := s.g.Waiting(); n != 2 || since.IsZero() {
			t.Errorf("waiting: %d since %v, want 2", n, since)
		}
		time.Sleep(slotTimeout) // a slower start is not waiting for CPU
		s.want(7)
	})
}

func TestNothingStartsWhileTheLeaseIsShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var enough atomic.Bool
		s := newStarts(t, 2, enough.Load)
		s.come(false, "a", "b")
		s.want(0)
		enough.Store(true)
		s.g.Renewed(false)
		s.want(1)
	})
}

func TestPriorityStartsGoFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStarts(t, 1, func() bool { return true })
		s.come(false, "a", "b")
		s.come(true, "again")
		s.leave["a"]()
		synctest.Wait()
		s.leave["again"]()
		s.want(3)
		if s.begun[1] != "again" {
			t.Errorf("order %v, want again in front of b", s.begun)
		}
	})
}

func TestCanceledStartLeavesGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStarts(t, 1, func() bool { return true })
		s.come(false, "a")
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := s.g.Enter(ctx, false); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
		if n, _ := s.g.Waiting(); n != 0 {
			t.Errorf("%d wait", n)
		}
		s.come(false, "b")
		s.leave["a"]()
		s.want(2)
	})
}
