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
	// PossibleDuplicates counts the messages that were sent although the port may have had them.
	PossibleDuplicates uint64
	// Retrying is the number of messages that wait for their next attempt, or for the port.
	Retrying int
	// Down means that the port is unreachable. Nothing is sent until RetryAt, and then a single
	// message as a trial.
	Down               bool
	DownSince, RetryAt time.Time
	// Shut is why nothing is sent although the port may be up.
	Shut string
}

// sendPort has the circuit breaker and the counters of one send port.
type sendPort struct {
	breaker  *breaker
	sent     atomic.Uint64
	retrying atomic.Int64
	// largest is the size of the largest message that the port accepts; 0: not known.
	largest atomic.Int64

	mu        sync.Mutex
	lastError string
}

func (p *sendPort) state(name string) PortState {
	down, since, again, waiting := p.breaker.state()
	p.mu.Lock()
	defer p.mu.Unlock()
	s := PortState{Name: name, LastError: p.lastError, Sent: p.sent.Load(), Retrying: int(p.retrying.Load()) + waiting}
	if down {
		s.Down, s.DownSince, s.RetryAt = true, since, again
	}
	if p.breaker.shut != nil {
		s.Shut, _ = p.breaker.shut(time.Now())
	}
	return s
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
