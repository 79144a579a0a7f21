package files_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// single is a server with one connection that handles one call at a time and supports batches.
type single struct {
	styledFolder
	turn chan struct{}
	// rounds counts batch requests. breaks is the number of them that fail.
	rounds, breaks *atomic.Int32
}

func newSingle(root string) single {
	return single{styledFolder{folder{root}, replaces}, make(chan struct{}, 1), &atomic.Int32{}, &atomic.Int32{}}
}

// Session implements files.Sessions.
func (s single) Session(ctx context.Context, listing bool, do func(on files.FileSystem) (again bool, err error)) error {
	select {
	case s.turn <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-s.turn }()
	again, err := do(s)
	if errors.Is(err, errBroke) && again {
		_, err = do(s)
	}
	return err
}

// StatAll implements files.Batcher.
func (s single) StatAll(ctx context.Context, paths []string) ([]fs.FileInfo, []error) {
	s.rounds.Add(1)
	infos, errs := make([]fs.FileInfo, len(paths)), make([]error, len(paths))
	broken := s.breaks.Add(-1) >= 0
	for i, path := range paths {
		if infos[i], errs[i] = s.Stat(ctx, path); broken {
			errs[i] = errBroke
		}
	}
	return infos, errs
}

// RemoveAll implements files.Batcher.
func (s single) RemoveAll(ctx context.Context, paths []string) []error {
	errs := make([]error, len(paths))
	for i, path := range paths {
		errs[i] = s.Remove(ctx, path)
	}
	return errs
}

// One waiting call does the work for all, and each gets its own file's result. A canceled call
// is not executed later.
func TestWaitingSettlesAreBatched(t *testing.T) {
	race.Synctest(t, settleTogether) // synctest can tell when all calls are blocked
}

func settleTogether(t *testing.T) {
	const count = 100
	d := newDisk(t)
	for i := range count {
		d.put(t, fmt.Sprint(i), []byte("order"))
	}
	server := newSingle(d.dir)
	src := newSource(t, server)
	items, err := src.List(t.Context())
	if err != nil || len(items) != count {
		t.Fatalf("%d items, %v", len(items), err)
	}
	d.put(t, "7", []byte("another order"))
	server.turn <- struct{}{} // simulate a download that holds the connection
	server.breaks.Store(1)
	ending, end := context.WithCancel(t.Context())
	var settling sync.WaitGroup
	for _, item := range items {
		name, ctx := item.Context["file.name"], t.Context()
		if name == "8" {
			ctx = ending
		}
		settling.Go(func() {
			err := src.Settle(ctx, item)
			if name == "7" && !sdk.IsGone(err) || name == "8" && !errors.Is(err, context.Canceled) || name != "7" && name != "8" && err != nil {
				t.Errorf("settle %s: %v", name, err)
			}
		})
	}
	synctest.Wait()
	end()
	synctest.Wait()
	<-server.turn
	settling.Wait()
	if names := d.names(t); len(names) != 2 || names[0] != "7" || names[1] != "8" {
		t.Errorf("remaining: %q, want the changed file and the canceled one", names)
	}
	if n := server.rounds.Load(); n > 4 {
		t.Errorf("the server was asked %d times about %d files", n, count)
	}
}
