package host

import (
	"context"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// IsAccepting reports whether a location is open, and has not been told to finish its requests.
func (h *Host) IsAccepting(location string) bool {
	o, e := h.location(location)
	if e == nil {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	open := !e.opening && e.rejection == nil
	return open && !e.finishing && !e.closing
}

// FinishRequests makes a listener refuse new requests until it is closed. wait blocks until the
// requests that have begun are answered, the process exits, or ctx is done. wait is nil if the
// location is not an open listener, or its adapter lacks this feature. The call may be repeated.
func (h *Host) FinishRequests(ctx context.Context, location string) (wait func()) {
	return h.finishRequests(ctx, &adapterpb.FinishRequests{Location: location})
}

// openingPatience is how long a handover waits for the previous one to end.
const openingPatience = 5 * time.Second

// HandOver is like FinishRequests, for a listener that is about to reopen at the same address. If its
// adapter supports that, it refuses nobody, and wait covers only the requests that it has offered.
// keepsOffers means that the location stays in the exchange, so that wait need not cover those either.
func (h *Host) HandOver(ctx context.Context, location string, keepsOffers bool) (wait func()) {
	if _, e := h.location(location); e != nil {
		select {
		case <-e.attempted:
		case <-ctx.Done():
		case <-time.After(openingPatience):
		}
	}
	m := &adapterpb.FinishRequests{Location: location, Reopens: true, KeepsOffers: keepsOffers}
	if deadline, ok := ctx.Deadline(); ok {
		m.TimeoutMs = max(time.Until(deadline).Milliseconds(), 1)
	}
	return h.finishRequests(ctx, m)
}

// abandonHandover stops a listener from waiting for a successor that has failed to open.
func (o *openEndpoints) abandonHandover(ctx context.Context, e *openEndpoint) {
	if _, announced := o.handovers.Load(e.id()); announced && ctx.Err() == nil {
		finish := &adapterpb.ToAdapter_FinishRequests{FinishRequests: &adapterpb.FinishRequests{Location: e.Name}}
		_ = o.p.Send(ctx, &adapterpb.ToAdapter{Kind: finish}) // the adapter also has a timeout
	}
}

func (h *Host) finishRequests(ctx context.Context, m *adapterpb.FinishRequests) (wait func()) {
	location := m.GetLocation()
	o, e := h.location(location)
	if e == nil {
		return nil
	}
	o.mu.Lock()
	supported := e.finishes
	e.finishing = supported
	o.mu.Unlock()
	finish := &adapterpb.ToAdapter_FinishRequests{FinishRequests: m}
	if !supported || o.p.Send(ctx, &adapterpb.ToAdapter{Kind: finish}) != nil {
		return nil
	}
	if m.GetReopens() {
		o.handovers.Store(e.id(), true)
	}
	return func() {
		select {
		case <-e.finished:
		case <-o.ctx.Done():
		case <-ctx.Done():
			o.r.log.Warn("stopping a listener with unfinished requests; raise drain_timeout to allow more time", "endpoint", location)
		}
	}
}

func (o *openEndpoints) requestsFinished(location string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if e := o.byID[endpointID{location, true}]; e != nil && e.finishing {
		e.markFinished()
	}
}

// location returns nil unless a running process has the location.
func (h *Host) location(name string) (*openEndpoints, *openEndpoint) {
	for _, r := range h.runners {
		o := r.current()
		if o == nil {
			continue
		}
		o.mu.Lock()
		e := o.byID[endpointID{name, true}]
		o.mu.Unlock()
		if e != nil {
			return o, e
		}
	}
	return nil, nil
}
