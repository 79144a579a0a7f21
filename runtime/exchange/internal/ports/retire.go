package ports

import (
	"context"
	"maps"
	"slices"
	"time"
)

// stagedFinishTimeout is how long a retiring port waits for a staged message to be published and
// released. That takes two commits, unless the message's owner has failed.
const stagedFinishTimeout = 5 * time.Second

// stagedHere is a message that a port on this node has staged or is staging, or a batch marker.
type stagedHere struct {
	port  *localPort
	until time.Time // zero while it is being staged
}

// Retire removes the named ports of a handler, or all of its ports if none is named. It blocks
// until their calls have completed or ctx is done. Sends that have not reached the handler fail
// without effect. Staged messages are finished first, because the next handler may have a
// different destination. Stopping the handler afterward therefore leaves no message in doubt.
func (p *Local) Retire(ctx context.Context, link Link, names ...string) {
	p.mu.Lock()
	retiring := slices.DeleteFunc(slices.AppendSeq(slices.Clone(p.superseded), maps.Values(p.byName)), func(port *localPort) bool { return !port.is(link, names) })
	p.mu.Unlock()
	for _, port := range retiring {
		port.refuseSends()
	}
	p.awaitStaged(ctx, retiring)
	for _, port := range p.remove(link, names) {
		for range cap(port.slots) {
			select {
			case port.slots <- struct{}{}:
			case <-ctx.Done():
				return
			}
		}
	}
}

func (p *Local) awaitStaged(ctx context.Context, ports []*localPort) {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for p.hasStaged(ports) {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (p *Local) hasStaged(ports []*localPort) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.forgetAbandonedLocked()
	for _, s := range p.staged {
		if slices.Contains(ports, s.port) && !isClosed(s.port.removed) {
			return true
		}
	}
	return false
}

func (p *Local) forgetAbandonedLocked() {
	now := time.Now()
	p.forgotAt = now
	maps.DeleteFunc(p.staged, func(_ messageAtPort, s stagedHere) bool { return !s.until.IsZero() && now.After(s.until) })
}

// beginStaging must be called before the request is admitted, so that Retire either waits for
// the message or rejects it.
func (p *Local) beginStaging(port *localPort, r *Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.forgotAt) > stagedFinishTimeout {
		p.forgetAbandonedLocked()
	}
	p.staged[messageAtPort{r.Port, r.Message.GetId()}] = stagedHere{port: port}
}

// noteStagingStep records that a request for a staged message has completed.
func (p *Local) noteStagingStep(r *Request, err error) {
	key := messageAtPort{r.Port, r.Message.GetId()}
	p.mu.Lock()
	defer p.mu.Unlock()
	needsNextStep := err == nil && slices.Contains([]Op{OpStage, OpPublish, OpMark}, r.Op)
	if s, ok := p.staged[key]; ok && needsNextStep {
		s.until = time.Now().Add(stagedFinishTimeout)
		p.staged[key] = s
		if r.Message.GetStaging().GetMarker() != "" {
			p.staged[messageAtPort{r.Port, r.Message.GetStaging().GetMarker()}] = s
		}
	} else {
		delete(p.staged, key)
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
