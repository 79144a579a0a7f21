package dirsync

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

const roundTrip = 40 * time.Millisecond

// server counts the requests for its directories. Each takes a round trip.
type server struct {
	openErr, syncErr     error
	opens, syncs, closes atomic.Int64
	// durableUntil is when the last completed sync started, in Unix nanoseconds.
	durableUntil atomic.Int64
}

func (s *server) open(string) (Handle, error) {
	s.opens.Add(1)
	time.Sleep(roundTrip)
	if s.openErr != nil {
		return nil, s.openErr
	}
	return s, nil
}

func (s *server) Sync() error {
	s.syncs.Add(1)
	started := time.Now()
	time.Sleep(roundTrip)
	s.durableUntil.Store(started.UnixNano())
	return s.syncErr
}

func (s *server) Close() error {
	s.closes.Add(1)
	return nil
}

func TestCallersShareOnlySyncsThatStartAfterTheirRenames(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var remote server
		s := New(remote.open)
		var callers sync.WaitGroup
		for i := range 3000 {
			callers.Go(func() {
				time.Sleep(time.Duration(i) * time.Millisecond)
				renamed := time.Now()
				if err := s.Sync("out"); err != nil || remote.durableUntil.Load() < renamed.UnixNano() {
					t.Errorf("rename %d was confirmed before its sync (%v)", i, err)
				}
				if took := time.Since(renamed); took > 2*roundTrip {
					t.Errorf("rename %d waited %v", i, took)
				}
			})
		}
		callers.Wait()
		time.Sleep(2 * keepOpen)
		if opens := remote.opens.Load(); remote.syncs.Load() > 80 || opens > 4 || remote.closes.Load() != opens {
			t.Errorf("%d syncs, %d opens and %d closes", remote.syncs.Load(), opens, remote.closes.Load())
		}
	})
}

func TestOnlyARefusalIsRemembered(t *testing.T) {
	for name, c := range map[string]struct {
		openErr, syncErr, want error
		opens                  int64
	}{
		"refused open":      {openErr: errors.ErrUnsupported, want: errors.ErrUnsupported, opens: 1},
		"refused sync":      {syncErr: errors.ErrUnsupported, want: errors.ErrUnsupported, opens: 1},
		"missing directory": {openErr: fs.ErrNotExist, opens: 3},
		"broken connection": {syncErr: io.EOF, want: io.EOF, opens: 3},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				remote := server{openErr: c.openErr, syncErr: c.syncErr}
				s := New(remote.open)
				for range 3 {
					if err := s.Sync("out"); !errors.Is(err, c.want) {
						t.Errorf("got %v, want %v", err, c.want)
					}
					time.Sleep(2 * keepOpen)
				}
				if opens := remote.opens.Load(); opens != c.opens {
					t.Errorf("%d opens, want %d", opens, c.opens)
				}
				time.Sleep(keepRefusal)
				remote.openErr, remote.syncErr = nil, nil
				if err := s.Sync("out"); err != nil {
					t.Errorf("after the server was fixed: %v", err)
				}
			})
		})
	}
}

func TestOpenHandlesAreLimited(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var remote server
		s := New(remote.open)
		var callers sync.WaitGroup
		for i := range 10 * maxKept {
			callers.Go(func() { s.Sync(fmt.Sprint(i)) })
		}
		callers.Wait()
		time.Sleep(roundTrip)
		if open := remote.opens.Load() - remote.closes.Load(); open > maxKept || remote.syncs.Load() != 10*maxKept {
			t.Errorf("%d handles are open after %d syncs", open, remote.syncs.Load())
		}
	})
}
