package files

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
)

// countingServer counts its clients, and notices a disconnect only after lag.
type countingServer struct {
	limit                       int32
	lag                         time.Duration
	open, dials, refused, pings atomic.Int32
	dead                        atomic.Bool
}

type countedConn struct {
	FileSystem
	server *countingServer
}

func (c countedConn) Close() error {
	if c.server.lag == 0 {
		c.server.open.Add(-1)
	} else {
		time.AfterFunc(c.server.lag, func() { c.server.open.Add(-1) })
	}
	return nil
}

func (c countedConn) Ping(context.Context) error {
	if c.server.pings.Add(1); c.server.dead.Load() {
		return errBroken
	}
	return nil
}

func (s *countingServer) pool(t *testing.T, connections int) *Connections {
	c := NewConnections(func(context.Context) (FileSystem, error) {
		s.dials.Add(1)
		if s.open.Add(1) > s.limit {
			s.open.Add(-1)
			s.refused.Add(1)
			return nil, fmt.Errorf("421: %w", ErrTooManyClients)
		}
		return countedConn{server: s}, nil
	}, Limits{Connections: connections, Shared: 1, Account: t.Name(), AccountConnections: int(s.limit)})
	t.Cleanup(func() { c.Close() })
	return c
}

func mustAcquire(t *testing.T, c *Connections) *Borrowed {
	t.Helper()
	b, err := c.Acquire(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestBusyPoolDoesNotStarveOthersOfItsAccount(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s := &countingServer{limit: 1}
		busy, other := s.pool(t, 4), s.pool(t, 1)
		held := mustAcquire(t, busy)
		var order []string // written only by the holder of the one connection
		var all sync.WaitGroup
		for i, c := range []*Connections{busy, other, busy} {
			all.Go(func() {
				b, err := c.Acquire(t.Context())
				if err != nil {
					t.Error(err)
					return
				}
				order = append(order, fmt.Sprint(i, b.Reused))
				b.Release()
			})
			synctest.Wait()
		}
		held.Release()
		all.Wait()
		if got, want := fmt.Sprint(order), "[0 true 1 false 2 false]"; got != want || s.refused.Load() > 0 {
			t.Errorf("served %s with %d refusals, want %s with none", got, s.refused.Load(), want)
		}
		busy.Close()
		other.Close()
		accounts.mu.Lock()
		defer accounts.mu.Unlock()
		if accounts.byName[t.Name()] != nil || s.open.Load() != 0 {
			t.Errorf("the account or its %d connections outlive its pools", s.open.Load())
		}
	})
}

func TestDialIsRetriedOnlyAfterAnEviction(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s := &countingServer{limit: 1, lag: 100 * time.Millisecond}
		mustAcquire(t, s.pool(t, 1)).Release()
		c := s.pool(t, 1)
		b := mustAcquire(t, c)
		if s.refused.Load() == 0 {
			t.Error("the server did not count the evicted connection")
		}
		time.Sleep(disconnectLag)
		b.Discard()
		before := s.dials.Load()
		if _, err := c.Acquire(t.Context()); !sdk.IsDisconnected(err) || s.dials.Load() != before+1 {
			t.Errorf("got %v after %d dials, want Disconnected after one", err, s.dials.Load()-before)
		}
	})
}

func TestIdleConnectionIsPingedAndThenClosed(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s := &countingServer{limit: 1}
		c := s.pool(t, 1)
		for _, step := range []struct {
			idle         time.Duration
			dead         bool
			pings, dials int32
		}{{0, false, 0, 1}, {idleTrusted, false, 0, 1}, {2 * idleTrusted, false, 1, 1}, {2 * idleTrusted, true, 2, 2}} {
			time.Sleep(step.idle)
			s.dead.Store(step.dead)
			mustAcquire(t, c).Release()
			if s.pings.Load() != step.pings || s.dials.Load() != step.dials {
				t.Errorf("%+v: %d pings and %d dials", step, s.pings.Load(), s.dials.Load())
			}
		}
		time.Sleep(2 * idleMax)
		if n := s.open.Load(); n != 0 {
			t.Errorf("%d idle connections are still open", n)
		}
	})
}

func TestThrottledDialKeepsItsWait(t *testing.T) {
	c := NewConnections(func(context.Context) (FileSystem, error) {
		return nil, sdk.Throttled(errors.New("slow down"), time.Minute)
	}, Limits{Connections: 1, Shared: 1})
	defer c.Close()
	_, err := c.Stat(t.Context(), "a")
	if wait := sdk.RetryAfter(beforeArrival(err)); wait != time.Minute {
		t.Errorf("%v has the wait %s, want one minute", err, wait)
	}
}

func TestFullCachesKeepRecentEntries(t *testing.T) {
	var dirs DirCache
	var writers lruMap[string]
	checks := 0
	writers.update("hot", func(id *string) { *id = "2" })
	for i := range 2 * lruMax {
		_ = dirs.Ensure("hot", func() error { checks++; return nil })
		_ = dirs.Ensure(fmt.Sprint(i), func() error { return nil })
		writers.update(fmt.Sprint(i), func(id *string) { *id = "1" })
		if writers.get("hot") != "2" {
			t.Fatalf("the newest writer of a name in use was forgotten after %d other names", i)
		}
	}
	if checks != 1 || dirs.known.entries.Len() != lruMax || writers.entries.Len() != lruMax {
		t.Errorf("%d checks of a directory in use; %d directories and %d names cached", checks, dirs.known.entries.Len(), writers.entries.Len())
	}
}

func TestFailedDialUsesTheOpenConnection(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s := &countingServer{}
		c := NewConnections(func(context.Context) (FileSystem, error) {
			if s.dials.Add(1) > 1 {
				return nil, errBroken
			}
			time.Sleep(time.Second) // the login
			return countedConn{server: s}, nil
		}, Limits{Connections: 4, Shared: 1})
		defer c.Close()
		useFor := func(each time.Duration) {
			var all sync.WaitGroup
			for range 20 {
				all.Go(func() {
					b, err := c.Acquire(t.Context())
					if err != nil {
						t.Error(err)
						return
					}
					time.Sleep(each)
					b.Release()
				})
			}
			all.Wait()
		}
		useFor(time.Second)
		dials := s.dials.Load()
		if dials > 4 {
			t.Errorf("%d dials, want at most 4", dials)
		}
		useFor(growthPause / 10)
		if s.dials.Load() == dials {
			t.Error("the pool never tried to grow again")
		}
	})
}

func TestIdlePoolYieldsTheOnlySessionWithoutAConfiguredLimit(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s := &countingServer{limit: 1}
		location, port := s.pool(t, 1), s.pool(t, 1)
		port.limits.AccountConnections = 0
		mustAcquire(t, location).Release()
		mustAcquire(t, port).Release()
	})
}
