package groups

import (
	"cmp"
	"context"
	"maps"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// runningLocation is a location in the group's exchange.
type runningLocation struct {
	plannedLocation
	store     *kept.Shared // nil unless content is kept on several nodes
	responses *kept.Shared // set by the exchange; read it only after the location is removed there
	// stopping means that its endpoint must close, and draining that its deliveries must end too. Only the
	// group's run uses them.
	stopping, draining bool
	// storeDownSince is zero while the store works. Only watchStalls uses it.
	storeDownSince time.Time
}

// addLocation adds a location to the exchange, with its fates from the replica.
func (g *group) addLocation(planned plannedLocation) {
	l, record := &runningLocation{plannedLocation: planned}, cmp.Or(planned.Record, planned.Name)
	g.cfg.Ledger.View(func(s *pb.State) {
		l.Restored, l.Poll = ledger.HeldText(l.Name, s.GetHeld()[record]), s.GetRecords()[record].GetPoll()
		l.RestoredAt = timeOrZero(s.GetRecords()[record].GetRestoredMs())
		l.DoubtUntil = timeOrZero(s.GetRecords()[record].GetDoubtUntilMs())
		l.CompleteLedger = !ledger.WasRecovered(s.GetClusterId())
	})
	open := func() *kept.Shared {
		return kept.OpenShared(kept.SharedConfig{
			Servers: g.cfg.KeptServers, Disk: g.cfg.Kept, Records: []string{record}, OnlyResponses: !l.KeepShared, Log: g.log,
			Owns: func() bool { return g.ctx.Err() == nil && g.lease.Valid() },
		})
	}
	if l.KeepShared {
		l.store = open()
		g.awaitStore(l, record)
		l.SharedStore = g.cfg.Sealer.Wrap(l.store)
	} else if !l.Shared && g.cfg.HasQueueServer != nil {
		l.OpenResponseStore = func() exchange.ContentStore {
			if !g.cfg.HasQueueServer() {
				return nil
			}
			l.responses = open()
			return g.cfg.Sealer.Wrap(l.responses)
		}
	}
	g.cfg.Arrivals.Begin(l.Name)
	g.cfg.Arrivals.SetIgnoreCase(l.Name, l.ignoresCase)
	var fates map[string]*pb.Fate
	if !l.Shared { // a shared location loads only the fates that this node keeps
		fates = maps.Collect(g.cfg.Ledger.Fates(record))
	}
	g.exchange.Add(l.Location, fates)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.locations[l.Name] = l
}

const (
	storePatience     = 5 * time.Second
	storePollInterval = 5 * time.Millisecond
)

// awaitStore lets a restarting listener's store load, because the location would refuse its senders
// until then. During an outage, only one location of a deployment waits.
func (g *group) awaitStore(l *runningLocation, record string) {
	if g.plan == nil || !g.plan.locations[l.Name].Listens || g.plan.storesDown {
		return
	}
	ctx, cancel := context.WithTimeout(g.planning, storePatience)
	defer cancel()
	for l.store.Ready(record) != "" && !g.plan.storesDown {
		g.plan.storesDown = !pause.For(ctx, storePollInterval)
	}
}

// stopIntake makes a location take no new items. A listener still delivers the requests that have
// begun to arrive, and awaitRequests waits for those. It is nil for other locations.
func (g *group) stopIntake(ctx context.Context, name string, r restarts) (awaitRequests func()) {
	switch h := g.handlerOfLocation(name); {
	case h == nil:
	case r.handovers[name] && !g.draining.Load():
		awaitRequests = h.HandOver(ctx, name, r.keepsDeliveries[name])
	default:
		awaitRequests = h.FinishRequests(ctx, name)
	}
	if awaitRequests == nil {
		g.exchange.StopIntake(r.endingDeliveries(name))
	}
	return awaitRequests
}

// markStopping keeps restarts in later plans, because they cannot be undone once they have begun.
func (g *group) markStopping(r restarts) {
	for name := range r.locations {
		g.locations[name].stopping = true
		g.locations[name].draining = !r.keepsDeliveries[name]
	}
}

func (g *group) handlerOfLocation(name string) *runningHandler {
	g.mu.Lock()
	defer g.mu.Unlock()
	if l := g.locations[name]; l != nil {
		return g.handlers[l.handler]
	}
	return nil
}

// drainLocations finishes the locations' work in flight. A slow upload takes no time from other locations.
func (g *group) drainLocations(ctx context.Context, names []string, r restarts) {
	var listeners sync.WaitGroup
	var others []string
	for _, name := range names {
		awaitRequests := g.stopIntake(ctx, name, r)
		if awaitRequests == nil {
			others = append(others, name)
			continue
		}
		listeners.Go(func() {
			awaitRequests()
			g.exchange.DrainLocations(ctx, r.endingDeliveries(name))
		})
	}
	g.exchange.DrainLocations(ctx, r.endingDeliveries(others...))
	listeners.Wait()
}

// endLocations follows the closing of the locations' endpoints. It removes the locations, except for
// those that keep their deliveries.
func (g *group) endLocations(ctx context.Context, names []string, r restarts, next *plan) {
	for _, name := range names {
		if l := g.locations[name]; r.keepsDeliveries[name] {
			l.stopping = false
			l.fingerprint = next.locations[name].fingerprint
		}
	}
	names = r.endingDeliveries(names...)
	g.exchange.DrainLocations(ctx, names) // commit the ports' final responses
	g.removeLocations(names)
}

// removeLocations removes locations whose endpoints are closed.
func (g *group) removeLocations(names []string) {
	g.exchange.Remove(g.ctx, names)
	for _, name := range names {
		l := g.locations[name]
		g.mu.Lock()
		delete(g.locations, name)
		g.mu.Unlock()
		l.closeStore()
	}
}

func (l *runningLocation) closeStore() {
	if l.store != nil {
		l.store.Close()
	}
	if l.responses != nil {
		l.responses.Close()
	}
}

func (g *group) exchangeLocations() (all []exchange.Location) {
	for _, l := range g.runningLocations() {
		all = append(all, l.Location)
	}
	return all
}

// FindShared returns the message ID and the content of an item that is kept on several nodes, or nil
// if no group here has the item.
func (gs *Groups) FindShared(ctx context.Context, record, key string) (message string, c *adapterpb.Content, err error) {
	for _, g := range gs.list() {
		for _, l := range g.runningLocations() {
			if l.store != nil && l.store.IsShared(record, key) {
				return l.store.Find(ctx, record, key)
			}
		}
	}
	return "", nil, nil
}
