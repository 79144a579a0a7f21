package exchange

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// receiver runs one receive location. It dispatches the handler's messages to its components,
// each of which has one job. The components share one lock, because a single message can change
// several of them.
type receiver struct {
	e     *Exchange
	loc   Location
	log   *slog.Logger
	tasks *taskGroup
	// route is the current function behind loc.Route.
	route atomic.Pointer[routeFunc]

	mu           sync.Mutex
	handler      handlerLink
	listing      listingState
	fates        fateTable
	deliveries   dispatcher
	holds        intakeHolds
	outage       outageHold
	schedule     scheduler
	kept         keptItems
	recalls      recaller
	redeliveries redeliveries
	requests     requestIntake
	janitor      janitor
	removals     removals
	checkpoint   checkpointStore
	status       locationStatus
	sharing      sharing
	files        *claimFiles // nil unless the location holds claim content
}

type routeFunc = func(properties map[string]string) ([]string, error)

func newReceiver(e *Exchange, l Location, fates map[string]*pb.Fate) *receiver {
	r := &receiver{e: e, loc: l, log: e.cfg.Log.With("location", l.Name), tasks: newTaskGroup(e.ctx)}
	if l.Route != nil {
		r.route.Store(&l.Route)
		r.loc.Route = func(properties map[string]string) ([]string, error) { return (*r.route.Load())(properties) }
	}
	r.handler, r.listing, r.recalls, r.janitor = handlerLink{receiver: r}, listingState{receiver: r}, recaller{r}, janitor{receiver: r}
	r.deliveries, r.outage = newDispatcher(r), outageHold{receiver: r}
	r.holds = intakeHolds{receiver: r, stopped: l.Stopped, restored: l.Restored}
	r.schedule = scheduler{receiver: r, wake: make(chan struct{}, 1), poll: newFixedPoll(l.Poll)}
	r.kept = keptItems{receiver: r, store: e.cfg.storeFor(l), queued: map[string]bool{}, unsent: map[string]bool{}}
	r.status = locationStatus{receiver: r, endpointState: "idle", backlog: newBacklog(l.Waiting)}
	r.files = newClaimFiles(r)
	r.removals = removals{receiver: r, byKey: map[string]*removal{}}
	r.requests = requestIntake{receiver: r, storing: map[string]*delivery{}}
	r.checkpoint = checkpointStore{receiver: r}
	r.redeliveries = redeliveries{receiver: r, stalled: time.Now()}
	r.fates = fateTable{receiver: r}
	r.sharing = sharing{receiver: r, locking: map[string]*candidate{}, blocked: map[string]candidate{}}
	if l.Shared {
		r.loc.AtLeastOnce, fates = false, nil // other nodes need the fates, and sharing.tend loads this node's
	}
	r.fates.load(fates)
	r.requests.sortLocked()
	return r
}

// attach connects a new handler and discards the state that belonged to the previous one.
func (r *receiver) attach(link Link) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.schedule.restartLocked() // first, because it reads the queue
	r.handler.link, r.handler.connected = link, time.Now()
	r.listing.partial, r.listing.keys = nil, nil
	r.deliveries.waiting.clear()
	clear(r.deliveries.reoffered)
	clear(r.kept.queued)
	clear(r.sharing.blocked)
	r.kept.backlogQueued = false
	r.status.backlog.reported = nil
	for _, k := range r.fates.byKey {
		k.recalled = time.Time{}
	}
}

// handle processes a message of the location's handler.
func (r *receiver) handle(link Link, m *adapterpb.FromAdapter) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.handler.link != link {
		return // the handler has been replaced
	}
	r.outage.observeLocked(m)
	switch k := m.GetKind().(type) {
	case *adapterpb.FromAdapter_Listing:
		if r.files != nil {
			r.files.listedLocked(k.Listing)
		} else {
			r.listing.addLocked(k.Listing)
		}
	case *adapterpb.FromAdapter_Checkpoint:
		r.checkpoint.requestedLocked(link, k.Checkpoint)
	case *adapterpb.FromAdapter_LeftOut:
		r.status.backlog.report(k.LeftOut.GetGroups())
	case *adapterpb.FromAdapter_Offer:
		r.handler.pushed = true
		r.removals.dropAllLocked()
		if k.Offer.GetItem().GetRequest() != nil {
			r.requests.offeredLocked(k.Offer)
			break
		}
		if r.deliveries.askForFormerKeyLocked(k.Offer) {
			break
		}
		item := k.Offer.GetItem()
		r.deliveries.enqueueLocked(candidate{item: item, content: k.Offer.GetContent(), pushed: true, recalled: r.fates.byKey[item.GetKey()].isRecalled()})
	case *adapterpb.FromAdapter_Content:
		r.deliveries.replyLocked(k.Content.GetKey(), m)
	case *adapterpb.FromAdapter_ReadFailed:
		r.deliveries.replyLocked(k.ReadFailed.GetKey(), m)
	case *adapterpb.FromAdapter_Reading:
		r.deliveries.readingLocked(k.Reading, m)
	case *adapterpb.FromAdapter_Settled:
		r.deliveries.replyLocked(k.Settled.GetKey(), m)
	case *adapterpb.FromAdapter_Recalled:
		r.recalls.answeredLocked(k.Recalled)
	case *adapterpb.FromAdapter_EndpointState:
		r.status.updateLocked(k.EndpointState)
	}
	r.deliveries.startLocked()
}

// close cancels the location's deliveries and tasks and waits for them to end.
func (r *receiver) close() {
	r.tasks.stop()
	<-r.deliveries.stopIntake() // does not block for long, because every step honors the tasks' context
}
