package sdk

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestSourceIsPolledAtIntervalAndOnDemand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing("a")
		var polls atomic.Int64
		list := f.list
		f.list = func(ctx context.Context) ([]Item, error) { polls.Add(1); return list(ctx) }
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		time.Sleep(25 * time.Second)
		synctest.Wait()
		if n := polls.Load(); n != 3 {
			t.Errorf("%d polls in 25s, want 3: at 0s, 10s and 20s", n)
		}
		r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: &adapterpb.Poll{Location: "in"}}})
		synctest.Wait()
		if n := polls.Load(); n != 4 {
			t.Errorf("%d polls after being asked, want 4", n)
		}
		r.end()
		if f.closed != 1 {
			t.Errorf("closed %d times, want once", f.closed)
		}
	})
}

func TestListErrorsBackOffAndRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing("a")
		var recovered shared[bool]
		var polls atomic.Int64
		list := f.list
		f.list = func(ctx context.Context) ([]Item, error) {
			if polls.Add(1); !recovered.get() {
				return nil, errTest
			}
			return list(ctx)
		}
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(24 * time.Hour)
		time.Sleep(time.Hour)
		if n := polls.Load(); n < 60 || n > 140 {
			t.Errorf("%d polls in an hour of failures, want about one a minute", n)
		}
		recovered.set(true)
		time.Sleep(time.Minute)
		synctest.Wait()
		last := all(r, (*adapterpb.FromAdapter).GetEndpointState)
		if s := last[1]; s.GetState() != adapterpb.EndpointState_BACKING_OFF || s.GetError().GetText() != errTest.Error() {
			t.Errorf("second state %v, want backing off with the error's text", s)
		}
		if s := last[2]; s.GetState() == adapterpb.EndpointState_BACKING_OFF {
			t.Errorf("third state %v: the same state was reported again", s)
		}
		if got := r.lastKeys(); got != "a" {
			t.Errorf("listed %q after the end of the failures, want a", got)
		}
		r.end()
	})
}

func TestLongListingsAreChunked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var keys []string
		for i := range 1200 {
			keys = append(keys, fmt.Sprintf("key-%d", i))
		}
		r := newSide(t, listing(keys...).adapter(), 1, "in")
		r.lease(time.Second)
		total, got := 0, all(r, (*adapterpb.FromAdapter).GetListing)
		for i, l := range got {
			total += len(l.GetItems())
			if len(l.GetItems()) > 500 || l.GetFinal() != (i == len(got)-1) {
				t.Errorf("chunk %d of %d has %d items, final %v", i, len(got), len(l.GetItems()), l.GetFinal())
			}
		}
		if total != 1200 {
			t.Errorf("%d items in all, want 1200", total)
		}
		r.end()
	})
}

func TestItemsAreHeldBackUntilStable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var items shared[[]Item]
		f := listing()
		f.list = func(context.Context) ([]Item, error) { return items.get(), nil }
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		if got := r.lastKeys(); got != "" {
			t.Fatalf("listed %q, want a complete empty listing", got)
		}
		items.set([]Item{{Key: "x1", StableFor: 3 * time.Second}, {Key: "quick"}})
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if got := r.lastKeys(); got != "quick" {
			t.Errorf("first listing is %q, want only the item without StableFor", got)
		}
		// The item grows: it gets a new key, and the wait restarts.
		items.set([]Item{{Key: "x2", StableFor: 3 * time.Second}, {Key: "quick"}})
		time.Sleep(3100 * time.Millisecond)
		synctest.Wait()
		if got := r.lastKeys(); got != "quick" {
			t.Errorf("listed %q after the item had changed, want only quick", got)
		}
		// An extra poll runs as soon as the item can be stable, ahead of the interval.
		time.Sleep(3100 * time.Millisecond)
		synctest.Wait()
		if got := r.lastKeys(); got != "x2 quick" {
			t.Errorf("listed %q after 3 s without a change, want x2 quick", got)
		}
		r.end()
	})
}

// If all versions of an item share one key, the version must be stable. Once the item has been
// offered, it stays listed even if it changes.
func TestItemIsHeldBackUntilVersionIsStable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var items shared[[]Item]
		f := listing()
		f.list = func(context.Context) ([]Item, error) { return items.get(), nil }
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		for _, version := range []string{"1", "2", "3"} {
			items.set([]Item{{Key: "x", Version: version, StableFor: 3 * time.Second}})
			r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: &adapterpb.Poll{Location: "in"}}})
			time.Sleep(2900 * time.Millisecond)
			synctest.Wait()
			if got := r.lastKeys(); got != "" {
				t.Errorf("version %s: listed %q while the item grew", version, got)
			}
		}
		time.Sleep(3100 * time.Millisecond)
		synctest.Wait()
		if got := r.lastKeys(); got != "x" {
			t.Errorf("listed %q after 3 s without a change, want x", got)
		}
		items.set([]Item{{Key: "x", Version: "4", StableFor: 3 * time.Second}})
		r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: &adapterpb.Poll{Location: "in"}}})
		time.Sleep(100 * time.Millisecond)
		synctest.Wait()
		if got := r.lastKeys(); got != "x" {
			t.Errorf("listed %q after an offered item changed, want it to stay listed", got)
		}
		r.end()
	})
}

// A source may rename an item when it is read, and a concurrent listing may show neither name.
func TestItemReadDuringListingStaysListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listing, rounds := listing("a"), 0
		resume := make(chan struct{})
		whole := listing.list
		listing.list = func(ctx context.Context) ([]Item, error) {
			if rounds++; rounds == 2 {
				<-resume
				return nil, nil
			}
			return whole(ctx)
		}
		r := newSide(t, listing.adapter(), 1, "in")
		r.lease(time.Hour)
		r.poll()
		r.take("a")
		close(resume)
		synctest.Wait()
		if got := r.lastKeys(); got != "a" {
			t.Errorf("listed %q, want a, which is being read", got)
		}
		r.end()
	})
}

// A previous owner may have left a fate for any item present at startup. A listing without that
// item would erase the fate, and the item would be delivered again.
func TestFirstListingWaitsForHeldBackItems(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing()
		f.list = func(context.Context) ([]Item, error) {
			return []Item{{Key: "old", StableFor: 3 * time.Second}, {Key: "quick"}}, nil
		}
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		if got := r.lastKeys(); got != "none" {
			t.Errorf("first listing is %q, want none before old is stable", got)
		}
		time.Sleep(3100 * time.Millisecond)
		synctest.Wait()
		if got := r.lastKeys(); got != "old quick" {
			t.Errorf("listing is %q, want a complete one with old and quick", got)
		}
		r.end()
	})
}

func TestItemSettledDuringListingIsOmitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing("a", "b")
		var slow shared[bool]
		list := f.list
		f.list = func(ctx context.Context) ([]Item, error) {
			items, err := list(ctx) // the server's state before the settle
			if slow.get() {
				time.Sleep(5 * time.Second)
			}
			return items, err
		}
		r := newSide(t, f.adapter(), 2, "in")
		r.lease(time.Hour)
		slow.set(true)
		time.Sleep(11 * time.Second)
		r.settle("a")
		if got := r.settledText(); got != "a" {
			t.Fatalf("settled %q, want a", got)
		}
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if got := r.lastKeys(); got != "b" {
			t.Errorf("listed %q, want b: a was settled during the listing", got)
		}
		r.end()
	})
}

func TestInFlightItemStaysListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing("a")
		release := make(chan struct{})
		var gone atomic.Bool
		f.settle = func(context.Context, Item) error { gone.Store(true); <-release; return nil }
		list := f.list
		f.list = func(ctx context.Context) ([]Item, error) {
			if gone.Load() {
				return nil, nil
			}
			return list(ctx)
		}
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		r.settle("a")
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if got := r.lastKeys(); got != "a" {
			t.Errorf("listed %q while a is being settled, want a", got)
		}
		close(release)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if got := r.lastKeys(); got != "" {
			t.Errorf("listed %q after the settle, want nothing", got)
		}
		r.end()
	})
}

func TestItemWithoutKeyFailsTheListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newSide(t, listing("a", "").adapter(), 1, "in")
		r.lease(time.Hour)
		if got := r.lastKeys(); got != "none" {
			t.Errorf("listed %q, want no listing at all", got)
		}
		if got := r.states(); got != "POLLING BACKING_OFF" {
			t.Errorf("states %q, want POLLING BACKING_OFF", got)
		}
		r.end()
	})
}

func TestPanicIsIsolatedToOneEndpoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		good, bad := listing("a"), listing()
		bad.list = func(context.Context) ([]Item, error) { panic("oh no") }
		a := Adapter{Receive: Polled(func(_ context.Context, _ struct{}, env Env) (PolledSource, error) {
			switch env.Endpoint {
			case "in":
				return good, nil
			case "panics":
				panic("at once")
			}
			return bad, nil
		})}
		r := newSide(t, a, 1, "in", "bad", "panics")
		r.lease(time.Hour)
		time.Sleep(30 * time.Second)
		synctest.Wait()
		rejected := all(r, (*adapterpb.FromAdapter).GetReady)[0].GetRejected()
		if len(rejected) != 1 || rejected[0].GetEndpoint() != "panics" {
			t.Errorf("rejected %v, want the endpoint that panics on open", rejected)
		}
		if n := len(all(r, (*adapterpb.FromAdapter).GetListing)); n != 4 {
			t.Errorf("%d listings of the good endpoint in 30 s, want 4", n)
		}
		r.end()
	})
}

// Listing a large directory ties up the only connection and delays items.
func TestListingYieldsToInFlightItems(t *testing.T) {
	for _, c := range []struct {
		name     string
		reads    bool
		listings int // per minute, at 1s each
	}{
		{"idle", false, 20},
		{"reading", true, 6},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := listing("a")
				var listings atomic.Int64
				list := f.list
				f.list = func(ctx context.Context) ([]Item, error) {
					listings.Add(1)
					time.Sleep(time.Second)
					return list(ctx)
				}
				f.open = func(ctx context.Context, _ Item) (*Content, error) {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				r := newLocation(t, f.adapter(), &adapterpb.Endpoint{PollEveryMs: 100, MaxInFlight: 1})
				r.lease(2 * time.Hour)
				time.Sleep(2 * time.Second)
				if c.reads {
					r.take("a")
				}
				listings.Store(0)
				time.Sleep(time.Minute)
				if got := int(listings.Load()); got < c.listings-2 || got > c.listings+2 {
					t.Errorf("%d listings in a minute, want about %d", got, c.listings)
				}
				r.end()
			})
		})
	}
}

func TestBusyListIsRetriedSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, busy := listing("a"), 3
		list := f.list
		f.list = func(ctx context.Context) ([]Item, error) {
			if busy--; busy >= 0 {
				return nil, Busy(errTest)
			}
			return list(ctx)
		}
		r := newLocation(t, f.adapter(), &adapterpb.Endpoint{PollEveryMs: int64(time.Hour / time.Millisecond), MaxInFlight: 1})
		r.lease(time.Minute)
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if got := r.lastKeys(); got != "a" {
			t.Errorf("listed %q after 5 s, want a", got)
		}
		if got := r.states(); strings.Contains(got, "BACKING_OFF") {
			t.Errorf("states %s: Busy must not cause a backoff", got)
		}
		r.end()
	})
}

func TestUnopenedItemIsNotTakenAndTriggersRelisting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing("a")
		var polls atomic.Int64
		f.list = func(context.Context) ([]Item, error) {
			if polls.Add(1) < 3 {
				return []Item{{Key: "mail", Unopened: true}}, nil
			}
			return []Item{{Key: "mail/1", Size: -1}, {Key: "mail/2", Size: -1}}, nil
		}
		f.settle = func(_ context.Context, it Item) error {
			if it.Key == "mail/1" {
				return Busy(errTest)
			}
			return nil
		}
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		r.take("mail")
		synctest.Wait()
		if got := r.readFailures(); !strings.Contains(got, "mail=BUSY") {
			t.Errorf("take of an unopened item: %q, want BUSY", got)
		}
		time.Sleep(time.Second)
		if n := polls.Load(); n != 3 {
			t.Errorf("%d polls within a second, want 3", n)
		}
		r.settle("mail/1", "mail/2")
		if got := r.settledText(); !strings.Contains(got, "mail/1=BUSY") || !strings.Contains(got, "mail/2") {
			t.Errorf("settled %q, want an immediate BUSY for the first", got)
		}
		if got := r.states(); strings.Contains(got, "BACKING_OFF") {
			t.Errorf("states %s: waiting for the other part must not cause a backoff", got)
		}
		r.end()
	})
}

func TestChangedTriggersImmediatePoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing("a")
		var polls atomic.Int64
		list := f.list
		f.list = func(ctx context.Context) ([]Item, error) { polls.Add(1); return list(ctx) }
		var env Env
		adapter := Adapter{Receive: Polled(func(_ context.Context, _ struct{}, e Env) (PolledSource, error) { env = e; return f, nil })}
		r := newSide(t, adapter, 1, "in")
		r.lease(time.Hour)
		synctest.Wait()
		env.Changed()
		synctest.Wait()
		if n := polls.Load(); n != 2 {
			t.Errorf("%d polls, want one more than the first", n)
		}
		r.pause(true)
		synctest.Wait()
		env.Changed()
		synctest.Wait()
		if n := polls.Load(); n != 2 {
			t.Errorf("%d polls: a paused source must not be polled", n)
		}
		r.end()
		Env{}.Changed() // adapters' unit tests use a zero Env
	})
}
