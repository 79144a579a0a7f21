package sdk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// endpointID identifies an endpoint: names are unique per side.
type endpointID struct {
	name    string
	receive bool
}

// opening is an endpoint that is being opened.
type opening struct {
	config *adapterpb.Endpoint
	// scope and endpoint are nil if the name is already in use.
	scope    *scope
	endpoint *endpoint
	watches  *watchList
	side     options // set if the endpoint has opened

	// Exactly one of these holds the result.
	location location
	port     *port
	err      error
}

func (o *opening) id() endpointID { return endpointID{o.config.GetName(), o.config.GetReceive()} }

// configure opens the endpoints in the background and then sends the runtime a Ready message.
func (s *session) configure(c *adapterpb.Configure) error {
	if s.config != nil {
		return errors.New("protocol violation: Configure received twice")
	}
	s.config = c
	s.setListeners(c.GetListeners())
	var all []*opening
	for _, ec := range c.GetEndpoints() {
		all = append(all, s.reserve(ec))
	}
	s.spawn(func() {
		var wg sync.WaitGroup
		for _, o := range all {
			wg.Go(func() { s.open(o) })
		}
		wg.Wait()
		s.out.putUrgent(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Ready{Ready: readyOf(all...)}})
		for _, o := range all {
			o.run()
		}
	})
	return nil
}

// openOne opens another endpoint in the background and then sends Opened.
func (s *session) openOne(ec *adapterpb.Endpoint) error {
	if s.config == nil {
		return errors.New("protocol violation: Open received before Configure")
	}
	o := s.reserve(ec)
	cmp.Or(o.scope, s.scope).spawn(func() {
		s.open(o)
		_ = s.out.put(s.ctx, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Opened{Opened: &adapterpb.Opened{
			Endpoint: ec.GetName(), Receive: ec.GetReceive(), Ready: readyOf(o),
		}}})
		if o.err == nil {
			o.endpoint.repeatReport()
		}
		o.run()
	})
	return nil
}

// reserve claims the endpoint's name. It runs before the runtime's next message is handled, so
// that a subsequent Close message finds the endpoint.
func (s *session) reserve(ec *adapterpb.Endpoint) *opening {
	o := &opening{config: ec}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.scopes[o.id()] == nil {
		o.scope = s.child(ec.GetName(), ec.GetReceive())
		s.scopes[o.id()] = o.scope
	}
	return o
}

// run starts the background work of an endpoint that has been opened.
func (o *opening) run() {
	if o.err == nil {
		o.endpoint.watch(o.watches)
	}
	if o.location != nil {
		o.scope.spawn(o.location.run)
	}
}

// readyOf tells the runtime which endpoints were rejected, and what each send port supports.
func readyOf(all ...*opening) *adapterpb.Ready {
	r := &adapterpb.Ready{Reconfigurable: true, Confirms: true}
	for _, o := range all {
		name := o.config.GetName()
		if o.err != nil {
			r.Rejected = append(r.Rejected, &adapterpb.EndpointState{
				Endpoint: name, Receive: o.config.GetReceive(), State: adapterpb.EndpointState_REJECTED, Error: wireError(o.err),
			})
		}
		r.Interfaces = slices.Concat(r.Interfaces, o.interfaces(), o.side.interfaces)
		if o.location != nil && o.side.listens {
			r.RequestFinishers = append(r.RequestFinishers, name)
		}
		if o.port != nil && o.port.streams {
			r.Followers = append(r.Followers, name)
		}
		if o.port != nil && o.port.stager != nil {
			r.Stagers = append(r.Stagers, name)
		}
		if o.port != nil && o.port.sharesMarkers {
			r.BatchStagers = append(r.BatchStagers, name)
		}
		if o.port != nil && o.port.stagesAhead {
			r.AheadStagers = append(r.AheadStagers, name)
		}
		if o.port != nil && o.port.checksConnection() {
			r.ConnectionCheckers = append(r.ConnectionCheckers, name)
		}
	}
	slices.Sort(r.Interfaces)
	r.Interfaces = slices.Compact(r.Interfaces)
	return r
}

// open opens an endpoint and registers it.
func (s *session) open(o *opening) {
	o.location, o.port, o.err = s.callOpen(o)
	if o.err != nil {
		s.rejections.Store(o.id(), errorText(o.err))
	} else {
		s.rejections.Delete(o.id())
	}
	if o.err == nil && !s.register(o) {
		s.closeEndpoint(o.config.GetName(), o.location, o.port)
		o.location = nil
		o.port = nil
		o.err = errClosed
	}
}

func (s *session) callOpen(o *opening) (l location, p *port, err error) {
	if o.scope == nil {
		return nil, nil, Permanent(errors.New("duplicate endpoint name"))
	}
	c := s.config
	ec := o.config
	e := newEndpoint(o.scope, s.log, ec)
	e.debug = c.GetDebug()
	o.endpoint = e
	env := Env{Endpoint: ec.GetName(), Host: c.GetHost(), Node: c.GetNode(), Log: e.log, metrics: &o.scope.metrics, emit: e.emit,
		HoldsClaims: ec.GetHoldsClaims(), MultiNode: ec.GetMultiNode(),
		Cluster: c.GetCluster(), Epoch: c.GetEpoch(), FormerNames: ec.GetFormerNames(), GrantedDirectories: ec.GetGrantedDirectories(),
		Ordered: ec.GetReceive() && ec.GetOrdered(), MaxInFlight: int(max(1, ec.GetMaxInFlight())), note: e.note, warn: e.warn, reportError: e.reportError, reportFull: e.reportFull}
	ctx, cancel := context.WithTimeout(o.scope.ctx, e.timeout(openEndpointTimeout))
	defer cancel()
	ctx, o.watches = withWatchList(ctx)
	if ec.GetReceive() {
		l, err = s.openLocation(ctx, e, ec, env)
	} else {
		p, err = s.openPort(ctx, e, ec, env)
	}
	if err != nil {
		return nil, nil, err
	}
	if ec.GetReceive() {
		o.side = s.adapter.Receive.receiver().options
	} else {
		o.side = s.adapter.Send.sender().options
	}
	return l, p, nil
}

// register makes an endpoint available to requests, unless it was closed while it was opening.
func (s *session) register(o *opening) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.scopes[o.id()] != o.scope:
		return false
	case o.location != nil:
		s.locations[o.config.GetName()] = o.location
	default:
		s.ports[o.config.GetName()] = o.port
	}
	return true
}

// closeGracePeriod is how long an endpoint's operations may continue after Close.
const closeGracePeriod = 3 * time.Second

// errClosed is the error for operations interrupted by Close.
var errClosed = Disconnected(errors.New("the endpoint is closing"))

// closeOne drains and closes an endpoint in the background, and then sends Closed. If a method of
// the adapter does not return, Closed is never sent and the runtime restarts the process.
func (s *session) closeOne(m *adapterpb.Close) {
	if m.GetReceive() {
		s.detach(m.GetEndpoint())
	}
	sc, l, p := s.unregister(endpointID{m.GetEndpoint(), m.GetReceive()})
	s.spawn(func() {
		if sc != nil {
			finishing, cancel := context.WithTimeout(s.ctx, closeGracePeriod)
			defer cancel()
			_ = sc.awaitIdle(finishing)
			sc.stop()
			if sc.awaitIdle(s.ctx) != nil {
				return
			}
			s.closeEndpoint(m.GetEndpoint(), l, p)
		}
		_ = s.out.put(s.ctx, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Closed{Closed: &adapterpb.Closed{
			Endpoint: m.GetEndpoint(), Receive: m.GetReceive(),
		}}})
	})
}

// unregister stops an endpoint from getting requests and from starting new work.
func (s *session) unregister(id endpointID) (sc *scope, l location, p *port) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if sc = s.scopes[id]; sc != nil {
		sc.stopAccepting(errClosed)
		delete(s.scopes, id)
	}
	if id.receive {
		l = s.locations[id.name]
		delete(s.locations, id.name)
	} else {
		p = s.ports[id.name]
		delete(s.ports, id.name)
	}
	return sc, l, p
}

// closeEndpoint closes the location or the port. Both may be nil.
func (s *session) closeEndpoint(name string, l location, p *port) {
	var err error
	switch {
	case l != nil:
		err = l.close()
	case p != nil:
		err = p.close()
	}
	if err != nil {
		s.log.Warn("endpoint closed with an error", "endpoint", name, "error", errorText(err))
	}
}

func (s *session) openLocation(ctx context.Context, e *endpoint, ec *adapterpb.Endpoint, env Env) (l location, err error) {
	if s.adapter.Receive == nil {
		return nil, Permanent(fmt.Errorf("adapter %s cannot receive", s.adapter.Name))
	}
	k := s.adapter.Receive.receiver()
	env.listeners = &s.listeners
	env.checkpoints = e
	env.PollEvery = time.Duration(max(0, ec.GetPollEveryMs())) * time.Millisecond
	env.Cron = env.PollEvery == 0 && ec.GetPaused()
	if k.isPushed(ec.GetProperties()) {
		return s.openPushed(ctx, e, ec, env)
	}
	err = e.recoverPanic("open", func() error {
		changedCh := make(chan struct{}, 1)
		env.changed = func() { notify(changedCh) }
		src, err := k.openPolled(ctx, ec.GetProperties(), env)
		polled := newPolled(e, src, ec)
		polled.changedCh = changedCh
		polled.mayTruncate = s.config.GetTruncatedListings()
		polled.sendsUnstableKeys = s.config.GetUnstableKeys()
		polled.inOrder = env.Ordered
		l = polled
		return checkOpened(err, src == nil)
	})
	return l, err
}

func (s *session) openPort(ctx context.Context, e *endpoint, ec *adapterpb.Endpoint, env Env) (p *port, err error) {
	if s.adapter.Send == nil {
		return nil, Permanent(fmt.Errorf("adapter %s cannot send", s.adapter.Name))
	}
	k := s.adapter.Send.sender()
	if !k.hasTimeout && !e.debug {
		e.stalls = newStallWatch(e)
	}
	err = e.recoverPanic("open", func() error {
		sink, err := k.open(ctx, ec.GetProperties(), env)
		if err := checkOpened(err, sink == nil); err != nil {
			return err
		}
		if _, probes := sink.(Prober); probes && !k.probes {
			_ = sink.Close()
			return Permanent(errors.New("the sink implements sdk.Prober, but the adapter does not declare it; pass sdk.Probes() to sdk.Sends"))
		}
		f, ok := sink.(StreamingSink)
		p = &port{endpoint: e, sink: sink, streams: ok && f.Follows()}
		p.async, _ = sink.(AsyncSink)
		if stager, ok := sink.(StagingSink); ok && stager.Stages() {
			batches, shares := sink.(BatchStager)
			ahead, overlaps := sink.(AheadStager)
			p.stager = stager
			p.sharesMarkers = shares && batches.SharesMarkers()
			p.stagesAhead = overlaps && ahead.StagesAhead()
		}
		if p.stagesAhead && ec.GetOrdered() {
			// Messages that are staged before their turn need slots beyond max_in_flight.
			e.slots = semaphore.NewWeighted(int64(env.MaxInFlight) + protocol.AheadSlots)
		}
		return nil
	})
	return p, err
}

// checkOpened returns err, or a new error if an open function returned nil for both of its results.
func checkOpened(err error, isNil bool) error {
	if err == nil && isNil {
		return errors.New("the adapter's open function returned neither an endpoint nor an error")
	}
	return err
}
