package adaptertest

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// location is the receive location's name in all checks.
const location = "conformance-location"

// Source checks the receiving side of an adapter in subtests, each with a fixture
// of its own.
func Source(t *testing.T, c SourceCase) {
	t.Helper()
	if c.Launch == nil && c.Adapter.Receive == nil || c.New == nil {
		t.Fatal("adaptertest: SourceCase needs an Adapter with Receive, or Launch, and New")
	}
	runAll(t, SourceChecks(c), c.Concurrent)
}

// SourceChecks are the checks of [Source], for those that run them without go test: see
// [Check.Try].
func SourceChecks(c SourceCase) []Check {
	if c.Sizes == nil {
		c.Sizes = defaultSizes
	}
	if c.Names == nil {
		c.Names = []string{"with space.txt", `quo"te'.txt`, "grün-日本.txt", "-dash.txt", "semi;colon&.txt", "50%.txt"}
	}
	var checks []Check
	add := func(name, duty string, check func(*sourceCheck)) {
		checks = append(checks, Check{Name: name, Duty: duty, run: func(t testing.TB) {
			t.Helper()
			// The fixture's clean-up must come after the handler's: it is made first.
			check(&sourceCheck{SourceCase: c, t: t, f: c.New(t), put: map[string][]byte{}})
		}})
	}
	add("describes itself", "The schema is what people and `fairlead validate` know of the endpoint: "+
		"each property has a description, and unknown ones are refused.", (*sourceCheck).describes)
	add("delivers every size whole", "An item arrives with all its bytes, also an empty one, and one that is too large for memory.",
		(*sourceCheck).deliversSizes)
	add("delivers odd names", "Names come from partners: they are text, never parts of a command, a path or a pattern.",
		(*sourceCheck).deliversNames)
	add("delivers many at once", "Items are read and settled from several threads at a time.", (*sourceCheck).deliversMany)
	add("keys outlive a restart", "A key names an item for the whole cluster, in every process: "+
		"an item that comes back under another key is delivered again.", (*sourceCheck).keysStable)
	add("offers again what died before its settle", "Only a settle takes an item away: what was read and not settled is still there.",
		(*sourceCheck).redelivers)
	add("settles what an earlier owner delivered", "A settle may come for an item that this process has never read. It has to work all the same.",
		(*sourceCheck).settlesForPredecessor)
	add("settle takes only what was delivered", "A settle is for the item with that key alone.", (*sourceCheck).settleIsExact)
	add("settle spares an item that changed", "Look again before you delete: what has the name by now may be another item, "+
		"and would be lost.", (*sourceCheck).sparesChanged)
	add("delivers no other version than was listed", "What is read has to be what was listed under that key; "+
		"answer Gone if it is not.", (*sourceCheck).refusesOtherVersion)
	add("takes no half for a whole", "Where a connection breaks, a listing fails, and so does a reading: "+
		"an item that is missing from a listing counts as gone.", (*sourceCheck).survivesCuts)
	add("does nothing without a lease", "Before the first lease another node may be reading the same source.", (*sourceCheck).idleWithoutLease)
	add("stops when the lease ends", "After its end another node has taken over: exit with status 75, and touch nothing.",
		(*sourceCheck).stopsAtLeaseEnd)
	add("pause takes up nothing new and ends well", "A paused location looks for nothing new; what is under way goes on.", (*sourceCheck).pauses)
	add("starts paused", "A location may be paused from the beginning.", (*sourceCheck).startsPaused)
	add("small content may come with the offer", "The size that an item says it has decides whether its content comes with the offer.",
		(*sourceCheck).offersContent)
	add("brings suspended items back", "People correct what was wrong and have the item delivered: it has to be found again by its key.",
		(*sourceCheck).recalls)
	add("keeps the order when asked", "An ordered location hands out the next item when the one before is settled.", (*sourceCheck).keepsOrder)
	add("drain takes up nothing new", "After a drain nothing is listed or offered, so that the process can be replaced.", (*sourceCheck).drains)
	add("backs off while unreachable", "A source that cannot be reached says so, is asked less often, and is not taken for an empty one.",
		(*sourceCheck).backsOff)
	if c.Launch != nil {
		add("is killed at each step and loses nothing", "After a crash the next process reads and settles again: "+
			"what was not settled has to be there, whole and under the same key.", (*sourceCheck).survivesKills)
		add("ends with its session", endsDuty, func(c *sourceCheck) { c.start().ends() })
	} else {
		add(leakCheck, "What an endpoint has started ends with it.", (*sourceCheck).leavesNothing)
	}
	return checks
}

// sourceCheck is one subtest.
type sourceCheck struct {
	SourceCase
	t   testing.TB
	f   SourceFixture
	put map[string][]byte // what the source should have, by name
}

func (c *sourceCheck) subject() subject { return subject{launch: c.Launch, adapter: c.Adapter} }

func (c *sourceCheck) endpoint() Endpoint {
	return Endpoint{
		Name: location, Receive: true, Properties: c.f.Properties,
		PollEvery: orDefault(c.PollEvery, 50*time.Millisecond), MaxInFlight: orDefault(c.MaxInFlight, 16),
	}
}

func (c *sourceCheck) start() *Handler {
	c.t.Helper()
	h := c.startWithoutLease()
	h.Lease(time.Hour)
	return h
}

func (c *sourceCheck) startWithoutLease() *Handler {
	c.t.Helper()
	return c.startEndpoint(c.endpoint())
}

// startEndpoint starts a handler with this endpoint, without a lease.
func (c *sourceCheck) startEndpoint(e Endpoint) *Handler {
	c.t.Helper()
	h := configure(c.t, c.subject(), e)
	h.timeout = orDefault(c.Timeout, defaultTimeout)
	return h
}

// add puts an item of this size, different from all others.
func (c *sourceCheck) add(name string, size int) {
	c.t.Helper()
	c.put[name] = randomBytes(size)
	c.f.Put(c.t, name, c.put[name])
}

// take waits until n items are offered, reads them all, and checks that they are
// the ones that were put. It returns them by the name they were put under.
func (c *sourceCheck) take(h *Handler, n int) map[string]Item {
	c.t.Helper()
	taken := map[string]Item{}
	done := map[string]bool{}
	deadline := time.Now().Add(h.timeout)
	for len(taken) < n {
		if time.Now().After(deadline) {
			c.t.Fatalf("got %d of %d items in %s: %v", len(taken), n, h.timeout, names(taken))
		}
		h.wait("an item not taken yet", func() bool {
			for key := range h.items[location] {
				if !done[key] {
					return true
				}
			}
			return false
		})
		for _, it := range h.Items(location) {
			if done[it.Key] {
				continue
			}
			content, err := h.Take(location, it.Key)
			if sdk.IsDisconnected(err) || sdk.IsGone(err) {
				continue // a broker took it back: it will be offered again
			}
			if err != nil {
				c.t.Fatalf("take %s: %v", it.Key, err)
			}
			done[it.Key] = true
			name := c.identify(content)
			if _, twice := taken[name]; twice {
				c.t.Fatalf("%s was offered under two keys: %s and %s", name, taken[name].Key, it.Key)
			}
			c.checkItem(it, content, name)
			taken[name] = it
		}
	}
	return taken
}

// identify finds which of the items put this is.
func (c *sourceCheck) identify(content *Content) string {
	c.t.Helper()
	var got []byte
	if c.Content != nil {
		got = c.Content(c.t, content.Parts)
	} else {
		got = content.Parts[0].Content
	}
	for name, want := range c.put {
		if bytes.Equal(got, want) {
			return name
		}
	}
	c.t.Fatalf("delivered %d bytes (%s...) that nobody put there", len(got), head(got))
	return ""
}

func (c *sourceCheck) checkItem(it Item, content *Content, name string) {
	c.t.Helper()
	if c.NameProperty != "" && content.Context[c.NameProperty] != name {
		c.t.Errorf("context property %s is %q, want %q", c.NameProperty, content.Context[c.NameProperty], name)
	}
	if it.Kept != c.Kept {
		c.t.Errorf("item %s: Kept is %v, want %v", it.Key, it.Kept, c.Kept)
	}
	if c.Content == nil && !c.EstimatedSizes && len(content.Parts) == 1 && it.Size >= 0 && it.Size != int64(len(c.put[name])) {
		c.t.Errorf("item %s says it has %d bytes, want %d, or -1 if the source does not tell", it.Key, it.Size, len(c.put[name]))
	}
	for _, p := range content.Parts {
		if p.Spooled != (len(p.Content) > inlineMax) && len(content.Parts) == 1 {
			c.t.Errorf("part of %d bytes: spooled is %v", len(p.Content), p.Spooled)
		}
	}
}

// settle tells that the items are delivered; kept ones are not settled.
func (c *sourceCheck) settle(h *Handler, items map[string]Item) {
	c.t.Helper()
	if c.Kept {
		return
	}
	for name, it := range items {
		if err := h.Settle(location, it.Key, sdk.Delivered); err != nil {
			c.t.Fatalf("settle %s: %v", name, err)
		}
	}
}

// remains checks which items the source has, after a settle of the others.
func (c *sourceCheck) remains(want ...string) {
	c.t.Helper()
	got := slices.Sorted(slices.Values(c.f.Remaining(c.t)))
	slices.Sort(want)
	if !slices.Equal(got, want) {
		c.t.Errorf("the source has %q, want %q", got, want)
	}
}

// remainsAfterSettle is remains, where a source that keeps items has them all.
func (c *sourceCheck) remainsAfterSettle(want ...string) {
	c.t.Helper()
	if c.Kept {
		want = names(c.put)
	}
	c.remains(want...)
}
