package adaptertest

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// location is the receive location's name in all checks.
const location = "conformance-location"

// Source runs the conformance checks for an adapter's receiving side. Each check is a subtest
// with its own fixture. For a listener, use [Listener].
func Source(t *testing.T, c SourceCase) {
	t.Helper()
	hasAdapter := c.Launch != nil || c.Adapter.Receive != nil
	if !hasAdapter || c.New == nil {
		t.Fatal("adaptertest: SourceCase needs New and either Launch or an Adapter with Receive")
	}
	runAll(t, SourceChecks(c), c.Concurrent)
}

// SourceChecks returns the checks that [Source] runs, for use outside go test; see [Check.Try].
func SourceChecks(c SourceCase) []Check {
	if c.Sizes == nil {
		c.Sizes = defaultSizes
	}
	if c.Names == nil {
		c.Names = []string{"with space.txt", `quo"te'.txt`, "grün-日本.txt", "-dash.txt", "semi;colon&.txt", "50%.txt"}
	}
	var checks []Check
	all := &fixtures[SourceFixture]{create: c.New}
	settles := declared[SourceFixture]("the source keeps its items", !c.Kept)
	proxy := sourceProxy.excusedIf(c.Local, noNetwork)
	outage := sourceOutage.excusedIf(c.Local, noNetwork)
	replace := sourceReplace.excusedIf(c.Immutable, immutableItems)
	rewrite := sourceRewrite.excusedIf(c.Immutable, immutableItems)
	add := func(name, duty string, check func(*sourceCheck), needs ...need[SourceFixture]) {
		checks = append(checks, Check{Name: name, Duty: duty, run: func(t testing.TB) {
			t.Helper()
			// Create the fixture first, so that it is cleaned up after the handler.
			check(&sourceCheck{SourceCase: c, t: t, f: all.get(t, needs), put: map[string][]byte{}})
		}})
	}
	add("describes itself", "Users and `fairlead validate` rely on the schema. "+
		"Give every property a description, and reject unknown properties.", (*sourceCheck).describes)
	add(interfacesCheck, interfacesDuty, func(c *sourceCheck) { c.startWithoutLease().logInterfaces() })
	add("delivers every size whole", "Every item must be read intact, including empty items and those too large to hold in memory.",
		(*sourceCheck).deliversSizes, declared[SourceFixture]("the case has no Sizes", len(c.Sizes) > 0))
	add("delivers odd names", "Names are untrusted input. Treat them as plain text, and escape them in commands, paths and patterns.",
		(*sourceCheck).deliversNames, declared[SourceFixture]("the case has no Names", len(c.Names) > 0))
	add("delivers many at once", "The source must be safe for concurrent use, because the runtime reads and settles several items at a time.",
		(*sourceCheck).deliversMany)
	add("keys outlive a restart", "An item must have the same key in every process and on every node. "+
		"If its key changes, it is delivered again.", (*sourceCheck).keysStable)
	if c.Launch == nil { // otherwise every restart is a new process
		checks = append(checks, newProcessCheck(c, all))
	}
	add("keys are not reused", "Derive the key from the item. A constant, or a counter that starts again with the process, "+
		"makes new items look like repeats.", (*sourceCheck).usesNewKeys, settles)
	add("keys change with the content", "A key identifies one version of an item, so include its modification time or version. "+
		"Name and size are not enough.", (*sourceCheck).noticesRewrite, rewrite)
	add("lists every item", "A listing must be complete, so fetch every page. The runtime treats a missing item as removed.", (*sourceCheck).listsEverything)
	add("reports errors during an outage", "While the source is unreachable, return an error from every method. "+
		"An empty listing, `gone` or a successful settle makes the runtime forget items that still exist.", (*sourceCheck).survivesOutage, outage)
	add("offers again what died before its settle", "Do not remove an item until it is settled. After a crash, an item that was only read must be offered again.",
		(*sourceCheck).redelivers)
	add("settles what an earlier owner delivered", "After a failover, the runtime may settle an item that this process never read. Settle must not depend on Open.",
		(*sourceCheck).settlesForPredecessor, settles)
	add("settle takes only what was delivered", "Settle must remove only the item with the given key.", (*sourceCheck).settleIsExact)
	add("does not list settled items", "Settle must remove its item from all later listings, and leave every other item in place, "+
		"including those that are not listed yet.", (*sourceCheck).forgetsSettled, settles)
	add("settle spares an item that changed", "Check that the item is unchanged before you delete it. "+
		"A new item may have replaced it under the same name, and would be lost.", (*sourceCheck).sparesChanged, settles, replace)
	add("delivers no other version than was listed", "Read only the version that was listed under the key. "+
		"If the item has changed since, return Gone.", (*sourceCheck).refusesOtherVersion, replace)
	add("rejects partial reads", "If the connection breaks during a listing or read, return an error rather than a partial result. "+
		"The runtime treats an item that is missing from a listing as removed.", (*sourceCheck).survivesCuts, proxy)
	add("settles over connections that break", "Report a settle as successful only after the source has confirmed it, "+
		"and return `gone` only if the source says so.", (*sourceCheck).settlesOverCuts, settles, proxy)
	add("does nothing without a lease", "Do not access the source before the first lease arrives, because another node may be reading it.",
		(*sourceCheck).idleWithoutLease)
	add("stops when the lease ends", "When the lease expires, another node may take over. Exit immediately with status 75 and do not touch the source.",
		(*sourceCheck).stopsAtLeaseEnd)
	add(fenceCheck, fenceDuty, (*sourceCheck).fencesConnections, proxy)
	add("pause takes up nothing new and ends well", "A paused location must stop looking for new items, but still finish those in flight.",
		(*sourceCheck).pauses)
	add("starts paused", "A location that is configured as paused must not look for items until it is resumed.", (*sourceCheck).startsPaused)
	add("small content may come with the offer", "A pushed item whose declared size is within the inline limit must include its content in the offer.",
		(*sourceCheck).offersContent)
	add("brings suspended items back", "Operators resume suspended items after fixing the cause, so the source must be able to find them again by key.",
		(*sourceCheck).recalls, settles)
	add("keeps the order when asked", "An ordered location must return items in order. A pushed source must offer the next item only after the previous one is settled.",
		(*sourceCheck).preservesOrder, declared[SourceFixture]("the case does not set Ordered", c.Ordered))
	add("versions share a record", "If items name their record, all versions of a record must have the same name, and come oldest first. "+
		"Different records need different names, or they cannot be delivered in parallel.", (*sourceCheck).namesRecords)
	add("drain takes up nothing new", "After a drain begins, do not list or offer new items, so that the process can be replaced.",
		(*sourceCheck).drains)
	add("backs off while unreachable", "While the source is unreachable, report the error and retry with backoff. Never report it as empty.",
		(*sourceCheck).backsOff, outage)
	if c.Launch != nil {
		add("is killed at each step and loses nothing", "After a crash, the next process reads and settles again. "+
			"Every unsettled item must still be intact and have the same key.", (*sourceCheck).survivesKills)
		add("ends with its session", endsDuty, func(c *sourceCheck) { c.start().ends() })
	} else {
		add(leakCheck, "Closing an endpoint must stop every goroutine that it started.", (*sourceCheck).leavesNothing)
	}
	return checks
}

// sourceCheck is one subtest.
type sourceCheck struct {
	SourceCase
	t    testing.TB
	f    SourceFixture
	put  map[string][]byte // expected content, by name
	node string            // the node that runs the next process; empty for the default
}

func (c *sourceCheck) subject() subject {
	return subject{launch: c.Launch, adapter: c.Adapter, node: c.node}
}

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

// startOnDemand starts a handler that lists only at startup and when it is polled.
func (c *sourceCheck) startOnDemand() *Handler {
	c.t.Helper()
	e := c.endpoint()
	e.PollEvery = 0
	h := c.startEndpoint(e)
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
	h := connect(c.t, c.subject())
	e.Properties = h.withShortWritePause(e.Properties)
	h.run(c.subject(), e)
	h.timeout = orDefault(c.Timeout, defaultTimeout)
	return h
}

// withShortWritePause sets max_write_pause if the adapter would wait 30s for each file. Put is
// atomic, so no check needs that wait.
func (h *Handler) withShortWritePause(properties any) any {
	const pause = "max_write_pause"
	ctx, cancel := context.WithTimeout(h.t.Context(), defaultTimeout)
	defer cancel()
	d, _ := h.client.Describe(ctx, &adapterpb.DescribeRequest{}) // another check reports a bad description
	var schema struct {
		Properties map[string]struct{ Default any }
	}
	_ = json.Unmarshal(d.GetReceive().GetSchema(), &schema)
	var given map[string]json.RawMessage
	_ = json.Unmarshal(propertiesJSON(h.t, properties), &given)
	property, exists := schema.Properties[pause]
	waitsLong := exists && (property.Default == "30s" || property.Default == nil)
	if !waitsLong || given[pause] != nil {
		return properties
	}
	all := map[string]json.RawMessage{pause: json.RawMessage(`"2s"`)}
	maps.Copy(all, given)
	return all
}

// add creates an item with random content of the given size.
func (c *sourceCheck) add(name string, size int) {
	c.t.Helper()
	c.put[name] = randomBytes(size)
	c.f.Put(c.t, name, c.put[name])
}

// take reads n items as they are offered and verifies that they match the items that were put.
// It returns them by name.
func (c *sourceCheck) take(h *Handler, n int) map[string]Item {
	c.t.Helper()
	taken := map[string]Item{}
	done := map[string]bool{}
	deadline := time.Now().Add(h.timeout)
	for len(taken) < n {
		if time.Now().After(deadline) {
			c.t.Fatalf("got %d of %d items in %s: %v", len(taken), n, h.timeout, names(taken))
		}
		h.wait("another item", func() bool {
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
				continue // the broker reclaimed it and will redeliver it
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

// identify returns the name of the item that was put with this content.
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
	c.t.Fatalf("the adapter delivered %d bytes (%s...) that match no item at the source; the content may be truncated or altered", len(got), head(got))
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
	verbatim := c.Content == nil && len(content.Parts) == 1
	sizeKnown := !c.EstimatedSizes && it.Size >= 0
	if verbatim && sizeKnown {
		if want := int64(len(c.put[name])); it.Size != want {
			c.t.Errorf("item %s declares %d bytes, want %d (or -1 if the size is unknown)", it.Key, it.Size, want)
		}
	}
	for _, p := range content.Parts {
		if p.Spooled != (len(p.Content) > inlineMax) && len(content.Parts) == 1 {
			c.t.Errorf("part of %d bytes has spooled = %v; spool a part only if it exceeds the inline limit", len(p.Content), p.Spooled)
		}
	}
}

// settle settles the items as delivered, unless the source keeps its items.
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

// remains verifies that the source has exactly the named items.
func (c *sourceCheck) remains(want ...string) {
	c.t.Helper()
	got := slices.Sorted(slices.Values(c.f.Remaining(c.t)))
	slices.Sort(want)
	if !slices.Equal(got, want) {
		c.t.Errorf("items remaining at the source: %q, want %q", got, want)
	}
}

// remainsAfterSettle is like remains, but expects a source that keeps its items to have all of
// them.
func (c *sourceCheck) remainsAfterSettle(want ...string) {
	c.t.Helper()
	if c.Kept {
		want = names(c.put)
	}
	c.remains(want...)
}
