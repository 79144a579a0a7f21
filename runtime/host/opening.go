package host

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// maxUnreachedBackoff replaces maxBackoff if the adapter says that frequent attempts are safe, as it
// does for a TCP port that is in use.
const maxUnreachedBackoff = time.Second

// open opens an endpoint in the background.
func (o *openEndpoints) open(spec Endpoint) {
	o.mu.Lock()
	defer o.mu.Unlock()
	e := newOpenEndpoint(spec)
	o.byID[e.id()] = e
	o.startOpeningLocked(e)
}

func (o *openEndpoints) startOpeningLocked(e *openEndpoint) {
	ctx, cancel := context.WithCancel(o.ctx)
	done := make(chan struct{})
	e.opening = true
	e.stopOpening = func() { cancel(); <-done }
	rejection := e.rejection
	go func() { // ends with stopOpening
		defer close(done)
		if rejection == nil {
			rejection = o.tryOpen(ctx, e)
		}
		o.reopen(ctx, e, rejection)
	}()
}

// reopen retries a rejected endpoint. Its failures do not count against the restart policy: one bad
// endpoint must not restart its neighbors.
func (o *openEndpoints) reopen(ctx context.Context, e *openEndpoint, rejection *adapterpb.Error) {
	for failures := 0; o.retries(rejection); failures++ {
		delay := backoff(failures)
		if rejection.GetUnreached() {
			delay = min(delay, maxUnreachedBackoff)
		}
		if !pause.For(ctx, delay) || o.r.stopping() {
			return
		}
		if o.requestClose(ctx, e) == nil { // a rejected endpoint keeps its name until it is closed
			rejection = o.tryOpen(ctx, e)
		}
	}
}

func (o *openEndpoints) retries(rejection *adapterpb.Error) bool {
	return o.reopens && rejection != nil && rejection.GetKind() != adapterpb.Error_PERMANENT
}

// tryOpen sends Open, and returns the adapter's rejection. It returns nil if the endpoint has opened
// or ctx is done.
func (o *openEndpoints) tryOpen(ctx context.Context, e *openEndpoint) *adapterpb.Error {
	for failures := 0; ctx.Err() == nil; failures++ {
		if !o.r.h.awaitPrecondition(ctx, func(error) {}) {
			break
		}
		err := o.requestOpen(ctx, e.Endpoint)
		if err == nil {
			return o.awaitAnswer(ctx, e)
		}
		o.notOpened(ctx, e, err)
		o.abandonHandover(ctx, e)
		pause.For(ctx, backoff(failures))
	}
	return nil
}

func (o *openEndpoints) requestOpen(ctx context.Context, e Endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, o.r.h.startTimeout())
	defer cancel()
	e.ExplicitReads = o.r.explicitReads.Load()
	resolved, err := o.r.spec.Resolve(ctx, e)
	if err != nil {
		return err
	}
	return o.p.Send(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Open{Open: &adapterpb.Open{Endpoint: resolved}}})
}

func (o *openEndpoints) awaitAnswer(ctx context.Context, e *openEndpoint) *adapterpb.Error {
	timeout := o.r.h.startTimeout()
	late := time.After(timeout)
	for {
		select {
		case rejection := <-e.answered:
			if rejection != nil {
				o.abandonHandover(ctx, e)
			}
			return rejection
		case <-late:
			o.notOpened(ctx, e, fmt.Errorf("the adapter did not open the endpoint within %v", timeout))
		case <-ctx.Done():
			return nil
		}
	}
}

// notOpened reports an endpoint that is still opening as rejected.
func (o *openEndpoints) notOpened(ctx context.Context, e *openEndpoint, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !e.opening || e.closing || ctx.Err() != nil {
		return
	}
	e.err = err
	e.markAttempted()
	o.attach(nil, e.Endpoint)
	o.r.log.Error("endpoint rejected", "endpoint", e.Name, "error", err)
	o.forwardState(e, adapterpb.EndpointState_REJECTED, &adapterpb.Error{Text: err.Error()})
}

// opened attaches an endpoint before its next message is handled.
func (o *openEndpoints) opened(m *adapterpb.Opened) {
	o.mu.Lock()
	defer o.mu.Unlock()
	e := o.byID[endpointID{m.GetEndpoint(), m.GetReceive()}]
	if e == nil || !e.opening || e.closing || o.r.stopping() {
		return
	}
	o.applyAnswerLocked(e, m.GetReady())
	if e.rejection == nil {
		o.handovers.Delete(e.id())
		o.r.log.Info("endpoint opened", "endpoint", e.Name)
	}
	if len(e.answered) == 0 { // a faulty adapter may answer twice
		e.answered <- e.rejection
	}
}

// applyAnswerLocked attaches an endpoint, and reports its state. A rejected endpoint is attached too,
// so that the status shows its error.
func (o *openEndpoints) applyAnswerLocked(e *openEndpoint, ready *adapterpb.Ready) {
	previous := e.rejection
	hadFailed := e.err != nil || previous != nil
	e.err = nil
	e.markAttempted()
	e.rejection = rejectionOf(e.id(), ready)
	e.opening = o.retries(e.rejection)
	e.finishes = e.Receive && slices.Contains(ready.GetRequestFinishers(), e.Name)
	if e.rejection == nil {
		if hadFailed {
			o.forwardState(e, adapterpb.EndpointState_IDLE, nil)
		}
		o.attach(ready, e.Endpoint)
		return
	}
	if !hadFailed {
		o.attach(ready, e.Endpoint)
	}
	if e.rejection.GetText() != previous.GetText() {
		o.r.log.Error("endpoint rejected", "endpoint", e.Name, "error", e.rejection.GetText(), "retrying", e.opening)
	}
	state := adapterpb.EndpointState_REJECTED
	if e.opening {
		state = adapterpb.EndpointState_BACKING_OFF
	}
	o.forwardState(e, state, e.rejection)
}

func rejectionOf(id endpointID, ready *adapterpb.Ready) *adapterpb.Error {
	for _, s := range ready.GetRejected() {
		if s.GetEndpoint() == id.name && s.GetReceive() == id.receive {
			return cmp.Or(s.GetError(), &adapterpb.Error{Text: "the adapter gave no reason"})
		}
	}
	return nil
}
