package exchange

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// maxRetrying bounds the deliveries that wait for their next attempt, as a multiple of max_in_flight.
// They do not count against max_in_flight itself.
const maxRetrying = 4

// receiver runs one receive location. It knows the fates of the location's items, and starts
// deliveries in the right order and number.
type receiver struct {
	e     *Exchange
	loc   Location
	log   *slog.Logger
	kept  ContentStore // nil: the location has none
	tasks *taskGroup
	// route is the current function behind loc.Route.
	route atomic.Pointer[routeFunc]

	mu           sync.Mutex
	link         Link
	fates        map[string]*knownItem
	counts       fateCounts
	underWay     map[string]*delivery
	looked       *delivery            // reads an item for an operator; see look.go
	reoffered    map[string]candidate // offers of items under way, to be answered after the delivery
	keptWaiting  map[string]bool      // waiting items whose content is in the store
	retrying     int                  // deliveries that wait for their next attempt
	waiting      *lanes               // items to be delivered or settled, in their order
	listing      map[string]uint64    // the present listing: likeness by key
	unopened     map[string]bool      // listed mails whose parts are not known yet
	partial      []candidate          // candidates of a listing that is not complete yet
	pollLimit    pollLimit            // what may still be taken up after the last listing
	poll         *fixedPoll
	readFailures map[string]int
	left         leftovers
	files        *claimFiles // nil: the location delivers its items
	expiring     []expiry    // settled fates, the oldest first
	pushed       bool
	// replaced has the keys of items that similar items have replaced, by likeness; see
	// lookalike.go.
	replaced map[uint64][]string
	// connected is when the handler last connected to the source; zero: it is not connected.
	connected time.Time
	// removes means that settling removes items from this source. It is false until an item has
	// been listed, so that a missing item is not taken for a settled one too early.
	removes  bool
	keeps    bool          // the listing has items that the source keeps after the settling
	idle     chan struct{} // closed when the receiver is stopping and nothing is under way
	stopping bool

	// stopped is set by order. paused is what the present handler was told last; nil: nothing yet.
	stopped  bool
	heldFor  string        // why the location may not take up items; empty: it may
	restored string        // the same, since a backup was restored
	adopting chan adoption // receives the items of the next listing; nil: adopt is not waiting
	adopted  bool          // Adopt has been called
	paused   *bool
	nextPoll time.Time
	// pollFailed means that the last poll at a fixed time failed.
	pollFailed bool
	wake       chan struct{} // wakes runTimetable after a change; capacity 1

	status    string
	lastError string
	lastItem  string
	received  uint64
	spooling  int
}

type routeFunc = func(properties map[string]string) ([]string, error)

// knownItem is an item's fate, and what this owner has observed of the item.
type knownItem struct {
	fate *pb.Fate
	// inDoubt means that an earlier attempt, perhaps by an earlier owner, may have arrived.
	inDoubt bool
	absent  int       // number of successive complete listings that lack the item
	since   time.Time // when the fate was committed, or the item was first missing
	// recalled is when the source was last asked to offer the item again.
	recalled time.Time
	recall   recallState
	// sourceUnaware means that this owner suspended the item while the source was not offering it.
	sourceUnaware bool
	likeness      uint64 // from the fate or the last listing
	listed        bool   // the last complete listing has the item
	counted       countedAs
}

func (k *knownItem) contentHash() uint64 {
	if k == nil {
		return 0
	}
	return k.fate.GetContent()
}

func newReceiver(e *Exchange, l Location, fates map[string]*pb.Fate) *receiver {
	r := &receiver{
		e: e, loc: l, log: e.cfg.Log.With("location", l.Name), kept: e.cfg.storeFor(l), stopped: l.Stopped, restored: l.Restored, left: newLeftovers(l.Waiting),
		fates: make(map[string]*knownItem, len(fates)), underWay: map[string]*delivery{}, reoffered: map[string]candidate{}, waiting: newLanes(l.Ordered),
		keptWaiting: map[string]bool{}, readFailures: map[string]int{}, wake: make(chan struct{}, 1), status: "idle",
		files: newClaimFiles(l), tasks: newTaskGroup(e.ctx), poll: newFixedPoll(l.Poll),
		pollLimit: pollLimit{items: l.PollItems, bytes: l.PollBytes, begun: int(l.Poll.GetItems()), taken: l.Poll.GetBytes()},
	}
	if l.SharedStore != nil {
		r.kept = l.SharedStore
	}
	if l.Route != nil {
		r.route.Store(&l.Route)
		r.loc.Route = func(properties map[string]string) ([]string, error) { return (*r.route.Load())(properties) }
	}
	now := time.Now()
	for key, f := range fates {
		r.fates[key] = &knownItem{fate: f, inDoubt: f.GetState() == pb.Fate_INTENDED, since: now, likeness: f.GetLikeness()}
		r.holdLocked(key, f, true)
		r.counts.update(key, r.fates[key])
		if f.GetState() == pb.Fate_SETTLED {
			r.expiring = append(r.expiring, expiry{key, now})
		}
	}
	return r
}

func (r *receiver) attach(link Link) {
	r.mu.Lock()
	r.poll.interrupted = r.pollUnfinishedLocked()
	r.link, r.paused, r.partial, r.listing, r.pollFailed, r.connected = link, nil, nil, nil, false, time.Now()
	r.waiting.clear()
	clear(r.keptWaiting)
	clear(r.reoffered)
	r.left.reported = nil
	for _, k := range r.fates {
		k.recalled = time.Time{}
	}
	r.mu.Unlock()
	r.nudge()
}

// nudge wakes runTimetable.
func (r *receiver) nudge() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// handle processes a message of the location's handler.
func (r *receiver) handle(link Link, m *adapterpb.FromAdapter) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.link != link {
		return // the handler has been replaced
	}
	switch k := m.GetKind().(type) {
	case *adapterpb.FromAdapter_Listing:
		r.listedLocked(k.Listing)
	case *adapterpb.FromAdapter_LeftOut:
		r.left.report(k.LeftOut.GetGroups())
	case *adapterpb.FromAdapter_Offer:
		r.pushed = true
		r.enqueueLocked(candidate{item: k.Offer.GetItem(), content: k.Offer.GetContent(), pushed: true})
	case *adapterpb.FromAdapter_Content:
		r.replyLocked(k.Content.GetKey(), m)
	case *adapterpb.FromAdapter_ReadFailed:
		r.replyLocked(k.ReadFailed.GetKey(), m)
	case *adapterpb.FromAdapter_Reading:
		r.readingLocked(k.Reading, m)
	case *adapterpb.FromAdapter_Settled:
		r.replyLocked(k.Settled.GetKey(), m)
	case *adapterpb.FromAdapter_Recalled:
		r.recalledLocked(k.Recalled)
	case *adapterpb.FromAdapter_EndpointState:
		r.stateLocked(k.EndpointState)
	}
	r.startLocked()
}

func (r *receiver) replyLocked(key string, m *adapterpb.FromAdapter) {
	d := r.underWay[key]
	switch {
	case r.looksAtLocked(key):
		d = r.looked
	case r.files != nil:
		d = r.files.used[key]
	}
	if d != nil {
		d.source.reply(m)
	}
}

func (r *receiver) looksAtLocked(key string) bool {
	return r.looked != nil && r.looked.item.GetKey() == key
}

// readingLocked notes the progress of reading an item. The delivery receives only the first
// report, which tells it that it may start streaming.
func (r *receiver) readingLocked(reading *adapterpb.Reading, m *adapterpb.FromAdapter) {
	d := r.underWay[reading.GetKey()]
	if d == nil {
		return
	}
	if g := d.reader.growth.Load(); g != nil && g.Grow(reading.GetAvailable()) {
		r.replyLocked(reading.GetKey(), m)
	}
}

func (r *receiver) stateLocked(s *adapterpb.EndpointState) {
	switch s.GetState() {
	case adapterpb.EndpointState_POLLING:
		r.status = "polling"
	case adapterpb.EndpointState_BACKING_OFF:
		r.status = "backing-off"
	case adapterpb.EndpointState_STOPPED, adapterpb.EndpointState_REJECTED:
		r.status = "stopped"
	default:
		r.status = "idle"
	}
	if s.GetState() == adapterpb.EndpointState_BACKING_OFF || r.status == "stopped" {
		r.connected = time.Time{}
	} else if r.connected.IsZero() {
		r.connected = time.Now()
	}
	r.lastError = s.GetError().GetText()
	if r.loc.Timetable.Next != nil && r.lastError != "" && !r.pollFailed {
		r.pollFailed = true
		r.nudge()
	}
}

// listedLocked collects a listing in parts. When the listing is complete, it queues the listed
// items and notes which known items are missing.
func (r *receiver) listedLocked(l *adapterpb.Listing) {
	if r.files != nil {
		r.filesListedLocked(l)
		return
	}
	if r.listing == nil {
		r.listing, r.unopened = map[string]uint64{}, map[string]bool{}
	}
	for _, item := range l.GetItems() {
		key := item.GetKey()
		r.listing[key] = 0
		if item.GetUnopened() {
			r.unopened[key] = true
			continue
		}
		if item.GetKept() {
			r.listing[key] = likeness(item)
		}
		r.keeps = r.keeps || item.GetKept()
		k := r.fates[key]
		if k != nil {
			k.absent, k.listed, k.likeness = 0, true, r.listing[key]
			if actionFor(k.fate, item.GetKept(), false) == nothing {
				continue
			}
		}
		if !isDecided(k) {
			r.left.add(key, item)
		}
		if r.underWay[key] == nil {
			r.partial = append(r.partial, candidate{item: item})
		}
	}
	if !l.GetFinal() {
		return
	}
	r.replaced = nil
	if r.keeps { // other items replace none, and a busy location has many fates to go through
		r.findReplacedLocked()
	}
	if len(r.listing) > 0 {
		r.removes, r.keeps = !r.keeps, false
	}
	r.pollFailed = false
	r.pollLimit = r.poll.listed(r.pollLimit, pollLimit{items: r.loc.PollItems, bytes: r.loc.PollBytes})
	if r.loc.Timetable.Next != nil {
		r.nudge() // to record the poll
	}
	r.waiting.clear()
	clear(r.keptWaiting)
	r.enqueueKeptLocked() // first, because these items are older than the listed ones
	for _, c := range r.partial {
		r.enqueueLocked(c)
	}
	for key, k := range r.fates {
		// A settled item is expected to be missing: its grace time counts from the settling.
		if k.fate.GetState() != pb.Fate_SETTLED && !r.listsLocked(key) && r.underWay[key] == nil {
			k.listed = false
			if k.absent++; k.absent == 1 {
				k.since = time.Now()
			}
		}
	}
	for key, d := range r.underWay {
		if !r.listsLocked(key) {
			r.tasks.start(func(context.Context) { d.copy.handleMissing() })
		}
	}
	for key := range r.readFailures {
		if _, listed := r.listing[key]; !listed && !r.pushed {
			delete(r.readFailures, key)
		}
	}
	if !r.pushed {
		r.left.keepOnly(func(key string) bool { _, listed := r.listing[key]; return listed || r.underWay[key] != nil })
		r.left.forgetEarlier()
	}
	r.adoptLocked()
	r.listing, r.partial = nil, nil
}

// listsLocked reports whether the listing has the item, or has the unopened mail that the item is
// a part of. The fates of a mail's parts must last as long as the mail: if a part's fate were
// forgotten, the part would be delivered again.
func (r *receiver) listsLocked(key string) bool {
	if _, listed := r.listing[key]; listed {
		return true
	}
	end := strings.LastIndexByte(key, '/')
	return end >= 0 && r.unopened[key[:end]]
}

// enqueueLocked queues a candidate in its lane.
func (r *receiver) enqueueLocked(c candidate) {
	if r.loc.Ordered && r.loc.Lane != nil {
		lane, err := r.loc.Lane(r.properties(c.item))
		if err != nil {
			// Items whose lane is unknown share one lane, so that they keep their order.
			r.lastError = "order_by: " + err.Error()
		}
		c.lane = lane
	}
	r.behindLocked(c)
	r.waiting.add(c)
}

// startLocked starts deliveries while max_in_flight allows and items are waiting.
func (r *receiver) startLocked() {
	for r.files == nil && r.hasCapacityLocked() && !r.stopping && r.heldLocked() == "" && r.tasks.ctx.Err() == nil {
		next, ok := r.waiting.next()
		if !ok {
			return
		}
		key := next.item.GetKey()
		delete(r.keptWaiting, key)
		if r.underWay[key] != nil {
			if next.pushed {
				// The broker has given up on the offer that is under way, and waits for an
				// answer to the new one.
				r.reoffered[key] = next
			}
			continue // the delivery under way will free the lane
		}
		var fate *pb.Fate
		inDoubt := false
		if k := r.fates[key]; k != nil {
			fate, inDoubt = k.fate, k.inDoubt
		} else {
			inDoubt = r.hasKept(key) // an earlier owner's intent may have been committed without an answer
		}
		action := actionFor(fate, next.item.GetKept(), next.pushed)
		if action == nothing || r.looksAtLocked(key) || r.deferOfferLocked(next) { // the item is listed or queued again later
			r.waiting.done(next.lane)
			continue
		}
		if fate == nil && !next.pushed && r.readFailures[key] == 0 && !r.pollLimit.take(next.item.GetSize()) {
			r.waiting.done(next.lane) // the next listing will have the item again
			continue
		}
		d := newDelivery(r, next, fate, inDoubt)
		r.underWay[key] = d
		r.e.committer.countActive(1)
		r.launch(d, action)
	}
}

// launch runs a delivery in a goroutine.
func (r *receiver) launch(d *delivery, a action) {
	r.e.work(func() {
		d.run(r.tasks.ctx, a)
		r.e.committer.countActive(-1)
		r.finished(d)
	})
}

// pollLimit bounds the new items that are taken up after one listing. Items whose delivery has
// begun do not count, because they must continue in any case; nor do items that could not be
// read before, which would otherwise use up the limit at every listing.
type pollLimit struct {
	items, begun int
	bytes, taken int64
}

// take reports whether another item may be taken up, and counts the item.
func (r *pollLimit) take(size int64) bool {
	size = max(size, 0) // negative: unknown
	if r.items > 0 && r.begun >= r.items || r.bytes > 0 && r.begun > 0 && r.taken+size > r.bytes {
		return false
	}
	r.begun++
	r.taken += size
	return true
}

// hasCapacityLocked reports whether another delivery may start. Deliveries that wait for their
// next attempt do not count against max_in_flight, up to maxRetrying.
func (r *receiver) hasCapacityLocked() bool {
	return len(r.underWay)-min(r.retrying, maxRetrying*r.loc.MaxInFlight) < r.loc.MaxInFlight
}

// countRetrying adjusts the number of deliveries that wait for their next attempt.
func (r *receiver) countRetrying(by int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.retrying += by
	r.e.committer.countActive(-by)
	r.startLocked()
}

// finished removes a delivery that has ended, and starts the next.
func (r *receiver) finished(d *delivery) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := d.item.GetKey()
	delete(r.underWay, key)
	if d.fate.isDelivered() {
		r.left.remove(key)
	} else if !isDecided(r.fates[key]) {
		r.poll.failed = true
	}
	r.waiting.done(d.lane)
	if again, ok := r.reoffered[key]; ok {
		delete(r.reoffered, key)
		r.waiting.add(again)
	}
	if r.stopping && len(r.underWay) == 0 {
		close(r.idle)
		return
	}
	r.startLocked()
}

// stopIntake prevents further deliveries from starting, and ends the waits for retries. It returns
// a channel that is closed when those in flight have ended, and may be called repeatedly.
func (r *receiver) stopIntake() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.stopping {
		r.stopping, r.idle = true, make(chan struct{})
		for _, d := range r.underWay {
			d.halt.signal(errDraining) // only now: a delivery that gives up its retry frees its lane
		}
		if len(r.underWay) == 0 {
			close(r.idle)
		}
	}
	return r.idle
}

// close cancels the location's deliveries and tasks, and waits for their end.
func (r *receiver) close() {
	r.tasks.stop()
	<-r.stopIntake() // does not block for long, because every step ends with the tasks' context
}

// setFate sets an item's committed fate; nil removes it.
func (r *receiver) setFate(key string, f *pb.Fate, inDoubt bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.setFateLocked(key, f, inDoubt)
}

func (r *receiver) setFateLocked(key string, f *pb.Fate, inDoubt bool) {
	k := r.fates[key]
	if k != nil {
		r.holdLocked(key, k.fate, false)
	}
	if k == nil {
		k = &knownItem{}
	}
	k.fate, k.inDoubt, k.absent, k.since = f, inDoubt, 0, time.Now()
	r.counts.update(key, k)
	if f == nil {
		delete(r.fates, key)
		return
	}
	r.fates[key] = k
	if f.GetLikeness() != 0 {
		k.likeness = f.GetLikeness()
	}
	if isDecided(k) {
		r.left.remove(key)
	}
	r.holdLocked(key, f, true)
	if f.GetState() == pb.Fate_SETTLED {
		r.expiring = append(r.expiring, expiry{key, k.since})
	}
}

// applyCommitted applies a committed change to the fate of an item that is not under way.
func (r *receiver) applyCommitted(change *pb.FateChange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var was *pb.Fate
	if k := r.fates[change.GetKey()]; k != nil {
		was = k.fate
	}
	next, err := ledger.NextFate(was, change, r.e.cfg.Tenure.Epoch, time.Now().UnixMilli())
	if err != nil {
		r.log.Warn("a committed change does not fit the fate known to this owner", "item", change.GetKey(), "error", err)
		return
	}
	r.setFateLocked(change.GetKey(), next, false)
}

// reload takes an item's fate from the replica after the ledger has refused a change, because
// this owner's view of the item was wrong. The next listing continues from there.
func (r *receiver) reload(key string) {
	if now := r.e.cfg.Fate(r.loc.record(), key); now != nil {
		r.setFate(key, now, now.GetState() == pb.Fate_INTENDED)
	}
}

// holdLocked makes an item hold its lane while it is suspended, and after it was resumed until it
// is delivered; on=false ends the holding.
func (r *receiver) holdLocked(key string, f *pb.Fate, on bool) {
	holds := f.GetState() == pb.Fate_SUSPENDED || f.GetState() == pb.Fate_INTENDED && f.GetRecall()
	if r.loc.Ordered && r.loc.Hold && holds {
		r.waiting.hold(f.GetOrderKey(), key, on)
	}
}

// readFailed counts a failed read, and reports whether the item has reached maxReadFailures.
func (r *receiver) readFailed(key string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.readFailures) >= maxCountedReads {
		clear(r.readFailures)
	}
	r.readFailures[key]++
	return r.readFailures[key] >= maxReadFailures
}

func (r *receiver) note(item string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastItem = item
	if err != nil {
		r.lastError = err.Error()
		return
	}
	r.received++
}

// waitingForSpool adjusts the number of deliveries that wait for space in the spool.
func (r *receiver) waitingForSpool(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.spooling += n
}

func (r *receiver) state(now time.Time) api.LocationStatus {
	open, _ := r.loc.Timetable.open(now)
	r.mu.Lock()
	defer r.mu.Unlock()
	s := api.LocationStatus{
		Name: r.loc.Name, State: r.status, Received: r.received, InFlight: len(r.underWay), Held: r.waiting.held(),
		LastItem: r.lastItem, LastError: r.lastError, NextPoll: api.Time(r.nextPoll),
	}
	if !r.stopped && open {
		s.Left = r.left.sum()
	}
	switch {
	case r.heldLocked() != "":
		s.State, s.LastError = "stopped", r.heldLocked()
	case r.link == nil || r.stopped:
		s.State = "stopped"
	case !open:
		s.State = "outside-window"
	case r.spooling > 0:
		s.State = "waiting-for-spool"
	case r.loc.Timetable.Next != nil && s.State == "stopped":
		s.State = "idle" // it waits for its hour
	}
	r.addCountsLocked(&s, now)
	return s
}
