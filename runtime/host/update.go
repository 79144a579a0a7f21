package host

import (
	"context"
	"errors"
	"slices"
	"strings"
)

// ErrRestartNeeded is returned by Update if the change requires a new process.
var ErrRestartNeeded = errors.New("the handler must be restarted")

// Reconfigurable reports whether the adapter's process is running and supports Update.
func (h *Host) Reconfigurable(adapter string) bool {
	r := h.runner(adapter)
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reconfigurableLocked()
}

func (r *runner) reconfigurableLocked() bool {
	return r.open != nil && r.open.reconfigurable && r.spec.Resolve != nil
}

// Update changes the endpoints of the adapter's process. Endpoints with an unchanged Fingerprint
// keep running. Update returns once the others have stopped; ctx limits the wait for their sends
// in flight. New endpoints are opened in the background; see Pending.
//
// The exchange should already have drained the locations that close for good, and must already have
// those that open. After an error, old endpoints may remain active until the host is stopped.
// Update must not be called concurrently for the same adapter.
func (h *Host) Update(ctx context.Context, adapter string, endpoints []Endpoint) error {
	r := h.runner(adapter)
	if r == nil {
		return ErrRestartNeeded
	}
	r.mu.Lock()
	open, ok := r.open, r.reconfigurableLocked()
	if ok {
		r.endpoints = endpoints // also for the next process, should this one crash
	}
	r.mu.Unlock()
	if !ok {
		return ErrRestartNeeded
	}
	return open.update(ctx, endpoints)
}

// AwaitOpenings waits until the first attempt to open each endpoint has a result, or ctx is done.
func (h *Host) AwaitOpenings(ctx context.Context) {
	for _, r := range h.runners {
		open := r.current()
		if open == nil {
			continue
		}
		for _, e := range open.list() {
			select {
			case <-e.attempted:
			case <-ctx.Done():
			}
		}
	}
}

// PendingEndpoint is an endpoint that its adapter has neither opened nor rejected yet.
type PendingEndpoint struct {
	Name    string
	Receive bool
	// Err is the error from the last attempt, or nil during the first attempt.
	Err error
}

// Pending returns the endpoints that have yet to be opened, sorted by name.
func (h *Host) Pending() (all []PendingEndpoint) {
	for _, r := range h.runners {
		if open := r.current(); open != nil {
			all = append(all, open.pending()...)
		}
	}
	slices.SortFunc(all, func(a, b PendingEndpoint) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func (h *Host) runner(adapter string) *runner {
	for _, r := range h.runners {
		if r.spec.Adapter == adapter {
			return r
		}
	}
	return nil
}
