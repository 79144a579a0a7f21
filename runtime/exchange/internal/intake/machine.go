// Package intake decides what a receive location does: which items start and in which order, when the
// source is paused or polled, and when a fate is no longer needed.
//
// [Machine] is a state machine. Method calls are the events, and [Machine.Ready] returns the effects that
// its caller must carry out. It has no goroutine, lock or timer, and it never waits or writes.
package intake

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Machine is the intake of one location. Its own methods handle the events that span components; callers
// pass the others to a component directly. It is not safe for concurrent use.
type Machine struct {
	Source       *sourceState
	Progress     *status
	Backlog      *backlog
	Fates        *fateTable
	Holds        *holds
	Gap          *gap
	Removals     *removals
	Sharing      *sharing
	Reservations *reservations
	Queues       *queues
	Recalls      *recalls
	Expiries     *expiries
	Listing      *listing
	Parking      *parking
	Enqueuer     *enqueuer
	Store        *storedItems
	Requests     *requests

	cfg          Config
	effects      effects
	reads        readFailures
	pace         pace
	removing     slowRemovals
	schedule     *schedule
	lanes        *lanes
	records      *records
	overtaken    *overtaken
	flights      *flights
	ahead        *lookahead
	redeliveries *redeliveries
	window       *offerWindow
	outage       *outageHold

	senders int  // see CountSenders
	drained bool // Drained has been emitted
}

// New returns a machine that waits for a handler.
func New(cfg Config, from Inherited) *Machine {
	m := &Machine{cfg: cfg, reads: readFailures{}, removing: slowRemovals{sizes: map[string]int64{}}}
	m.connect(from)
	for key, f := range from.Fates {
		m.SetFate(key, f, f.GetState() == pb.Fate_INTENDED)
		if isRemoved(f) {
			m.Removals.Removed(key, f.GetContent())
		}
	}
	m.Expiries.sortRemembered()
	return m
}

// Ready admits the items that may start, and returns the effects since its last call. They are valid
// until the next event.
func (m *Machine) Ready() []Effect {
	m.Queues.serve()
	m.restartFreed()
	m.Parking.parkIdle()
	m.ahead.passTurn()
	m.admit()
	m.startFollowers()
	m.advanceDrain()
	if m.window.needsWiden() {
		m.effects.emit(Reschedule{})
	}
	effects := m.effects
	m.effects = m.effects[:0]
	return effects
}

// Attached discards the state that belonged to the previous handler.
func (m *Machine) Attached() {
	m.schedule.restart(m.isPollUnfinished()) // first, because it reads the queue
	m.effects.emit(Reschedule{})
	m.Source.attached = true
	m.Source.connected = m.cfg.Now()
	m.window.reset()
	m.ahead.parkFollowers()
	m.Listing.end()
	m.clearQueue()
	m.trimLines(func(string) bool { return true })
	m.redeliveries.reclaimAll()
	clear(m.flights.reoffered)
	clear(m.Sharing.blocked)
	m.Backlog.reported = nil
	m.Backlog.broker.report = nil
	m.Progress.note = ""
	for _, k := range m.Fates.byKey {
		k.recalled = time.Time{}
		k.verified = false
	}
}

// Reopened follows a change of a listener's endpoint. Its handler still has the requests that it has offered.
func (m *Machine) Reopened() {
	m.schedule.restart(false)
	m.effects.emit(Reschedule{})
	m.window.reset()
	m.stateChanged(&adapterpb.EndpointState{State: adapterpb.EndpointState_IDLE}) // a handler reports only changes
}

// Handle processes a message of the current handler.
func (m *Machine) Handle(msg *adapterpb.FromAdapter) {
	switch k := msg.GetKind().(type) {
	case *adapterpb.FromAdapter_Listing:
		m.listed(k.Listing)
	case *adapterpb.FromAdapter_LeftOut:
		m.Backlog.report(k.LeftOut.GetGroups())
		m.Backlog.unmatched.update(k.LeftOut, m.cfg.Now())
	case *adapterpb.FromAdapter_Backlog:
		m.Backlog.broker.counted(k.Backlog, m.cfg.Now())
	case *adapterpb.FromAdapter_Offer:
		m.offered(k.Offer)
	case *adapterpb.FromAdapter_SenderLeft:
		if key := k.SenderLeft.GetKey(); oncekey.Is(key) {
			m.redeliveries.reclaimed(key)
		} else {
			m.Requests.senderLeft(k.SenderLeft)
		}
	case *adapterpb.FromAdapter_SourceFull:
		m.window.full = k.SourceFull.GetFull()
	case *adapterpb.FromAdapter_Recalled:
		m.Recalls.recalled(k.Recalled)
	case *adapterpb.FromAdapter_EndpointState:
		m.stateChanged(k.EndpointState)
	}
}
