package exchange

import (
	"sync"
	"sync/atomic"
	"time"
)

// PortState is the state of sending through one port, as seen by one exchange.
type PortState struct {
	Name, LastError string
	Sent            uint64
	// PossibleDuplicates counts the messages that were resent although they may already have
	// arrived.
	PossibleDuplicates uint64
	// Retrying is the number of messages waiting for a retry or for the port.
	Retrying int
	// Down means that the port is unreachable. Nothing is sent until RetryAt, and then a single
	// message as a trial.
	Down               bool
	DownSince, RetryAt time.Time
	// Shut is the reason why sending is paused, or "".
	Shut string
}

// sendPorts is an exchange's view of the deployed send ports. Safe for concurrent use.
type sendPorts struct {
	updating sync.Mutex
	byName   atomic.Pointer[map[string]*sendPort] // replaced and never modified
}

func newSendPorts(policies map[string]PortPolicy) *sendPorts {
	s := &sendPorts{}
	s.byName.Store(&map[string]*sendPort{})
	s.update(policies)
	return s
}

// update replaces the set of ports and their policies. Ports that stay keep their breakers and
// counters. Deliveries use the new policies from their next attempt.
func (s *sendPorts) update(policies map[string]PortPolicy) {
	s.updating.Lock()
	defer s.updating.Unlock()
	before, next := s.all(), make(map[string]*sendPort, len(policies))
	for name, policy := range policies {
		p := before[name]
		if p == nil {
			p = &sendPort{}
			p.changed.Store(newSignal())
			p.breaker = newBreaker(p.shut)
			p.breaker.backupAfter = p.backupAfter
		}
		p.policy.Store(&policy)
		next[name] = p
	}
	s.byName.Store(&next)
	for name, p := range before {
		if next[name] == nil {
			p.breaker.remove()
		}
		p.breaker.wake()
	}
}

func (s *sendPorts) all() map[string]*sendPort { return *s.byName.Load() }

// get returns nil if the port is not deployed.
func (s *sendPorts) get(name string) *sendPort { return s.all()[name] }

// policy returns the zero policy if the port is not deployed.
func (s *sendPorts) policy(name string) PortPolicy {
	if p := s.get(name); p != nil {
		return *p.policy.Load()
	}
	return PortPolicy{}
}

// wake makes the waiting messages check again whether they may be sent.
func (s *sendPorts) wake() {
	for _, p := range s.all() {
		p.breaker.wake()
	}
}

func (s *sendPorts) states() (all []PortState) {
	for name, p := range s.all() {
		all = append(all, p.state(name))
	}
	return all
}

// sendPort holds the policy, circuit breaker and counters of one send port.
type sendPort struct {
	policy             atomic.Pointer[PortPolicy]
	breaker            *breaker
	sent               atomic.Uint64
	retrying           atomic.Int64
	possibleDuplicates atomic.Uint64
	// largest is the maximum message size that the port accepts, or 0 if unknown.
	largest atomic.Int64
	// changed is closed and replaced when the port's settings have changed.
	changed atomic.Pointer[chan struct{}]

	mu        sync.Mutex
	lastError string
}

func (p *sendPort) state(name string) PortState {
	down, since, again, waiting := p.breaker.state()
	p.mu.Lock()
	defer p.mu.Unlock()
	s := PortState{Name: name, LastError: p.lastError, Sent: p.sent.Load(), Retrying: int(p.retrying.Load()) + waiting}
	s.PossibleDuplicates = p.possibleDuplicates.Load()
	if down {
		s.Down, s.DownSince, s.RetryAt = true, since, again
	}
	s.Shut, _ = p.shut(time.Now())
	return s
}

func newSignal() *chan struct{} {
	ch := make(chan struct{})
	return &ch
}

// changes returns a channel that is closed by the next reset.
func (p *sendPort) changes() <-chan struct{} { return *p.changed.Load() }

// reset discards what was learned under the port's previous settings and ends the retry waits.
func (p *sendPort) reset() {
	p.largest.Store(0)
	p.breaker.reset()
	close(*p.changed.Swap(newSignal()))
}

func (p *sendPort) failed(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastError = err.Error()
}

func (p *sendPort) succeeded() {
	p.sent.Add(1)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastError = ""
}

func (p *sendPort) shut(now time.Time) (why string, until time.Time) {
	if shut := p.policy.Load().Shut; shut != nil {
		return shut(now)
	}
	return "", time.Time{}
}

// backupAfter returns 0 while the port is stopped or outside its window, because messages are
// then meant to wait.
func (p *sendPort) backupAfter() time.Duration {
	policy := p.policy.Load()
	if why, _ := p.shut(time.Now()); why != "" || policy.Backup == "" {
		return 0
	}
	return policy.BackupAfter
}
