package commit

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// entries is a fake ledger that records the number of changes in each entry.
type entries struct {
	mu    sync.Mutex
	sizes []int
	bytes int // size of the largest entry
}

func (e *entries) propose(_ context.Context, c *pb.Command) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.sizes = append(e.sizes, len(c.GetFates().GetChanges()))
	e.bytes = max(e.bytes, proto.Size(c))
	return nil
}

func TestEqualChangesAreMerged(t *testing.T) {
	e := &entries{}
	c := New(t.Context(), ownership.Tenure{}, e.propose, func(error) {}, slog.New(slog.DiscardHandler))
	t.Cleanup(c.Wait)
	forget := &pb.FateChange_Forget{Forget: &pb.Forget{}}
	if err := c.Commit(t.Context(), &pb.FateChange{Key: "a", Change: forget}, &pb.FateChange{Key: "b", Change: forget}); err != nil {
		t.Fatal(err)
	}
	if got := e.sizes[0]; got != 1 {
		t.Errorf("the entry has %d changes, want 1", got)
	}
}

// committing commits changes at the given interval, with the given number of active deliveries.
// It returns the longest wait.
func committing(t *testing.T, moving, changes int, apart time.Duration) (e *entries, longest time.Duration) {
	ctx, cancel := context.WithCancel(t.Context())
	e = &entries{}
	c := New(ctx, ownership.Tenure{}, e.propose, func(error) {}, slog.New(slog.DiscardHandler))
	c.CountActive(moving)
	var mu sync.Mutex
	var all sync.WaitGroup
	for range changes {
		all.Go(func() {
			began := time.Now()
			if err := c.Commit(ctx, &pb.FateChange{}); err != nil {
				t.Error(err)
			}
			mu.Lock()
			defer mu.Unlock()
			longest = max(longest, time.Since(began))
		})
		time.Sleep(apart)
	}
	all.Wait()
	cancel()
	c.workers.Wait()
	return e, longest
}

// Hundreds of messages are suspended at once, each with ten long errors.
func TestLedgerEntryFitsInOnePeerMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &entries{}
		ctx, cancel := context.WithCancel(t.Context())
		c := New(ctx, ownership.Tenure{}, e.propose, func(error) {}, slog.New(slog.DiscardHandler))
		c.CountActive(MaxBatch)
		suspend := &pb.Suspend{Reason: strings.Repeat("x", 40<<10)}
		var all sync.WaitGroup
		for range MaxBatch {
			all.Go(func() {
				if err := c.Commit(ctx, &pb.FateChange{Change: &pb.FateChange_Suspend{Suspend: suspend}}); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		cancel()
		c.workers.Wait()
		if most := maxBatchBytes + 64<<10; e.bytes > most {
			t.Errorf("an entry of %d bytes, want at most %d", e.bytes, most)
		}
	})
}

func TestChangesAreBatched(t *testing.T) {
	for _, c := range []struct {
		what            string
		moving, changes int
		apart           time.Duration
		entries         int
		longest         time.Duration
	}{
		{"a single item does not wait", 1, 20, time.Millisecond, 20, 0},
		{"a few items do not wait", batchSiblings, 20, time.Millisecond, 20, 0},
		{"of many, half share an entry", 20, 40, time.Millisecond / 2, 4, 9 * time.Millisecond / 2},
		{"many items wait only briefly", 64, 20, 3 * time.Millisecond, 3, batchDelay},
	} {
		t.Run(c.what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, longest := committing(t, c.moving, c.changes, c.apart)
				if len(e.sizes) != c.entries || longest > c.longest {
					t.Errorf("entries of %v changes, the slowest after %v; want %d entries and at most %v", e.sizes, longest, c.entries, c.longest)
				}
			})
		})
	}
}
