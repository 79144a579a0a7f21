package groups

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/planning"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// handlerID identifies a handler: a host has one process for each adapter.
type handlerID struct{ host, adapter string }

func (id handlerID) compare(other handlerID) int {
	return cmp.Or(cmp.Compare(id.host, other.host), cmp.Compare(id.adapter, other.adapter))
}

// runningHandler is a handler with its own host.Host, so that it can be replaced, and its
// failure count reset, without affecting the other handlers of its host.
type runningHandler struct {
	*host.Host
	id      handlerID
	process string // see planning.Host.Process
	// upgraded means that the handler replaced one with another binary.
	upgraded bool
	// planned is the latest plan whose endpoints were all applied to the handler.
	planned atomic.Pointer[plan]
	// listeners keeps the process informed about the deployed listeners.
	listeners *listenerFeed
	// tasks watch for failures; they end with cancel.
	cancel context.CancelFunc
	tasks  sync.WaitGroup

	// Only the group's run uses the fields below.
	endpoints []host.Endpoint
	stuck     bool // an update has failed, so the handler must be replaced
}

// startHandler starts a handler with all its endpoints.
func (g *group) startHandler(id handlerID, p *plan) {
	spec := p.handlers[id]
	ctx, cancel := context.WithCancel(g.ctx)
	h := &runningHandler{id: id, process: spec.Process(id.adapter), endpoints: spec.Endpoints[id.adapter], cancel: cancel}
	h.planned.Store(p)
	if g.plan != nil {
		previous, ran := g.plan.handlers[id]
		h.upgraded = ran && previous.Binary(id.adapter) != spec.Binary(id.adapter)
	}
	h.listeners = &listenerFeed{resolve: g.cfg.Launcher.Listeners, wanted: p.listenPaths[id]}
	failed := make(chan string, 1)
	h.Host = host.Start(host.Config{
		Name: id.host, Handlers: []host.Handler{g.launchable(id, p, h.listeners)}, Exchange: g.exchange, Ports: g.cfg.Ports,
		Lease: g.lease, Gate: g.cfg.Gate, First: g.plan != nil || g.tenure.Group == ownership.Local, Log: g.log, Restart: spec.Restart,
		StartTimeout: spec.StartTimeout, Precondition: func(ctx context.Context) error { return g.cfg.Dependencies.Check(ctx, id.host) },
		Failed: func(reason string) { failed <- reason }, // called once
		Exited: func(cause error) { g.exits.add(id, cause) },
	})
	if g.tenure.Group != ownership.Local { // unclustered hosts cannot fail over
		h.tasks.Go(func() {
			select {
			case <-ctx.Done():
			case reason := <-failed:
				if h.blamesVersion() || !g.failOver("host "+id.host+": "+reason) {
					g.failLater(ctx, reason, h.failure)
				}
			}
		})
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.handlers[id] = h
}

// launchable tells a host how to start the handler's process and open its endpoints.
func (g *group) launchable(id handlerID, p *plan, feed *listenerFeed) host.Handler {
	spec := p.handlers[id]
	with := func(endpoints ...host.Endpoint) processes.Handler {
		h := spec
		h.Endpoints = map[string][]host.Endpoint{id.adapter: endpoints}
		return processes.Handler{Host: h, Adapter: id.adapter, Tenure: g.tenure, Lease: g.lease, Hold: g.exchange.Hold}
	}
	return host.Handler{
		Adapter: id.adapter, Endpoints: spec.Endpoints[id.adapter],
		Start: func(ctx context.Context, endpoints []host.Endpoint, receive func(*adapterpb.FromAdapter)) (host.Process, error) {
			return feed.launch(ctx, func(listeners *adapterpb.Listeners) (host.Process, error) {
				h := with(endpoints...)
				h.Listeners = listeners
				if now := g.appliedPlan(); now != nil && now.Version > p.Version {
					h.Host.StartTimeout = now.handlers[id].StartTimeout
				}
				return g.cfg.Launcher.Launch(ctx, h, receive)
			})
		},
		Resolve: func(ctx context.Context, e host.Endpoint) (*adapterpb.Endpoint, error) {
			h := with(e)
			if err := g.survivors.At(stuckEndpointsOf(&planning.Group{Locations: g.exchangeLocations()}, h.Host, id.adapter)); err != nil {
				return nil, err
			}
			return g.cfg.Launcher.Resolve(ctx, h, e)
		},
		Admit:       func(ctx context.Context, e host.Endpoint) error { return g.cfg.Launcher.CheckLinks(ctx, id.adapter, e) },
		Predecessor: func() error { return g.survivors.At(stuckEndpointsOf(p.Group, spec, id.adapter)) },
	}
}

// updateHandler changes a running handler's endpoints. It returns false if the handler must be
// replaced instead.
func (g *group) updateHandler(ctx context.Context, h *runningHandler, endpoints []host.Endpoint) bool {
	if slices.EqualFunc(h.endpoints, endpoints, sameEndpoint) {
		return true
	}
	if err := h.Update(ctx, h.id.adapter, endpoints); err != nil {
		if g.ctx.Err() == nil {
			g.log.Warn("endpoints could not be changed in place", "host", h.id.host, "adapter", h.id.adapter, "error", err)
		}
		h.stuck = true
		return false
	}
	h.endpoints = endpoints
	return true
}

// endHandler stops or kills a handler, and tracks any process that does not exit. It may be
// called repeatedly and concurrently.
func (g *group) endHandler(h *runningHandler, end func(*host.Host) error) {
	h.cancel() // a handler that is stopping has not failed
	if end(h.Host) != nil {
		g.survivors.Add(g.hostsOf(h))
	}
	h.tasks.Wait()
}

func (g *group) hostsOf(h *runningHandler) handlerHosts {
	p := h.planned.Load()
	return handlerHosts{
		Plan:  &planning.Group{Hosts: []planning.Host{p.handlers[h.id]}, Locations: p.Locations},
		Group: g.tenure.Group, Hosts: map[string]*host.Host{h.id.host: h.Host},
	}
}

func (h *runningHandler) state() host.HandlerState { return h.States()[0] }

// blamesVersion reports whether the handler has never run steadily since its binary changed. Moving
// the group would then only interrupt its other adapters.
func (h *runningHandler) blamesVersion() bool { return h.upgraded && !h.state().Proven }

// failure returns the reason if the handler is down, and should be tried on another node.
func (h *runningHandler) failure() string {
	st := h.state()
	down := st.Failure != "" && st.State != "running"
	if !down || h.blamesVersion() {
		return ""
	}
	return "host " + h.id.host + ": " + st.Failure
}
