// Package intake decides what a receive location does: which items start and in which order, when the
// source is paused or polled, and when a fate is no longer needed.
//
// [Machine] is a state machine. Its methods are the events, and [Machine.Ready] returns the effects that
// its caller must carry out. It has no goroutine, lock or timer, and it never waits or writes.
package intake

import (
	"log/slog"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Config configures a Machine. exchange.Location describes the settings.
type Config struct {
	Name, Record  string
	MaxInFlight   int
	PollItems     int
	PollBytes     int64
	Ordered, Hold bool
	Lane          func(properties map[string]string) (string, error)
	Timetable     Timetable
	Ports         []string
	// ReadsAhead lets a single lane start items before their turn.
	ReadsAhead bool
	// Routed means that the ports depend on the message, and SeveralPorts that there is more than one.
	Routed, SeveralPorts bool
	// StoresFirst means that requests are answered as soon as they are stored.
	StoresFirst                 bool
	HoldsClaims, CompleteLedger bool
	Epoch                       uint64

	// The machine only reads through the following.
	Now     func() time.Time
	Version func() uint32 // of the ledger's state machine
	Store   items.Store
	Port    func(name string) PortView
	// Turn returns what a port would answer a message now. Watch asks for a call of Machine.RecheckQueues
	// at the port's next change.
	Turn  func(port string, a *ports.Attempts) ports.Turn
	Watch func(port string)
	// Replaces reports whether one of the ports, or any if none is named, overwrites files. It may be nil.
	Replaces func(ports []string) bool
	// View is nil unless other nodes run the location too.
	View func(key string) ItemView
	// Canceled reports whether the tenure or the location has ended.
	Canceled func() bool
	Log      *slog.Logger
}

// PortView is the state of a send port. The zero value means that no message waits for it.
type PortView struct {
	// Closed means that messages wait, and Paused that an operator or a window is the cause.
	Closed, Paused bool
	// Lasting means that the port is paused, or has been down for longer than a restart takes.
	Lasting bool
	// Unconfirmed means that the port is down, but a different message might arrive.
	Unconfirmed bool
	// For a closed port: why it is closed, since when it is down, and when it opens or is tried next.
	Reason          string
	DownSince, Next time.Time
}

// Inherited is the state with which a location starts.
type Inherited struct {
	Fates        map[string]*pb.Fate
	Poll         *pb.Poll
	Waiting      []Waiting
	LookingSince time.Time
	Stopped      bool
	Restored     string
}

// Machine is the intake of one location. It passes each event to the components that it concerns. They
// do not know each other. It is not safe for concurrent use.
type Machine struct {
	cfg     Config
	effects []Effect

	source   sourceState
	holds    holds
	listing  listing
	fates    fateTable
	waiting  *lanes // items to deliver or settle, in source order
	flights  flights
	ahead    lookahead
	queues   queues
	parking  parking
	window   offerWindow
	reads    readFailures
	stored   storedItems
	sharing  sharing
	outage   outageHold
	schedule schedule
	expiries expiries
	removals removals
	backlog  backlog
	status   status

	redeliveries redeliveries
}

// sourceState is what the machine knows about its source.
type sourceState struct {
	attached bool // the location has had a handler
	// pushed means that the source offers its items instead of listing them.
	pushed bool
	// connected is when the handler last connected to the source, or zero while it is disconnected.
	connected time.Time
	// stalled is the last time at which a redelivery might not have reached a delivery.
	stalled time.Time
	// lookingSince is when the settings that select the items last changed.
	lookingSince time.Time
}

// New returns a machine that waits for a handler.
func New(cfg Config, from Inherited) *Machine {
	m := &Machine{
		cfg:      cfg,
		source:   sourceState{stalled: cfg.Now(), lookingSince: from.LookingSince},
		holds:    holds{stopped: from.Stopped, restored: from.Restored},
		fates:    fateTable{byKey: make(map[string]*knownItem, len(from.Fates)), vanished: map[uint64]*vanishedFile{}},
		waiting:  newLanes(cfg.Ordered),
		flights:  flights{byKey: map[string]*flight{}, reoffered: map[string]items.Candidate{}, storing: map[string]bool{}, reserved: map[string]bool{}},
		ahead:    lookahead{inheritedHead: inheritedHead(from.Fates)},
		parking:  parking{parked: map[string]*parkedItem{}},
		reads:    readFailures{},
		stored:   storedItems{queued: map[string]bool{}, unsent: map[string]bool{}},
		sharing:  sharing{locking: map[string]items.Candidate{}, blocked: map[string]items.Candidate{}},
		schedule: newSchedule(&cfg, from.Poll),
		removals: removals{byKey: map[string]*removal{}},
		backlog:  newBacklog(from.Waiting, cfg.Now),
		status:   status{endpointState: "idle"},

		redeliveries: redeliveries{expected: map[string]map[string]bool{}, replaced: map[string]bool{}},
	}
	m.queues = newQueues(&m.cfg, m.emit)
	for key, f := range from.Fates {
		m.SetFate(key, f, f.GetState() == pb.Fate_INTENDED)
		if isRemoved(f) {
			m.Removed(key, f.GetContent())
		}
	}
	m.expiries.sortRemembered()
	return m
}

// Ready admits the items that may start, and returns the effects since its last call. They are valid
// until the next event.
func (m *Machine) Ready() []Effect {
	m.queues.serve()
	m.parkIdle()
	m.passTurn()
	m.admit()
	m.startFollowers()
	if m.needsWiden() {
		m.emit(Reschedule{})
	}
	effects := m.effects
	m.effects = m.effects[:0]
	return effects
}

func (m *Machine) emit(e Effect)  { m.effects = append(m.effects, e) }
func (m *Machine) isShared() bool { return m.cfg.View != nil }

// Attached discards the state that belonged to the previous handler.
func (m *Machine) Attached() {
	m.schedule.restart(m.isPollUnfinished()) // first, because it reads the queue
	m.emit(Reschedule{})
	m.source.attached = true
	m.source.connected = m.cfg.Now()
	m.window = offerWindow{}
	m.parkFollowers()
	m.listing.end()
	m.clearQueue()
	m.reclaimAll()
	clear(m.flights.reoffered)
	clear(m.sharing.blocked)
	m.backlog.reported = nil
	for _, k := range m.fates.byKey {
		k.recalled = time.Time{}
		k.verified = false
	}
}

// Handle processes a message of the current handler.
func (m *Machine) Handle(msg *adapterpb.FromAdapter) {
	switch k := msg.GetKind().(type) {
	case *adapterpb.FromAdapter_Listing:
		m.listed(k.Listing)
	case *adapterpb.FromAdapter_LeftOut:
		m.backlog.report(k.LeftOut.GetGroups())
	case *adapterpb.FromAdapter_Offer:
		m.offered(k.Offer)
	case *adapterpb.FromAdapter_SenderLeft:
		if key := k.SenderLeft.GetKey(); oncekey.Is(key) {
			m.reclaimed(key)
		} else {
			m.senderLeft(k.SenderLeft)
		}
	case *adapterpb.FromAdapter_SourceFull:
		m.window.full = k.SourceFull.GetFull()
	case *adapterpb.FromAdapter_Recalled:
		m.recalled(k.Recalled)
	case *adapterpb.FromAdapter_EndpointState:
		m.stateChanged(k.EndpointState)
	}
}
