package host

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Stall describes a running location that is making no progress.
type Stall struct {
	Location string
	// Since is the time of the last progress or the start of the problem, whichever is later.
	Since time.Time
	// Error is the adapter's last error. It may be empty if Polling is set.
	Error string
	// LoginPaused means that the server has refused the credentials.
	LoginPaused bool
	// Polling means that the location is stuck in a listing. Otherwise its source is unreachable.
	Polling bool
}

// recoveredAfter is how long a location must be idle after a disconnection to count as healthy
// without further evidence. A location that waits for messages reports itself as idle even while
// it is still trying to connect.
const recoveredAfter = 30 * time.Second

// progress tracks the locations' progress from their handlers' messages. Callers pass the
// time. Safe for concurrent use.
type progress struct {
	after, pollAfter time.Duration

	mu sync.Mutex
	// locations has only the locations that are disconnected, polling, or have just
	// recovered.
	locations map[string]*location
}

// location is the state of one location.
type location struct {
	phase phase
	// since is the time of the last progress, or the beginning of the problem; changed is
	// when the phase began.
	since, changed time.Time
	err            string
	loginPaused    bool
	// progressed means that the location has made progress since its last disconnection.
	progressed bool
}

type phase int

const (
	disconnected phase = iota // the source is unreachable
	polling                   // a listing is in progress
	healthy                   // neither disconnected nor polling
)

func newProgress(after, pollAfter time.Duration) *progress {
	return &progress{after: after, pollAfter: pollAfter, locations: map[string]*location{}}
}

// note records a message that an adapter sent at now.
func (p *progress) note(m *adapterpb.FromAdapter, now time.Time) {
	if s := m.GetEndpointState(); s != nil {
		if s.GetReceive() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.stateLocked(s, now)
		}
		return
	}
	name := progressOf(m)
	if name == "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := p.locations[name]; c != nil {
		c.since, c.progressed = now, true
	}
}

// progressOf returns the location for which the message proves a working connection to the
// source, or "".
func progressOf(m *adapterpb.FromAdapter) string {
	away := func(e *adapterpb.Error) bool { return e.GetKind() == adapterpb.Error_DISCONNECTED }
	switch k := m.GetKind().(type) {
	case *adapterpb.FromAdapter_Listing:
		return k.Listing.GetLocation()
	case *adapterpb.FromAdapter_Offer:
		return k.Offer.GetLocation()
	case *adapterpb.FromAdapter_Reading:
		return k.Reading.GetLocation()
	case *adapterpb.FromAdapter_Content:
		return k.Content.GetLocation()
	case *adapterpb.FromAdapter_ReadFailed:
		if !away(k.ReadFailed.GetError()) {
			return k.ReadFailed.GetLocation()
		}
	case *adapterpb.FromAdapter_Settled:
		if !away(k.Settled.GetError()) {
			return k.Settled.GetLocation()
		}
	}
	return ""
}

func (p *progress) stateLocked(s *adapterpb.EndpointState, now time.Time) {
	name := s.GetEndpoint()
	state := healthy
	switch {
	case s.GetState() == adapterpb.EndpointState_POLLING:
		state = polling
	case s.GetState() == adapterpb.EndpointState_BACKING_OFF && s.GetError().GetKind() == adapterpb.Error_DISCONNECTED:
		state = disconnected
	}
	c := p.locations[name]
	switch {
	case c == nil && state == healthy:
		return
	case c == nil:
		c = &location{phase: state, since: now, changed: now}
		p.locations[name] = c
	}
	was := c.phase
	if was != state {
		if was == healthy && (c.progressed || now.Sub(c.changed) >= recoveredAfter) {
			*c = location{since: now}
		}
		c.phase, c.changed = state, now
	}
	switch {
	case state == disconnected:
		c.err, c.progressed = s.GetError().GetText(), false
		c.loginPaused = reasons.OfFailure(s.GetError().GetCode(), "", c.err).Code == reasons.LoginPaused
	case state == healthy && (c.err == "" || s.GetState() != adapterpb.EndpointState_IDLE):
		// The location has finished its listing, has been rejected by a reachable source, or has
		// stopped.
		delete(p.locations, name)
	}
}

// forget removes locations whose handler has exited.
func (p *progress) forget(locations []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, name := range locations {
		delete(p.locations, name)
	}
}

// stalled returns the locations that have made no progress for too long, sorted by name.
func (p *progress) stalled(now time.Time) []Stall { return p.stalledFor(now, p.after, p.pollAfter) }

// stalledFor is stalled with explicit limits: pollAfter for locations in a listing, and after
// for the rest.
func (p *progress) stalledFor(now time.Time, after, pollAfter time.Duration) []Stall {
	p.mu.Lock()
	defer p.mu.Unlock()
	var stalls []Stall
	for name, c := range p.locations {
		// A disconnected location that polls again still counts as disconnected.
		hangs := c.phase == polling && (c.err == "" || c.progressed)
		limit := after
		if hangs {
			limit = pollAfter
		}
		if c.phase == healthy || now.Sub(c.since) < limit {
			continue
		}
		stalls = append(stalls, Stall{Location: name, Since: c.since, Error: c.err, LoginPaused: c.loginPaused, Polling: hangs})
	}
	slices.SortFunc(stalls, func(a, b Stall) int { return strings.Compare(a.Location, b.Location) })
	return stalls
}
