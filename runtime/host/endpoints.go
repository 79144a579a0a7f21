package host

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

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
	reopens        bool // a rejected endpoint can be opened again
	// ctx is canceled when the process exits.
	ctx    context.Context
	cancel context.CancelFunc
	// handovers has the IDs of the listeners that have not opened since Host.HandOver.
	handovers sync.Map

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
	stopOpening   func()
	answered      chan *adapterpb.Error // receives the adapter's answer to Open; capacity 1
	closed        chan struct{}         // receives the adapter's Closed; capacity 1
	finished      chan struct{}         // closed by markFinished, at the adapter's RequestsFinished
	markFinished  func()
	attempted     chan struct{} // closed by markAttempted, once the first attempt to open has a result
	markAttempted func()

	// openEndpoints.mu guards the fields below.
	opening, closing bool
	closeSent        bool             // a Close has no answer yet
	err              error            // why the adapter has not answered Open yet
	rejection        *adapterpb.Error // why the adapter did not open the endpoint, or nil
	// finishes means that the location supports FinishRequests, and finishing that it was sent.
	finishes, finishing bool
}

func newOpenEndpoint(spec Endpoint) *openEndpoint {
	finished := make(chan struct{})
	attempted := make(chan struct{})
	return &openEndpoint{
		Endpoint: spec, stopOpening: func() {}, answered: make(chan *adapterpb.Error, 1), closed: make(chan struct{}, 1),
		finished: finished, markFinished: sync.OnceFunc(func() { close(finished) }),
		attempted: attempted, markAttempted: sync.OnceFunc(func() { close(attempted) }),
	}
}

// attachEndpoints connects the endpoints that a process was started with.
func attachEndpoints(r *runner, p Process, endpoints []Endpoint) *openEndpoints {
	ready := p.Ready()
	o := &openEndpoints{r: r, p: p, link: r.crashes.Link(p), reconfigurable: ready.GetReconfigurable(), byID: map[endpointID]*openEndpoint{}}
	o.ctx, o.cancel = context.WithCancel(r.h.ctx)
	o.reopens = r.spec.Resolve != nil && (o.reconfigurable || ready.GetReopens())
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, spec := range endpoints {
		e := newOpenEndpoint(spec)
		o.byID[e.id()] = e
		o.applyAnswerLocked(e, ready)
		if o.retries(e.rejection) {
			o.startOpeningLocked(e)
		}
	}
	return o
}

func (o *openEndpoints) attach(ready *adapterpb.Ready, e Endpoint) {
	cfg := &o.r.h.cfg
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
		if e := o.byID[endpointID{k.Closed.GetEndpoint(), k.Closed.GetReceive()}]; e != nil && e.closeSent && len(e.closed) == 0 {
			e.closed <- struct{}{}
		}
	case *adapterpb.FromAdapter_RequestsFinished:
		o.requestsFinished(k.RequestsFinished.GetLocation())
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

func (o *openEndpoints) forwardState(e *openEndpoint, state adapterpb.EndpointState_State, err *adapterpb.Error) {
	s := &adapterpb.EndpointState{Endpoint: e.Name, Receive: e.Receive, State: state, Error: err}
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

// close returns nil once the endpoint has stopped all activity.
func (o *openEndpoints) close(ctx context.Context, e *openEndpoint) error {
	o.mu.Lock()
	e.closing = true
	o.mu.Unlock()
	e.stopOpening()
	if !e.Receive {
		o.r.h.cfg.Ports.Retire(ctx, o.link, e.Name)
	}
	if err := o.requestClose(o.ctx, e); err != nil {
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

// requestClose sends Close and waits for the answer. It does not repeat an unanswered Close, because
// the repeat could reach the adapter after the next Open.
func (o *openEndpoints) requestClose(ctx context.Context, e *openEndpoint) error {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	if !o.swapCloseSent(e, true) {
		err := o.p.Send(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Close{Close: &adapterpb.Close{Endpoint: e.Name, Receive: e.Receive}}})
		if err != nil {
			o.swapCloseSent(e, false)
			return err
		}
	}
	select {
	case <-e.closed:
		o.swapCloseSent(e, false)
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (o *openEndpoints) swapCloseSent(e *openEndpoint, sent bool) (was bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	was = e.closeSent
	e.closeSent = sent
	return was
}

func (o *openEndpoints) pending() (all []PendingEndpoint) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range o.byID {
		if e.opening && e.rejection == nil {
			all = append(all, PendingEndpoint{Name: e.Name, Receive: e.Receive, Err: e.err})
		}
	}
	return all
}
