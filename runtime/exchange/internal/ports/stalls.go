package ports

import (
	"cmp"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// stallAfter is how long a port must be disconnected to count as stalled. It allows for a server restart.
	stallAfter = time.Minute
	// stallExpiry ends the stall of a port that has nothing more to send. It outlasts a trial and its delay.
	stallExpiry = 5 * time.Minute
)

// stall is a series of calls in which a handler could not use its destination. Unlike a Breaker, it is on
// the node that runs the port, and ignores failures between nodes.
type stall struct {
	since, last time.Time
	err         string
}

// noteAnswerLocked starts, extends or ends a port's stall.
func (p *Local) noteAnswerLocked(port *localPort, m *adapterpb.FromAdapter) {
	err := cmp.Or(m.GetSent().GetError(), m.GetProbed().GetError(), m.GetResolved().GetError())
	sent := err == nil && m.GetSent() != nil // other calls may succeed without a connection
	switch {
	case sent, err.GetThrottled(), err.GetCheck() == adapterpb.Error_CHECK_PASSED, isClosed(port.removed):
		delete(p.stalls, port)
	case reasons.CodeOf(ErrorOf(err)) == reasons.LoginPaused: // another node would repeat the refused login
		delete(p.stalls, port)
	case err.GetKind() == adapterpb.Error_DISCONNECTED, err.GetCheck() == adapterpb.Error_CHECK_FAILED:
		now := time.Now()
		s := p.stalls[port]
		if now.Sub(s.last) >= stallExpiry {
			s.since = now
		}
		s.last = now
		s.err = err.GetText()
		p.stalls[port] = s
	}
}

// Stalled returns the last error of each port on this node that has been disconnected for a minute.
func (p *Local) Stalled(now time.Time) map[string]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	stalled := map[string]string{}
	for port, s := range p.stalls {
		if now.Sub(s.since) >= stallAfter && now.Sub(s.last) < stallExpiry {
			stalled[port.name] = s.err
		}
	}
	return stalled
}
