package ports

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
)

// State is the state of sending through one port, as seen by one exchange.
type State struct {
	Name, LastError, ErrorCode string
	Sent                       uint64
	// PossibleDuplicates counts the messages that were resent although they may already have
	// arrived.
	PossibleDuplicates uint64
	// Retrying is the number of messages waiting for a retry or for the port.
	Retrying int
	// RetryError is the last error of one of those messages.
	RetryError string
	// Down means that the port is unreachable. Nothing is sent until RetryAt, and then a single
	// message as a trial. RetryAt is zero while logins are paused.
	Down               bool
	DownSince, RetryAt time.Time
	// Untested means that the port was failing for an earlier owner, and has not been seen to work since.
	Untested bool
	// Shut is the reason why sending is paused, or "".
	Shut string
	// Refused is the number of requests that the destination has refused in a row, or 0 if they are few.
	Refused   int
	RefusedAt time.Time // of the latest
}

// Set is an exchange's view of the deployed send ports. Safe for concurrent use.
type Set struct {
	updating sync.Mutex
	byName   atomic.Pointer[map[string]*Port] // replaced and never modified
}

// NewSet returns the ports with the given policies.
func NewSet(policies map[string]Policy) *Set {
	s := &Set{}
	s.byName.Store(&map[string]*Port{})
	s.Update(policies)
	return s
}

// Update replaces the set of ports and their policies. Ports that stay keep their breakers and
// counters. Deliveries use the new policies from their next attempt.
func (s *Set) Update(policies map[string]Policy) {
	s.updating.Lock()
	defer s.updating.Unlock()
	before := s.All()
	next := make(map[string]*Port, len(policies))
	for name, policy := range policies {
		p := before[name]
		if p == nil {
			p = &Port{}
			p.Breaker = newBreaker(p.Policy)
		}
		p.policy.Store(&policy)
		next[name] = p
	}
	for _, p := range next {
		p.Breaker.backup.Store(next[p.Policy().Backup])
	}
	s.byName.Store(&next)
	for name, p := range before {
		p.Breaker.redeployed(next[name] == nil)
	}
}

// All returns the ports by name. The map must not be modified.
func (s *Set) All() map[string]*Port { return *s.byName.Load() }

// Get returns nil if the port is not deployed.
func (s *Set) Get(name string) *Port { return s.All()[name] }

// Policy returns the zero policy if the port is not deployed.
func (s *Set) Policy(name string) Policy {
	if p := s.Get(name); p != nil {
		return *p.Policy()
	}
	return Policy{}
}

// HasSteps reports whether a port is deployed with steps.
func (s *Set) HasSteps(name string) bool {
	p := s.Get(name)
	return p != nil && p.Policy().Steps != nil
}

// Wake makes the waiting messages check again whether they may be sent.
func (s *Set) Wake() {
	for _, p := range s.All() {
		p.Breaker.notifyIfStarted(time.Now())
	}
}

// States returns the state of every port.
func (s *Set) States() (all []State) {
	for name, p := range s.All() {
		all = append(all, p.State(name))
	}
	return all
}

// Port holds the policy, circuit breaker and counters of one send port.
type Port struct {
	policy             atomic.Pointer[Policy]
	Breaker            *Breaker
	sent               atomic.Uint64
	PossibleDuplicates atomic.Uint64
	// Largest is the maximum message size that the port accepts, or 0 if unknown.
	Largest atomic.Int64

	mu        sync.Mutex
	lastError reasons.Reason
}

// State returns the state of the port. Retrying omits the messages in the locations' queues.
func (p *Port) State(name string) State {
	s := p.Breaker.state(time.Now())
	s.Shut, _ = p.Policy().PausedAt(time.Now())
	p.mu.Lock()
	defer p.mu.Unlock()
	s.Name = name
	s.LastError = p.lastError.Text
	s.ErrorCode = p.lastError.Code
	if s.ErrorCode == reasons.LoginPaused {
		s.RetryAt = time.Time{} // no trial reaches the server before the time in the error
	}
	s.Sent = p.sent.Load()
	s.PossibleDuplicates = p.PossibleDuplicates.Load()
	return s
}

// Reset discards what was learned under the port's previous settings and ends the retry waits.
func (p *Port) Reset() {
	p.Largest.Store(0)
	p.Breaker.reset()
}

// Failed records the error of a send.
func (p *Port) Failed(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastError = reasons.OfError(err)
}

// Succeeded counts a message that has arrived.
func (p *Port) Succeeded() {
	p.sent.Add(1)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastError = reasons.Reason{}
}

// IsPaused reports whether the port is stopped or outside its window.
func (p *Port) IsPaused(now time.Time) bool {
	why, _ := p.Policy().PausedAt(now)
	return why != ""
}

// Policy returns the port's current policy, which must not be modified.
func (p *Port) Policy() *Policy { return p.policy.Load() }

// IsOpen reports whether a message would be sent immediately, and not as a trial.
func (p *Port) IsOpen(now time.Time) bool {
	down, _ := p.Breaker.Outage()
	return down.IsZero() && !p.IsPaused(now)
}
