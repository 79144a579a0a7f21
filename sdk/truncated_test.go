package sdk

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// truncatingSide starts a location whose listing is truncated until whole is set.
func truncatingSide(t *testing.T, supported, ordered bool, items *shared[[]Item], whole *shared[bool]) *runtimeSide {
	f := listing()
	f.list = func(context.Context) ([]Item, error) {
		if whole.get() {
			return items.get(), nil
		}
		return items.get(), fmt.Errorf("list: %w", ErrTruncated)
	}
	r := newSideOf(t, f.adapter(), &adapterpb.Configure{TruncatedListings: supported, Endpoints: []*adapterpb.Endpoint{
		{Name: "in", Receive: true, Properties: []byte("{}"), MaxInFlight: 1, Ordered: ordered},
	}})
	r.lease(time.Hour)
	return r
}

func TestTruncatedListingIsUsedOnlyWhereItIsSafe(t *testing.T) {
	for name, c := range map[string]struct {
		supported, ordered, stays bool
		want                      string
	}{
		"usable":        {supported: true, want: "a"},
		"older runtime": {want: "none"},
		"ordered":       {supported: true, ordered: true, want: "none"},
		"kept":          {supported: true, stays: true, want: "none"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var items shared[[]Item]
			items.set([]Item{{Key: "a", Kept: c.stays}})
			r := truncatingSide(t, c.supported, c.ordered, &items, &shared[bool]{})
			defer r.end()
			if got := r.lastKeys(); got != c.want {
				t.Errorf("%s: listed %q, want %q", name, got, c.want)
			}
			for _, l := range all(r, (*adapterpb.FromAdapter).GetListing) {
				if !l.GetTruncated() {
					t.Errorf("%s: the listing counts as complete", name)
				}
			}
			states := all(r, (*adapterpb.FromAdapter).GetEndpointState)
			if last := states[len(states)-1]; last.GetError() == nil {
				t.Errorf("%s: the state %v has no error", name, last)
			}
		})
	}
}

// truncatedBatcher lists one item, and its first Flush fails.
type truncatedBatcher struct {
	PolledSource
	flushes shared[int]
}

func (*truncatedBatcher) List(context.Context) ([]Item, error) {
	return []Item{{Key: "a"}}, ErrTruncatedInOrder
}
func (*truncatedBatcher) Settle(context.Context, Item) error { return nil }
func (*truncatedBatcher) Close() error                       { return nil }

func (b *truncatedBatcher) Flush(context.Context) error {
	if b.flushes.set(b.flushes.get() + 1); b.flushes.get() == 1 {
		return fmt.Errorf("no quorum")
	}
	return nil
}

// The listing cannot become complete until items are settled, so a settle must not wait for that.
func TestFailedFlushIsRetriedAfterATruncatedListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open := func(context.Context, struct{}, Env) (PolledSource, error) { return &truncatedBatcher{}, nil }
		r := newSideOf(t, Adapter{Name: "test", Receive: Polled(open)}, &adapterpb.Configure{TruncatedListings: true, Endpoints: []*adapterpb.Endpoint{
			{Name: "in", Receive: true, Properties: []byte("{}"), MaxInFlight: 1, Ordered: true, PollEveryMs: 1000},
		}})
		defer r.end()
		r.lease(time.Hour)
		r.settle("a")
		time.Sleep(time.Minute)
		synctest.Wait()
		if got := all(r, (*adapterpb.FromAdapter).GetSettled); len(got) != 1 || got[0].GetError() != nil {
			t.Errorf("got %v, want one successful settle", got)
		}
	})
}

// An item beyond the server's limit may have been delivered already, so it must not look gone.
func TestItemBeyondATruncatedListingIsNeverGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var items shared[[]Item]
		var whole shared[bool]
		a, b := Item{Key: "a"}, Item{Key: "b", StableFor: 3 * time.Second}
		list := func(complete bool, listed ...Item) { items.set(listed); whole.set(complete) }
		list(true, a)
		r := truncatingSide(t, true, false, &items, &whole)
		defer r.end()
		list(false, a)
		r.poll()
		r.settle("b")
		if got := r.settledText(); got != "b=DISCONNECTED" {
			t.Errorf("settled %q, want b=DISCONNECTED", got)
		}
		before := len(all(r, (*adapterpb.FromAdapter).GetListing))
		list(true, a, b)
		r.poll()
		if n := len(all(r, (*adapterpb.FromAdapter).GetListing)); n != before {
			t.Errorf("sent the complete listing %q while b was held back", r.lastKeys())
		}
		time.Sleep(2 * b.StableFor)
		synctest.Wait()
		listings := all(r, (*adapterpb.FromAdapter).GetListing)
		if got := r.lastKeys(); got != "a b" || listings[len(listings)-1].GetTruncated() {
			t.Errorf("listed %q, want a and b in a complete listing", got)
		}
	})
}
