package ports

import (
	"context"
	"time"
)

// ErrWithdrawn is the error of a request that was withdrawn before it reached the handler.
var ErrWithdrawn = Unreachable("the send was canceled before it started")

// admit acquires one of the port's slots. A request that finishes earlier work, such as publishing a
// staged message, goes before the uploads that wait.
func (p *localPort) admit(ctx context.Context, r *Request) error {
	slots := p.slotsFor(r)
	switch {
	case !r.Op.Writes():
		p.finishing.Add(1)
		defer p.finishing.Add(-1)
		return p.acquire(ctx, slots, r)
	case slots != p.slots:
		return p.acquire(ctx, slots, r)
	case p.rate == nil && len(p.turn) == 0:
		select {
		case slots <- struct{}{}:
			return p.confirm(ctx, slots, r)
		default:
		}
	}
	return p.admitInTurn(ctx, r)
}

// admitInTurn lets one upload at a time wait for a slot and for the rate limiter.
func (p *localPort) admitInTurn(ctx context.Context, r *Request) error {
	if err := p.acquire(ctx, p.turn, r); err != nil {
		return err
	}
	defer func() { <-p.turn }()
	if r.isPaused() {
		return ErrWithdrawn
	}
	err := p.acquire(ctx, p.slots, r)
	if err == nil && p.finishing.Load() > 0 { // go behind them once, so that neither side starves
		<-p.slots
		err = p.acquire(ctx, p.slots, r)
	}
	if err != nil || p.rate == nil {
		return err
	}
	turn := p.rate.Reserve()
	if turn.Delay() == 0 {
		return nil
	}
	timer := time.NewTimer(turn.Delay())
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-p.retiring:
	case <-r.Withdraw:
	case <-ctx.Done():
	}
	turn.Cancel()
	<-p.slots
	return p.refusal(ctx)
}

// acquire acquires one of the port's semaphores. If it can do so without waiting, it ignores a
// withdrawal.
func (p *localPort) acquire(ctx context.Context, semaphore chan struct{}, r *Request) error {
	select {
	case semaphore <- struct{}{}:
	default:
		select {
		case semaphore <- struct{}{}:
		case <-p.closedFor(r):
			return p.refusal(ctx)
		case <-r.Withdraw:
			return ErrWithdrawn
		case <-ctx.Done():
			return p.refusal(ctx)
		}
	}
	return p.confirm(ctx, semaphore, r)
}

// confirm releases an acquired semaphore if the port no longer takes the request.
func (p *localPort) confirm(ctx context.Context, semaphore chan struct{}, r *Request) error {
	if isClosed(p.closedFor(r)) {
		<-semaphore
		return p.refusal(ctx)
	}
	return nil
}

func (p *localPort) closedFor(r *Request) <-chan struct{} {
	if r.Op.Writes() || r.Op == OpMark {
		return p.retiring
	}
	return p.removed
}

// refusal returns the reason why a request stopped waiting for the port.
func (p *localPort) refusal(ctx context.Context) error {
	select {
	case <-p.retiring:
		return Unreachable("send port %s is restarting", p.name)
	case <-ctx.Done():
		return Unreachable("send port %s: gave up waiting for the max_in_flight or rate limit: %v", p.name, ctx.Err())
	default:
		return ErrWithdrawn
	}
}
