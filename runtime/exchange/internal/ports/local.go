package ports

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Local sends messages through the send ports whose handlers run on this node. Safe for
// concurrent use.
type Local struct {
	mu     sync.Mutex
	byName map[string]*localPort
	// superseded holds the ports whose names another handler has taken over, oldest first. A
	// port that moves between two groups on this node may open in the new group before it closes
	// in the old one.
	superseded []*localPort
	calls      map[uint64]*call
	next       uint64
	// messageLocks has one lock per attempt in flight. A second attempt to send the same message
	// through the same port waits for the first to end, even if the first caller has given up.
	// Two attempts must never overlap, or the message could arrive twice. A lock's value is nil
	// until another attempt waits for it, and then a channel that is closed on unlock.
	messageLocks map[messageAtPort]chan struct{}
	// rates survive handler restarts, so that a new handler does not start with a full burst.
	rates map[string]*rate.Limiter
	// withdrawals holds the cancel functions of calls from other nodes.
	withdrawals map[messageAtPort]context.CancelFunc
	// staged holds the messages that Retire waits for. forgotAt is when abandoned ones were last
	// removed.
	staged   map[messageAtPort]stagedHere
	forgotAt time.Time
	tasks    sync.WaitGroup

	stalls    map[*localPort]stall
	responses heldResponses
}

type localPort struct {
	name        string
	link        Link
	destination uint64
	slots       chan struct{} // of capacity max_in_flight
	aheadSlots  chan struct{} // nil unless the port is ordered and stages ahead
	rate        *rate.Limiter
	state       *adapterpb.EndpointState
	can         Capabilities
	turn        chan struct{} // capacity 1; held by the upload that is admitted next
	finishing   atomic.Int64  // the other requests that wait for a slot
	search      search        // guarded by Local.mu
	removed     chan struct{} // closed when the port stops accepting calls
	// retiring is closed by refuseSends when the port stops accepting new messages.
	retiring    chan struct{}
	refuseSends func()
}

// is reports whether the port belongs to the handler and has one of the names. Empty names match
// any port.
func (p *localPort) is(link Link, names []string) bool {
	return p.link == link && (len(names) == 0 || slices.Contains(names, p.name))
}

// Limits configures a port on one node.
type Limits struct {
	// MaxInFlight is the maximum number of concurrent sends. Values below 1 mean 1.
	MaxInFlight int
	// Rate is the maximum number of sends per second, or 0 for no limit. The burst is one
	// second's worth of sends.
	Rate float64
	// Ordered means that MaxInFlight only keeps the order, so it does not limit staging ahead.
	Ordered bool
	// Follows means that the port can stream content that is still being read.
	Follows bool
	// Stages means that the port can stage a message and publish it later.
	Stages bool
	// SharesMarkers and StagesAhead: see sdk.BatchStager and sdk.AheadStager.
	SharesMarkers, StagesAhead bool
	// ChecksConnection means that the port supports OpCheckConnection.
	ChecksConnection bool
	// Destination is recorded with the handler's deliveries; see ledger.Destination.Recorded.
	Destination uint64
}

type messageAtPort struct{ port, message string }

// NewLocal returns an empty Local.
func NewLocal() *Local {
	return &Local{
		byName: map[string]*localPort{}, calls: map[uint64]*call{}, messageLocks: map[messageAtPort]chan struct{}{}, rates: map[string]*rate.Limiter{},
		withdrawals: map[messageAtPort]context.CancelFunc{}, staged: map[messageAtPort]stagedHere{}, stalls: map[*localPort]stall{},
	}
}

// Attach connects a port to the handler behind link.
func (p *Local) Attach(link Link, name string, limits Limits) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if old := p.byName[name]; old != nil && old.link != link {
		p.superseded = append(p.superseded, old)
	}
	retiring := make(chan struct{})
	p.byName[name] = &localPort{
		name: name, link: link, destination: limits.Destination,
		can: Capabilities{
			Running: true, Follows: limits.Follows, Stages: limits.Stages, ChecksConnection: limits.ChecksConnection,
			SharesMarkers: limits.SharesMarkers, StagesAhead: limits.StagesAhead && (limits.MaxInFlight > 1 || limits.Ordered),
		},
		slots: make(chan struct{}, max(limits.MaxInFlight, 1)), rate: p.limiterLocked(name, limits.Rate),
		turn: make(chan struct{}, 1), removed: make(chan struct{}),
		retiring: retiring, refuseSends: sync.OnceFunc(func() { close(retiring) }),
	}
	stagesInSequence := limits.Ordered && limits.StagesAhead
	if stagesInSequence && limits.Rate <= 0 {
		p.byName[name].aheadSlots = make(chan struct{}, protocol.AheadSlots)
	}
}

// slotsFor returns the semaphore that limits a request.
func (p *localPort) slotsFor(r *Request) chan struct{} {
	inSequence := r.Op == OpStage && r.Message.GetStaging().GetInSequence()
	if inSequence && p.aheadSlots != nil {
		return p.aheadSlots
	}
	return p.slots
}

// limiterLocked returns the port's rate limiter, or nil if its rate is unlimited.
func (p *Local) limiterLocked(name string, perSecond float64) *rate.Limiter {
	if perSecond <= 0 {
		delete(p.rates, name)
		return nil
	}
	limit := rate.Limit(perSecond)
	burst := max(1, int(perSecond))
	l := p.rates[name]
	if l == nil || l.Limit() != limit {
		l = rate.NewLimiter(limit, burst)
		p.rates[name] = l
	}
	return l
}

// Detach removes the ports of a handler that has exited.
func (p *Local) Detach(link Link) { p.remove(link, nil) }

func (p *Local) remove(link Link, names []string) (removed []*localPort) {
	p.mu.Lock()
	defer p.mu.Unlock()
	remove := func(port *localPort) bool {
		if !port.is(link, names) {
			return false
		}
		port.refuseSends()
		close(port.removed)
		delete(p.stalls, port)
		removed = append(removed, port)
		return true
	}
	maps.DeleteFunc(p.byName, func(_ string, port *localPort) bool { return remove(port) })
	p.superseded = slices.DeleteFunc(p.superseded, remove)
	for i, port := range slices.Backward(p.superseded) {
		if p.byName[port.name] == nil {
			p.byName[port.name] = port
			p.superseded = slices.Delete(p.superseded, i, i+1)
		}
	}
	return removed
}

// Handle processes a handler's message about its ports. It does not block.
func (p *Local) Handle(link Link, m *adapterpb.FromAdapter) {
	var number uint64
	switch k := m.GetKind().(type) {
	case *adapterpb.FromAdapter_Sent:
		number = k.Sent.GetCall()
	case *adapterpb.FromAdapter_Probed:
		number = k.Probed.GetCall()
	case *adapterpb.FromAdapter_Resolved:
		number = k.Resolved.GetCall()
	case *adapterpb.FromAdapter_EndpointState:
		p.setState(link, k.EndpointState)
		return
	default:
		return
	}
	p.mu.Lock()
	c, ok := p.calls[number]
	ok = ok && c.port.link == link
	if ok {
		delete(p.calls, number)
		if c.request.Op != OpCheckConnection { // an idle port does not stall
			p.noteAnswerLocked(c.port, m)
		}
	}
	p.mu.Unlock()
	if ok {
		c.answer <- m
	}
}

func (p *Local) setState(link Link, s *adapterpb.EndpointState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	port := p.byName[s.GetEndpoint()]
	fromItsHandler := port != nil && port.link == link
	if fromItsHandler && !s.GetReceive() {
		port.state = s
	}
}

// State returns a port's state on this node, and whether the port runs here.
func (p *Local) State(name string) (state, lastError string, runs bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	port := p.byName[name]
	if port == nil {
		return "stopped", "", false
	}
	switch port.state.GetState() {
	case adapterpb.EndpointState_BACKING_OFF:
		return "backing-off", port.state.GetError().GetText(), true
	case adapterpb.EndpointState_REJECTED, adapterpb.EndpointState_STOPPED:
		return "stopped", port.state.GetError().GetText(), true
	}
	return "ready", cmp.Or(port.search.note(), port.state.GetError().GetText()), true
}

// Capabilities returns what a port on this node supports.
func (p *Local) Capabilities(name string) Capabilities {
	p.mu.Lock()
	defer p.mu.Unlock()
	if port := p.byName[name]; port != nil {
		return port.can
	}
	return Capabilities{}
}

// lockMessage waits until no other attempt to send the message through the port is in flight.
func (p *Local) lockMessage(ctx context.Context, f messageAtPort) error {
	for {
		p.mu.Lock()
		other, locked := p.messageLocks[f]
		if !locked {
			p.messageLocks[f] = nil
			p.mu.Unlock()
			return nil
		}
		if other == nil {
			other = make(chan struct{})
			p.messageLocks[f] = other
		}
		p.mu.Unlock()
		select {
		case <-other:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (p *Local) unlockMessage(f messageAtPort) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unlockMessageLocked(f)
}

func (p *Local) unlockMessageLocked(f messageAtPort) {
	if waited := p.messageLocks[f]; waited != nil {
		close(waited)
	}
	delete(p.messageLocks, f)
}

// Wait blocks until no attempt is in flight. Call it after the handlers have exited.
func (p *Local) Wait() { p.tasks.Wait() }
