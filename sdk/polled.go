package sdk

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// chunkItems and chunkBytes limit the size of one Listing message.
const (
	chunkItems = 500
	chunkBytes = 1 << 20
)

// never is the delay of a poll that is not scheduled.
const never time.Duration = -1

// polled is a receive location with a PolledSource.
type polled struct {
	*endpoint
	src PolledSource
	// every is the poll interval. If it is 0, the source is polled only at startup and on demand.
	every time.Duration
	// batch is nil unless src is a Batcher.
	batch *batch
	// mayTruncate means that the runtime can use truncated listings of this location.
	mayTruncate bool
	// sendsUnstableKeys means that the runtime supports Listing.unstable_keys.
	sendsUnstableKeys bool
	inOrder           bool // see Env.Ordered

	pollCh      chan struct{}
	confirmCh   chan struct{}
	positionCh  chan *adapterpb.SetPosition
	changedCh   chan struct{} // see Env.Changed
	sourceErrCh chan error    // receives Disconnected errors from reads and settles

	// listingMu orders Settled and Listing messages: a listing sent after an item's Settled must
	// not contain that item. It is held while a message is queued, and is acquired before mu.
	listingMu sync.Mutex

	mu    sync.Mutex
	items map[string]*entry
	// Listings are numbered from 1. listingsStarted is the number of the newest one.
	// lastFullListing is that of the latest one that succeeded without truncation, or 0.
	// listedCh is closed by the next successful listing.
	listingsStarted, lastFullListing int
	listedCh                         chan struct{}
	// truncated means that the server returned only some items last time; see ErrTruncated.
	truncated bool
	// lastListing is the number of the latest successful listing, even if it was truncated.
	lastListing int
	// complete means that a complete listing has been sent, and no truncated one since. The
	// runtime treats an item that is missing from a complete listing as removed.
	complete bool
	// settled holds the keys settled since the current listing began. It is nil between listings.
	settled map[string]bool
	// removed holds the settled items whose removal the source may still undo, by key. If the
	// source lists one, it is offered without waiting for Item.StableFor, so that the runtime
	// recognizes it instead of delivering it again.
	removed map[string]removedItem
	// awaiting is the number of settles waiting for a new listing.
	awaiting int
	// active is the number of items being read or settled, including those waiting for a slot.
	active int

	// These are used by run only.
	omissions omissions
	request   pollRequest
	lastTook  time.Duration // by the previous successful listing

	polling    bool
	listErr    error
	settleErrs map[string]error
}

// entry is an item that is listed or in flight.
type entry struct {
	key  string
	item Item
	// since is when the item was first listed under this key, or last changed.
	since time.Time
	// listed means that the item is in the latest listing.
	listed bool
	// held means that the item must not be read yet, usually because of Item.StableFor.
	held bool
	// mayHaveFate means that the item was found by this process's first listing, or after a
	// truncated one, so the runtime may already know it.
	mayHaveFate       bool
	reading, settling bool
	// unanswered means that a failed attempt to settle this mutable item may have taken effect.
	unanswered bool
	// taken is when the content was passed to the runtime, or zero.
	taken time.Time
	// digest identifies the version that was passed to the runtime.
	digest Digest
	// goneIn is the value of listingsStarted when a read first found the item gone, or 0.
	goneIn int
}

// takenTTL is how long to remember an item that was read and is no longer listed. Its settle may
// never come.
const takenTTL = time.Hour

func newPolled(e *endpoint, src PolledSource, c *adapterpb.Endpoint) *polled {
	l := &polled{
		endpoint:    e,
		src:         src,
		every:       time.Duration(max(0, c.GetPollEveryMs())) * time.Millisecond,
		pollCh:      make(chan struct{}, 1),
		confirmCh:   make(chan struct{}, 1),
		positionCh:  make(chan *adapterpb.SetPosition, 1),
		sourceErrCh: make(chan error, 1),
		items:       map[string]*entry{},
		listedCh:    make(chan struct{}),
		removed:     map[string]removedItem{},
		settleErrs:  map[string]error{},
	}
	if b, ok := src.(Batcher); ok {
		l.batch = &batch{
			src: b, l: l,
			gate:   semaphore.NewWeighted(gateWidth),
			kickCh: make(chan struct{}, 1),
		}
	}
	return l
}

func (l *polled) poll() { notify(l.pollCh) }

func (l *polled) pause(on bool) {
	if l.pausing.set(on) {
		l.s.spawn(l.refresh) // report now, because run may be busy with a listing
	}
}

// notify wakes the receiver of ch without blocking.
func notify(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

func (l *polled) close() error { return l.recoverPanic("close", l.src.Close) }

// run lists the source at startup, at each interval, on demand, and when a new item may have
// become stable. After an error it retries with backoff. While paused, it lists only on demand,
// and then repeats until no item in that listing is held back.
func (l *polled) run() {
	if l.batch != nil {
		l.s.spawn(l.batch.run)
	}
	l.refresh() // the location may start paused
	if l.s.lease.wait(l.s.accepting) != nil {
		return
	}
	defer l.report(adapterpb.EndpointState_STOPPED, nil)
	timer := pollTimer{retry: backoff{limit: l.every}, timer: time.NewTimer(0)}
	defer timer.timer.Stop()
	paused, changed := l.pausing.get()
	timer.setPaused(paused)
	for {
		select {
		case <-l.s.accepting.Done():
			return
		case <-changed:
			paused, changed = l.pausing.get()
			timer.setPaused(paused)
			l.request = pollRequest{}
			l.setListErr(nil) // the next listing shows whether the error persists
			continue
		case err := <-l.sourceErrCh:
			// Count one failure even if many items fail together. The next listing shows
			// whether the source is back.
			if !paused && !l.failing() {
				l.setListErr(err)
				timer.timer.Reset(max(timer.retry.next(), l.throttle.left()))
			}
			continue
		case m := <-l.positionCh:
			l.emit(positionSet(m, l.setPosition(m.GetPosition())))
			continue
		case <-l.confirmCh:
			l.confirmRemovals()
			continue
		case <-l.changedCh:
			pollsPeriodically := !paused && l.every != 0
			if !pollsPeriodically || l.failing() {
				continue
			}
		case <-l.pollCh:
			timer.onDemand = true
			l.request = pollRequest{duringPause: paused}
		case <-timer.timer.C:
		}
		timer.schedule(l.listOnce(), l.isAwaited())
	}
}

// pollTimer schedules a location's automatic listings.
type pollTimer struct {
	retry  backoff
	timer  *time.Timer
	paused bool
	// onDemand means that the last listing in the current pause was explicitly requested.
	onDemand bool
}

// setPaused begins or ends a pause.
func (r *pollTimer) setPaused(paused bool) {
	r.paused = paused
	r.onDemand = false
	r.timer.Stop()
	if !paused {
		r.retry.reset()
		r.timer.Reset(0)
	}
}

// schedule sets the time of the next listing. If a settle is waiting for a listing, a failed
// listing is retried even during a pause.
func (r *pollTimer) schedule(done pollResult, awaited bool) {
	wait := done.next
	// A listing that was requested during a pause is repeated until its items are stable.
	followUp := r.onDemand && done.err == nil
	neededDuringPause := awaited || followUp
	switch {
	case r.paused && !neededDuringPause:
		wait = never
	case done.err != nil:
		wait = max(r.retry.next(), done.throttled)
	case r.paused:
		wait = done.wake
	default:
		r.retry.reset()
	}
	r.timer.Stop()
	if wait != never {
		r.timer.Reset(wait)
	}
}

// pollResult is the result of one listing.
type pollResult struct {
	err error
	// next is the time until the next listing. wake is the time until a held-back item may be
	// stable.
	next, wake time.Duration
	// throttled is the remaining time that the server has asked the client to wait.
	throttled time.Duration
}

// listOnce lists the source and sends the listing.
func (l *polled) listOnce() pollResult {
	l.s.begin()
	defer l.s.end()
	none := pollResult{next: never, wake: never}
	if l.s.accepting.Err() != nil {
		return none
	}
	l.setPolling(true)
	started := time.Now()
	l.mu.Lock()
	l.listingsStarted++
	l.settled = map[string]bool{}
	l.mu.Unlock()

	var items []Item
	more := false
	err := l.inGate(l.s.accepting, func(ctx context.Context) error {
		return l.callUnlessThrottled(ctx, "list", listTimeout, func(ctx context.Context) (err error) {
			items, err = l.src.List(ctx)
			if paged, ok := l.src.(PagedSource); ok {
				more = paged.HasMore()
			}
			return err
		})
	})
	var truncation error
	if l.usableThoughTruncated(items, err) {
		// Use the items, but still report the error, so that it raises an alert.
		truncation = err
		err = nil
	}
	for i := range items {
		if err == nil && items[i].Key == "" {
			err = fmt.Errorf("adapter bug: item %d in the listing has no key", i)
		}
	}
	if err == nil && truncation == nil {
		items = l.request.withoutLateArrivals(items)
	}
	var m mergeResult
	l.mu.Lock()
	if err == nil {
		m = l.mergeLocked(items, started, truncation != nil)
		m.more = more
	}
	l.settled = nil
	l.mu.Unlock()

	if l.s.accepting.Err() != nil {
		return none // any error was caused by the drain
	}
	if IsBusy(err) {
		l.setPolling(false)
		again := min(max(l.every, minPollDelay), time.Second)
		return pollResult{next: again, wake: again}
	}
	if err == nil {
		if m.complete || m.truncated {
			l.publish(m)
		}
		l.reportOmissions(m.held)
		l.wakeWaiting()
	}
	l.listed(cmp.Or(err, truncation))
	if err != nil {
		return pollResult{err: err, next: never, wake: never, throttled: l.throttle.left()}
	}
	return pollResult{next: l.untilNext(started, m.wake), wake: m.wake}
}

// minPollDelay is the minimum delay before a busy source is listed again.
const minPollDelay = 50 * time.Millisecond

// inGate runs f, and keeps a Batcher's Flush from running at the same time.
func (l *polled) inGate(ctx context.Context, f func(context.Context) error) error {
	if l.batch == nil {
		return f(ctx)
	}
	if err := l.batch.gate.Acquire(ctx, 1); err != nil {
		return context.Cause(ctx)
	}
	defer l.batch.gate.Release(1)
	return f(ctx)
}

// untilNext returns the time until the next listing, or until the first held-back item may be
// stable. It limits listing to a third of the time, or a tenth while items are in flight.
// Otherwise a slow listing would delay those items, and new items would only queue behind them.
func (l *polled) untilNext(started time.Time, wake time.Duration) time.Duration {
	next := never
	if l.every > 0 {
		took := time.Since(started)
		usual := min(took, l.lastTook) // a single slow listing was a hang, not a large source
		l.lastTook = took
		rest := 2 * usual
		if l.isActive() {
			rest = 9 * usual
		}
		next = max(l.every-took, min(rest, maxListingRest))
	}
	switch {
	case wake == never:
		return next
	case next == never, wake <= l.every: // a listing just before wake would have to be repeated
		return wake
	default:
		return min(next, wake)
	}
}

// maxListingRest caps the pause that slow listings cause.
const maxListingRest = time.Minute

// isActive reports whether items are being read or settled.
func (l *polled) isActive() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.active > 0
}

// mergeResult is the result of merging a listing into the known items.
type mergeResult struct {
	// offer holds the entries for the runtime in source order, including those held back.
	offer     []*entry
	held      []Item        // items that StableFor holds back
	unstable  []string      // keys of the held items that may have a fate
	complete  bool          // the runtime may treat missing items as removed
	truncated bool          // see ErrTruncated
	more      bool          // see PagedSource
	wake      time.Duration // time until an extra listing is needed, or never
}

// mergeLocked merges a listing into the known items. A new item is not offered until StableFor
// has passed. Such an item usually has no fate yet, so a complete listing may omit it. But an
// item in this handler's first listing may have a fate from a previous owner, which a complete
// listing without the item would erase. So its key is reported as unstable, or else no listing is
// sent until the item is stable or has changed. The same holds for items that a truncated listing
// omitted.
func (l *polled) mergeLocked(items []Item, started time.Time, truncated bool) mergeResult {
	now := time.Now()
	m := mergeResult{complete: !truncated, truncated: truncated, wake: never}
	for _, e := range l.items {
		e.listed = false
	}
	overtaking := l.firstOvertakingLocked(items)
	for i, it := range items {
		key := wireKey(it.Key)
		if l.settled[key] {
			continue // settled after this listing had begun
		}
		if i >= overtaking && l.items[key] == nil {
			// Postpone the item to the next listing to preserve the order.
			m.wake = minPollDelay
			l.items[key] = &entry{key: key, item: it, since: now, listed: true, held: true}
			continue
		}
		if it.Pending {
			m.offer = append(m.offer, &entry{key: key, item: it, held: true})
			continue
		}
		e := l.items[key]
		switch {
		case e == nil:
			e = &entry{key: key, since: now}
			e.mayHaveFate = l.lastFullListing == 0 || l.truncated
			if r, ok := l.removed[key]; ok && r.version == it.Version {
				e.since = time.Time{} // just settled, so already stable; see polled.removed
			}
			l.items[key] = e
		case e.listed:
			l.log.Warn("duplicate key in listing; ignoring the second item", "key", key)
			continue
		}
		if e.held && it.Version != e.item.Version {
			// Restart the wait only while the item is held. Once it has been offered, omitting
			// it from a complete listing would report it as gone.
			e.since = now
		}
		e.item = it
		e.listed = true
		e.held = it.StableFor > 0 && started.Sub(e.since) < it.StableFor
		if it.Unopened {
			m.wake = minPollDelay
		}
		m.offer = append(m.offer, e)
		if !e.held {
			continue
		}
		m.held = append(m.held, it)
		// Measure from the start of the listing, so that the next listing is late enough.
		left := max(time.Millisecond, time.Until(e.since.Add(it.StableFor)))
		if m.wake == never || left < m.wake {
			m.wake = left
		}
		switch {
		case !e.mayHaveFate:
		case it.WaitsAlone && l.sendsUnstableKeys:
			m.unstable = append(m.unstable, key)
		case !l.complete:
			m.complete = false
		}
	}
	m.offer = append(m.offer, l.sweepUnlistedLocked(started, now)...)
	l.forgetRemovedLocked(started)
	l.lastListing = l.listingsStarted
	l.truncated = truncated
	if !truncated {
		l.lastFullListing = l.listingsStarted
	}
	stillComplete := l.complete && !truncated
	l.complete = m.complete || stillComplete
	return m
}

// firstOvertakingLocked returns the index of the first new item that could be delivered out of
// order, or len(items). New items from that index on must wait for the next listing.
//
// A mutable item's key can be reused once it is settled, like a row ID in an emptied table. If a
// key was settled during the listing, the listed item may therefore be a new one. Only the next
// listing can offer it, and the items behind it must not go first.
func (l *polled) firstOvertakingLocked(items []Item) int {
	if !l.inOrder {
		return len(items)
	}
	if !l.complete {
		// An item that is new to this process may have a fate, which omitting it would erase.
		return len(items)
	}
	for i := 1; i < len(items) && items[i-1].Mutable; i++ {
		previousKey := wireKey(items[i-1].Key)
		previous := l.items[previousKey]
		previousSettling := previous != nil && previous.settling
		previousMayBeReused := previousSettling || l.settled[previousKey]

		key := wireKey(items[i].Key)
		isNew := l.items[key] == nil && !l.settled[key]
		if previousMayBeReused && isNew {
			return i
		}
	}
	return len(items)
}

// sweepUnlistedLocked forgets the items that are missing from the latest listing. It returns the
// missing items that were in flight, which must still be reported as present.
func (l *polled) sweepUnlistedLocked(started, now time.Time) (offer []*entry) {
	for key, e := range l.items {
		if e.listed {
			continue
		}
		inFlight := e.reading || e.settling
		takenDuringListing := !e.taken.Before(started)
		switch {
		case inFlight || takenDuringListing:
			// The item was in flight during the listing and may have had a temporary name. The
			// result of the operation, or the next listing, shows whether it still exists.
			e.held = false
			offer = append(offer, e)
		case e.taken.IsZero() || now.Sub(e.taken) > takenTTL:
			delete(l.items, key)
		}
	}
	return offer
}

// publish sends a listing in chunks, skipping items that were settled in the meantime.
func (l *polled) publish(m mergeResult) {
	paused, _ := l.pausing.get()
	rest := slices.DeleteFunc(m.offer, func(e *entry) bool {
		if paused {
			return e.item.Pending // an operator may mark the other held items as delivered
		}
		// In an ordered location, the runtime needs held items to block the items behind them.
		return e.held && !l.inOrder
	})
	for keys := range slices.Chunk(m.unstable, chunkItems) {
		listing := &adapterpb.Listing{Location: l.name, UnstableKeys: keys, Truncated: m.truncated}
		l.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: listing}})
	}
	for first := true; first || len(rest) > 0; first = false {
		held, n := nextChunk(rest)
		listing := &adapterpb.Listing{Location: l.name, Final: n == len(rest), Truncated: m.truncated, More: m.more}
		for _, e := range rest[:held] {
			listing.HeldBack = append(listing.HeldBack, wireItem(e.key, e.item))
		}
		l.listingMu.Lock()
		listing.Items = l.unsettled(rest[held:n])
		l.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: listing}})
		l.listingMu.Unlock()
		rest = rest[n:]
	}
}

// nextChunk returns the number of held entries at the start of the next chunk, and the chunk's
// length. The protocol lists a chunk's held items separately and treats them as coming first, so
// a held entry that follows a ready one must start a new chunk.
func nextChunk(entries []*entry) (held, n int) {
	limit := min(len(entries), chunkItems)
	for size := 0; n < limit && size < chunkBytes; n++ {
		if entries[n].held {
			if held < n {
				break
			}
			held++
		}
		size += itemSize(entries[n])
	}
	return held, n
}

func itemSize(e *entry) int {
	n := len(e.key) + 16
	for k, v := range e.item.Context {
		n += len(k) + len(v) + 8
	}
	return n
}

// unsettled converts the unsettled items of one chunk. Converting the whole listing in one go
// would double the memory used by a large source.
func (l *polled) unsettled(entries []*entry) []*adapterpb.Item {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := make([]*adapterpb.Item, 0, len(entries))
	for _, e := range entries {
		if l.items[e.key] != nil {
			out = append(out, wireItem(e.key, e.item))
		}
	}
	return out
}

// wakeWaiting wakes the settles that wait for a listing.
func (l *polled) wakeWaiting() {
	l.mu.Lock()
	close(l.listedCh)
	l.listedCh = make(chan struct{})
	l.mu.Unlock()
}
