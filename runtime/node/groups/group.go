package groups

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/host"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/addresses"
	"github.com/fairlead-io/fairlead/runtime/node/internal/chains"
	"github.com/fairlead-io/fairlead/runtime/node/internal/reach"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// group runs one group under one tenure.
type group struct {
	*Groups
	tenure ownership.Tenure
	lease  *ownership.Lease
	log    *slog.Logger
	ctx    context.Context
	cancel context.CancelFunc
	// planning is canceled with ctx or when a drain is requested. No further plan is applied
	// after that.
	planning       context.Context
	cancelPlanning context.CancelFunc
	// exchange lasts as long as the tenure.
	exchange *exchange.Exchange
	// chains holds the processing steps.
	chains *chains.Set
	// stepProcesses has each running *stepProcess as a key.
	stepProcesses sync.Map
	// addresses stay up during a drain, so that requests in flight get their answers.
	addresses *addresses.Set
	// drain receives the context of a requested drain, after draining is set.
	drain    chan context.Context
	draining atomic.Bool
	done     chan struct{}
	// failed receives the reason for a failover, at most once.
	failed chan string
	// search looks for a node that can reach the partners of stalled endpoints.
	search *reach.Search
	// followsPartner is set while the group fails over to such a node.
	followsPartner atomic.Bool

	// follows is the newest deployment that the group has applied.
	follows atomic.Uint64
	// stopCommands stops followCommands. Only run uses it.
	stopCommands func()
	// watching tracks watchStalls, and watchAddresses, which watchOnce starts.
	watching  sync.WaitGroup
	watchOnce sync.Once

	// Only run changes the fields below, so it reads them without the lock.
	mu        sync.Mutex
	plan      *plan // the last one applied; nil before the first
	handlers  map[handlerID]*runningHandler
	locations map[string]*runningLocation
}

// run applies successive plans until the group is drained or killed.
func (g *group) run() {
	defer close(g.done)
	defer g.ended(g)
	defer g.cleanUp()
	if g.cfg.Hold != nil {
		select {
		case <-g.cfg.Hold:
		case <-g.planning.Done():
			return
		}
	}
	if g.cfg.Peers.Await(g.planning, g.cfg.Peers.Upgraded) != nil {
		return
	}
	if g.tenure.Group != ownership.Local { // unclustered hosts cannot fail over
		g.watching.Go(g.watchStalls)
	}
	changes, stop := g.cfg.Ledger.Changes()
	defer stop()
	if first := g.loadAndPlan(nil); first != nil { // a takeover does not wait for a turn
		g.apply(first)
	}
	for g.awaitChange(changes) {
		g.changing.run(g.planning, g.change)
	}
	select {
	case ctx := <-g.drain:
		g.stop(ctx, g.everything(), nil)
	case <-g.ctx.Done():
	}
}

// change applies a new plan, and spends the rest of its turn waiting for the adapters to follow.
func (g *group) change(turn context.Context) {
	var deployed bool
	g.cfg.Deployed.View(func(s *pb.State) { deployed = g.isIn(s) })
	if !deployed { // it was removed while it waited
		return
	}
	if next := g.loadAndPlan(g.plan.binaries); next != nil {
		g.apply(next)
	}
	for _, h := range g.handlers {
		h.AwaitOpenings(turn)
	}
}

// cleanUp stops the group. It kills the processes first, because only they have external effects.
func (g *group) cleanUp() {
	g.cancel()
	g.killHandlers()
	g.addresses.Close()
	g.watching.Wait()
	g.stopCommands()
	g.exchange.Close()
	for _, l := range g.locations {
		l.closeStore()
	}
}

// killHandlers kills the processes of the handlers and the steps.
func (g *group) killHandlers() {
	var killing sync.WaitGroup
	killing.Go(g.chains.Close)
	for _, h := range g.runningHandlers() {
		killing.Go(func() { g.endHandler(h, (*host.Host).Kill) })
	}
	killing.Wait()
}

// Drain implements ownership.Work.
func (g *group) Drain(ctx context.Context) error {
	if !g.draining.Swap(true) {
		g.drain <- ctx
		g.cancelPlanning()
		// Do not wait for run, which may be busy with a deployment until ctx ends.
		for _, l := range g.runningLocations() {
			g.stopIntake(ctx, l.Name, restarts{})
		}
	}
	select {
	case <-g.done:
	case <-ctx.Done():
	}
	err := g.Kill()
	g.addresses.AwaitRelease(ctx)
	return err
}

// Kill implements ownership.Work.
func (g *group) Kill() error {
	g.cancel()
	select {
	case <-g.done:
	default:
		g.killHandlers()
		<-g.done
	}
	return g.survivors.Holding(g.tenure.Group)
}

// Failed implements ownership.Work.
func (g *group) Failed() <-chan string { return g.failed }

// appliedPlan returns the latest applied plan, or nil before the first.
func (g *group) appliedPlan() *plan {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.plan
}

// runningHandlers returns the handlers, sorted by host and adapter.
func (g *group) runningHandlers() []*runningHandler {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.SortedFunc(maps.Values(g.handlers), func(a, b *runningHandler) int { return a.id.compare(b.id) })
}

func (g *group) runningLocations() []*runningLocation {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Collect(maps.Values(g.locations))
}
