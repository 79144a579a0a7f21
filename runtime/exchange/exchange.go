package exchange

import (
	"cmp"
	"context"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/lib/workers"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Exchange delivers the messages of a group's receive locations during one tenure.
type Exchange struct {
	cfg       Config
	ctx       context.Context
	cancel    context.CancelFunc
	committer *commit.Committer
	receivers receiverSet
	tasks     sync.WaitGroup
	workers   *workers.Pool // for deliveries; tasks include the workers
	sendPorts *ports.Set
	locks     commit.Locks
	leftovers *delivery.Leftovers
}

// New starts an exchange. Its locations are idle until Attach gives them handlers.
func New(cfg Config) *Exchange {
	if cfg.Checkpoint == nil {
		cfg.Checkpoint = func(string) []byte { return nil }
	}
	if cfg.Fate == nil {
		cfg.Fate = func(_, _ string) *pb.Fate { return nil }
	}
	if cfg.Traffic == nil {
		cfg.Traffic = noTraffic{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	e := &Exchange{
		cfg: cfg, ctx: ctx, cancel: cancel, workers: workers.New(),
		sendPorts: ports.NewSet(cfg.Ports), leftovers: delivery.NewLeftovers(),
	}
	// The receivers copy the fates. Drop this reference, or all fates would stay in memory for
	// the whole tenure.
	fates := cfg.Fates
	e.cfg.Fates = nil
	e.cfg.Ports = nil
	log := cfg.Log
	e.committer = commit.New(ctx, cfg.Tenure, cfg.Propose, func(err error) {
		log.Warn("ownership lost: the ledger rejected a commit", "error", err)
		cancel()
		if cfg.Fenced != nil {
			cfg.Fenced(err)
		}
	}, cfg.Log)
	e.locks.Committer = e.committer
	e.locks.View = cfg.View
	if cfg.View != nil {
		e.tasks.Go(func() { e.locks.Run(ctx) })
	}
	e.tasks.Go(func() { e.leftovers.Run(ctx) })
	e.tasks.Go(func() { pause.Every(ctx, ports.IdleCheckInterval, e.checkIdlePorts) })
	for _, l := range cfg.Locations {
		e.Add(l, fates[l.Name])
	}
	return e
}

// work runs a job in a goroutine. Close waits for it to finish.
func (e *Exchange) work(job func()) {
	if !e.workers.Take(job) {
		e.tasks.Go(func() { e.workers.Work(e.ctx, job) })
	}
}

// Attach connects the locations to the handler behind link.
func (e *Exchange) Attach(link Link, locations []string) {
	for _, name := range locations {
		if r := e.receivers.get(name); r != nil {
			r.attach(link)
		}
	}
}

// Handle processes a handler's message about its locations. Call it in the order in which the
// handler sent the messages; it does not block.
func (e *Exchange) Handle(link Link, m *adapterpb.FromAdapter) {
	r := e.receivers.get(locationOf(m))
	if r == nil {
		return
	}
	r.handle(link, m)
}

func locationOf(m *adapterpb.FromAdapter) string {
	switch k := m.GetKind().(type) {
	case *adapterpb.FromAdapter_Listing:
		return k.Listing.GetLocation()
	case *adapterpb.FromAdapter_PositionSet:
		return k.PositionSet.GetLocation()
	case *adapterpb.FromAdapter_Checkpoint:
		return k.Checkpoint.GetLocation()
	case *adapterpb.FromAdapter_SenderLeft:
		return k.SenderLeft.GetLocation()
	case *adapterpb.FromAdapter_Acknowledged:
		return k.Acknowledged.GetLocation()
	case *adapterpb.FromAdapter_Refused:
		return k.Refused.GetLocation()
	case *adapterpb.FromAdapter_SourceFull:
		return k.SourceFull.GetLocation()
	case *adapterpb.FromAdapter_Backlog:
		return k.Backlog.GetLocation()
	case *adapterpb.FromAdapter_LeftOut:
		return k.LeftOut.GetLocation()
	case *adapterpb.FromAdapter_Offer:
		return k.Offer.GetLocation()
	case *adapterpb.FromAdapter_Content:
		return k.Content.GetLocation()
	case *adapterpb.FromAdapter_ReadFailed:
		return k.ReadFailed.GetLocation()
	case *adapterpb.FromAdapter_Reading:
		return k.Reading.GetLocation()
	case *adapterpb.FromAdapter_Settled:
		return k.Settled.GetLocation()
	case *adapterpb.FromAdapter_Recalled:
		return k.Recalled.GetLocation()
	case *adapterpb.FromAdapter_EndpointState:
		if k.EndpointState.GetReceive() {
			return k.EndpointState.GetEndpoint()
		}
	}
	return ""
}

// Drain stops intake at every location and cancels retry waits. It blocks until all deliveries
// have ended and their changes are committed, or until ctx is done.
func (e *Exchange) Drain(ctx context.Context) { e.DrainLocations(ctx, e.receivers.names()) }

// Close cancels all deliveries and waits for them to end. Messages that were sent but not
// committed as delivered are in doubt for the next owner. Close is idempotent.
func (e *Exchange) Close() {
	e.cancel()
	for _, r := range e.receivers.all() {
		r.close()
	}
	e.tasks.Wait()
	e.committer.Wait()
}

// States returns the status of the exchange's locations and ports.
func (e *Exchange) States() ([]apitypes.LocationStatus, []PortState) {
	var ls []apitypes.LocationStatus
	retrying, failures := map[string]int{}, map[string]string{}
	for _, r := range e.receivers.all() {
		r.intake.do(func(m *intake.Machine) {
			ls = append(ls, m.Status())
			for port, n := range m.Queues.Retrying() {
				retrying[port] += n
			}
			for port, text := range m.Queues.RetryErrors() {
				failures[port] = cmp.Or(failures[port], text)
			}
		})
	}
	ps := e.sendPorts.States()
	for i := range ps {
		ps[i].RetryError = cmp.Or(ps[i].RetryError, failures[ps[i].Name])
		ps[i].Retrying += retrying[ps[i].Name]
	}
	return ls, ps
}

// IsPortDown reports whether this exchange's messages have found a port unavailable.
func (e *Exchange) IsPortDown(name string) bool {
	p := e.sendPorts.Get(name)
	return p != nil && p.State(name).Down
}
