package ports

import (
	"context"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// IdleCheckInterval is how often to look for ports that need a connection check.
	IdleCheckInterval = 5 * time.Second
	idleCheckTimeout  = time.Minute
)

// InheritOutage records that the port was failing for an earlier owner.
func (b *Breaker) InheritOutage() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.clock == 0 && !b.outage.isDown() {
		b.outage = outage{inherited: true, checkFailed: true}
	}
}

// DropInheritedOutage undoes InheritOutage.
func (b *Breaker) DropInheritedOutage() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.outage.inherited = false
}

// NeedsCheck reports whether the port may be down, and a connection check is due unless messages are waiting.
func (p *Port) NeedsCheck(now time.Time) bool {
	b := p.Breaker
	b.mu.Lock()
	busy := b.trial || b.checking
	due := b.outage.mayBeDown() && !now.Before(b.outage.checkAt)
	b.mu.Unlock()
	return due && !busy && !p.IsPaused(now)
}

// CheckIdle ends the outage of a port that has no message to try, if its destination works again.
func (p *Port) CheckIdle(ctx context.Context, caller Caller, t ownership.Tenure, name string) {
	began := p.Breaker.beginCheck()
	err := checkConnection(ctx, caller, t, name)
	if p.Breaker.endCheck(began, err, time.Now()) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.lastError = reasons.Reason{}
	}
}

// checkConnection returns errors.ErrUnsupported if the destination cannot be tested.
func checkConnection(ctx context.Context, caller Caller, t ownership.Tenure, port string) error {
	ctx, cancel := context.WithTimeout(ctx, idleCheckTimeout)
	defer cancel()
	switch can := caller.Capabilities(ctx, port); {
	case !can.Running:
		return Unreachable("send port %s is not running", port)
	case !can.ChecksConnection:
		return errors.ErrUnsupported
	}
	result := caller.CallBatch(ctx, t, []Request{{Op: OpCheckConnection, Port: port, Message: &Message{}}})[0]
	if result.Err == nil && result.Reply.Arrival != adapterpb.Arrival_ARRIVAL_ARRIVED {
		return errors.ErrUnsupported
	}
	return result.Err
}

func (b *Breaker) beginCheck() (clock uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.checking = true
	return b.clock
}

// endCheck reports whether the check has ended the outage. A check that has never failed cannot: it may
// not detect the fault, such as a full disk. Then only a message or an operator can.
func (b *Breaker) endCheck(began uint64, err error, now time.Time) (up bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.checking = false
	o := &b.outage
	if b.clock != began || !o.mayBeDown() { // a message has tried the port meanwhile
		return false
	}
	o.checkAt = now.Add(maxOutageDelay)
	switch {
	case err == nil:
		up = o.checkFailed || o.declaredFixed
	case errors.Is(err, errors.ErrUnsupported):
		up = o.declaredFixed
	default:
		o.checkFailed = true
		o.declaredFixed = false
	}
	if up {
		b.upLocked()
	}
	return up
}
