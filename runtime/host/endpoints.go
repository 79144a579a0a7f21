package host

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/crashes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// openEndpoints connects the endpoints of one process to the exchange and the ports, and opens
// and closes them while the process runs.
type openEndpoints struct {
	r              *runner
	p              Process
	link           *crashes.Link // to p, for the exchange and the ports
	reconfigurable bool
	// ctx is canceled when the process exits.
	ctx    context.Context
	cancel context.CancelFunc

	mu   sync.Mutex
	byID map[endpointID]*openEndpoint
}

// endpointID identifies an endpoint. Names are unique per direction.
type endpointID struct {
	name    string
	receive bool
}

func (e Endpoint) id() endpointID { return endpointID{e.Name, e.Receive} }

// openEndpoint is an endpoint that is opening, open or closing.
type openEndpoint struct {
	Endpoint
	// stopOpening cancels the attempts to open the endpoint and waits for their goroutine.
	stopOpening func()
	closed      chan struct{} // receives the adapter's Closed; capacity 1

	// openEndpoints.mu guards the fields below.
	opening, closing bool
	err              error // why the endpoint is not open yet
}

// attachEndpoints connects the endpoints that a process was started with.
func attachEndpoints(r *runner, p Process, endpoints []Endpoint) *openEndpoints {
	ready := &adapterpb.Ready{Rejected: p.Rejected(), Followers: p.Followers()}
	if s, ok := p.(interface {
		StagingOptions() (batch, ahead []string)
	}); ok {
		ready.BatchStagers, ready.AheadStagers = s.StagingOptions()
	}
	if full, ok := p.(interface{ Ready() *adapterpb.Ready }); ok {
		ready = full.Ready()
	}
	o := &openEndpoints{r: r, p: p, link: r.crashes.Link(p), reconfigurable: ready.GetReconfigurable(), byID: map[endpointID]*openEndpoint{}}
	o.ctx, o.cancel = context.WithCancel(r.h.ctx)
	for _, e := range endpoints {
		o.byID[e.id()] = &openEndpoint{Endpoint: e, stopOpening: func() {}, closed: make(chan struct{}, 1)}
	}
	o.attach(ready, endpoints...)
	return o
}

func (o *openEndpoints) attach(ready *adapterpb.Ready, endpoints ...Endpoint) {
	cfg := &o.r.h.cfg
	for _, e := range endpoints {
		switch {
		case !e.Receive:
			cfg.Ports.Attach(o.link, e.Name, exchange.PortLimits{
				MaxInFlight: e.MaxInFlight, Rate: e.Rate, Ordered: e.Ordered, Follows: slices.Contains(ready.GetFollowers(), e.Name),
				Stages: slices.Contains(ready.GetStagers(), e.Name), Destination: e.Destination,
				SharesMarkers: slices.Contains(ready.GetBatchStagers(), e.Name), StagesAhead: slices.Contains(ready.GetAheadStagers(), e.Name),
				ChecksConnection: slices.Contains(ready.GetConnectionCheckers(), e.Name),
			})
		case cfg.Exchange != nil:
			cfg.Exchange.Attach(o.link, []string{e.Name})
		}
	}
	for _, s := range ready.GetRejected() {
		o.r.log.Error("endpoint rejected", "endpoint", s.GetEndpoint(), "error", s.GetError().GetText())
		o.forwardState(s)
	}
}

// detach disconnects a process that has exited.
func (o *openEndpoints) detach() {
	o.cancel()
	for _, e := range o.list() {
		e.stopOpening()
		o.r.h.warnings.forget(e.Name, e.Receive)
		if e.Receive {
			o.r.h.progress.forget([]string{e.Name})
		}
	}
	o.r.h.cfg.Ports.Detach(o.link)
}

func (o *openEndpoints) list() (all []*openEndpoint) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range o.byID {
		all = append(all, e)
	}
	return all
}

// receive handles a message from the process.
func (o *openEndpoints) receive(m *adapterpb.FromAdapter) {
	switch k := m.GetKind().(type) {
	case *adapterpb.FromAdapter_Opened:
		o.opened(k.Opened)
	case *adapterpb.FromAdapter_Closed:
		o.mu.Lock()
		defer o.mu.Unlock()
		if e := o.byID[endpointID{k.Closed.GetEndpoint(), k.Closed.GetReceive()}]; e != nil && e.closing && len(e.closed) == 0 {
			e.closed <- struct{}{}
		}
	default:
		o.forward(m)
	}
}

func (o *openEndpoints) forward(m *adapterpb.FromAdapter) {
	h := o.r.h
	o.link.Observe(m)
	h.progress.note(m, time.Now())
	h.warnings.note(m.GetEndpointState())
	h.cfg.Ports.Handle(o.link, m)
	if h.cfg.Exchange != nil {
		h.cfg.Exchange.Handle(o.link, m)
	}
}

func (o *openEndpoints) forwardState(s *adapterpb.EndpointState) {
	o.forward(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_EndpointState{EndpointState: s}})
}

// update implements Host.Update. Each endpoint is reopened as soon as it has closed, without
// waiting for the others.
func (o *openEndpoints) update(ctx context.Context, endpoints []Endpoint) error {
	wanted := map[endpointID]Endpoint{}
	for _, e := range endpoints {
		wanted[e.id()] = e
	}
	current := o.list()
	errs := make([]error, len(current))
	var changing sync.WaitGroup
	for i, old := range current {
		next, stays := wanted[old.id()]
		delete(wanted, old.id())
		if stays && next.Fingerprint == old.Fingerprint {
			continue
		}
		changing.Go(func() {
			if errs[i] = o.close(ctx, old); errs[i] == nil && stays {
				o.open(next)
			}
		})
	}
	for _, e := range wanted {
		o.open(e)
	}
	changing.Wait()
	return errors.Join(errs...)
}

// open opens an endpoint in the background.
func (o *openEndpoints) open(spec Endpoint) {
	ctx, cancel := context.WithCancel(o.ctx)
	done := make(chan struct{})
	e := &openEndpoint{Endpoint: spec, opening: true, closed: make(chan struct{}, 1), stopOpening: func() { cancel(); <-done }}
	o.mu.Lock()
	o.byID[e.id()] = e
	o.mu.Unlock()
	go func() { // ends with stopOpening
		defer close(done)
		for failures := 0; ctx.Err() == nil; failures++ {
			if !o.r.h.awaitPrecondition(ctx, func(error) {}) {
				return
			}
			err := o.requestOpen(ctx, spec)
			if err == nil {
				break
			}
			o.notOpened(ctx, e, err)
			pause.For(ctx, backoff(failures))
		}
		if timeout := o.r.h.startTimeout(); pause.For(ctx, timeout) {
			o.notOpened(ctx, e, fmt.Errorf("the adapter did not open the endpoint within %v", timeout))
		}
	}()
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

// notOpened reports an endpoint that is still opening as rejected. It does not count against the
// restart policy: one bad endpoint must not move its neighbors to another node.
func (o *openEndpoints) notOpened(ctx context.Context, e *openEndpoint, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !e.opening || e.closing || ctx.Err() != nil {
		return
	}
	e.err = err
	o.attach(&adapterpb.Ready{Rejected: []*adapterpb.EndpointState{{
		Endpoint: e.Name, Receive: e.Receive, State: adapterpb.EndpointState_REJECTED, Error: &adapterpb.Error{Text: err.Error()},
	}}}, e.Endpoint)
}

// opened attaches an endpoint before its next message is handled.
func (o *openEndpoints) opened(m *adapterpb.Opened) {
	o.mu.Lock()
	defer o.mu.Unlock()
	e := o.byID[endpointID{m.GetEndpoint(), m.GetReceive()}]
	if e == nil || !e.opening || e.closing || o.r.stopping() {
		return
	}
	if e.err != nil {
		o.forwardState(&adapterpb.EndpointState{Endpoint: e.Name, Receive: e.Receive, State: adapterpb.EndpointState_IDLE})
	}
	e.opening, e.err = false, nil
	o.attach(m.GetReady(), e.Endpoint)
	o.r.log.Info("endpoint opened", "endpoint", e.Name)
}

// close returns nil once the endpoint has stopped all activity.
func (o *openEndpoints) close(ctx context.Context, e *openEndpoint) error {
	o.mu.Lock()
	e.closing = true
	o.mu.Unlock()
	e.stopOpening()
	if !e.Receive {
		o.r.h.cfg.Ports.Retire(ctx, o.link, e.Name)
	}
	if err := o.requestClose(e); err != nil {
		return fmt.Errorf("%w: endpoint %s did not close: %w", ErrRestartNeeded, e.Name, err)
	}
	o.r.h.warnings.forget(e.Name, e.Receive)
	if e.Receive {
		o.r.h.progress.forget([]string{e.Name})
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.byID, e.id())
	return nil
}

func (o *openEndpoints) requestClose(e *openEndpoint) error {
	ctx, cancel := context.WithTimeout(o.ctx, stopTimeout)
	defer cancel()
	err := o.p.Send(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Close{Close: &adapterpb.Close{Endpoint: e.Name, Receive: e.Receive}}})
	if err != nil {
		return err
	}
	select {
	case <-e.closed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (o *openEndpoints) pending() (all []PendingEndpoint) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range o.byID {
		if e.opening {
			all = append(all, PendingEndpoint{Name: e.Name, Receive: e.Receive, Err: e.err})
		}
	}
	return all
}
