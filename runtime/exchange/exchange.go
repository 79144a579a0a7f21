package exchange

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/workers"
	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Location configures a receive location.
type Location struct {
	Name, Adapter string
	// Record is the ledger's key for the fates of this location's source. Default: Name.
	Record string
	// LookingSince is when the settings that select the location's items were last changed; zero:
	// never. Older items may be at the source although they are no longer listed.
	LookingSince time.Time
	// Succession has the locations from which this one may have taken over items.
	Succession Succession
	// Ports receive every item, unless Route is set. Route returns the ports for a message's
	// properties, each port once, or none if no route matches. An error suspends the item.
	Ports []string
	Route func(properties map[string]string) ([]string, error)
	// Process is the content step between reading and routing; nil: none.
	Process Processor `json:"-"`
	// MaxInFlight bounds the items under way.
	MaxInFlight int
	// PollItems and PollBytes bound what is taken up after one listing; 0: unlimited.
	PollItems int
	PollBytes int64
	// Ordered means that items of the same lane are delivered one after the other. Lane returns an
	// item's lane from the properties known before reading; nil: all items share one lane.
	Ordered bool
	Lane    func(properties map[string]string) (string, error)
	// Hold means that a suspended item of an ordered location holds its lane.
	Hold bool
	// AtLeastOnce means that delivered items leave no fate in the ledger. After a crash, an item
	// may be sent again without a probe.
	AtLeastOnce bool
	// Keep stores a copy of every message's content for operators. Quiet leaves the location's
	// messages out of the history.
	Keep, Quiet bool
	// KeepSuspended stores copies of suspended messages only.
	KeepSuspended bool
	// KeepShared stores the content of every item on several nodes as soon as it is read, until
	// the item is delivered: its source may have given it only once.
	KeepShared bool
	// SharedStore is that store. Default: Config.KeptShared.
	SharedStore ContentStore
	// Claims is the location that has the files of claims; empty: claims are delivered as they are.
	// HoldsClaims means that this is such a location.
	Claims      string
	HoldsClaims bool
	// Timetable says when the location looks for items.
	Timetable Timetable
	// Stopped means that an operator has stopped the location.
	Stopped bool
	// Restored is why the location may not take up items since a backup was restored; empty: it may.
	Restored string
	// Waiting has the entries that Exchange.Waiting returned to earlier owners.
	Waiting []Waiting
	// Poll is the progress of the last poll at a fixed time, from the ledger; nil: none.
	Poll *pb.Poll
}

// The receiver is a pointer because a copy would read LookingSince without its lock.
func (l *Location) record() string { return cmp.Or(l.Record, l.Name) }

// Link connects the exchange to a handler.
type Link interface {
	// Send sends a message to the handler. It fails when the handler has ended.
	Send(ctx context.Context, m *adapterpb.ToAdapter) error
	// Done is closed when the handler has ended.
	Done() <-chan struct{}
}

// Config configures an Exchange.
type Config struct {
	Tenure    ownership.Tenure
	Locations []Location
	Ports     map[string]PortPolicy
	// Fates has the fates of each location's items, by location and key, from the moment when this
	// node's replica had applied the group's assignment. They include all that earlier owners
	// have committed.
	Fates map[string]map[string]*pb.Fate
	// Fate returns an item's present fate in the replica, or nil.
	Fate func(record, key string) *pb.Fate
	// Suspended returns the number of suspended items of a record in the replica. While the number
	// equals the exchange's own, there are no new orders for suspended items. Nil: the exchange
	// looks at every suspended item instead.
	Suspended func(record string) int
	// LedgerVersion returns the version of the ledger's state machine in the replica. Sends are
	// staged from ledger.VersionOfProgress on. Nil: they never are.
	LedgerVersion func() uint32
	Propose       ProposeFunc
	Caller        PortCaller
	Spool         *Spool
	// Kept stores the content of items that their source gives only once; nil: they are not
	// stored. Node is this node's name, for messages about such content. KeptShared takes its
	// place for locations with KeepShared.
	Kept, KeptShared ContentStore
	Node             string
	// NewID returns a new UUIDv7.
	NewID func() string
	// Tell receives the events of messages, for their history. It must not block, and may be nil.
	Tell func(Event)
	// Arrived is called for every item that a location takes for the first time, with the item's
	// name and properties. It must not block, and may be nil.
	Arrived func(location, name string, properties map[string]string)
	// Keep stores a copy of a message's content. It may be nil, and must not retain m.
	Keep func(ctx context.Context, m *Message) error
	// Steps, if not nil, is called at every step of every message. It is for tests.
	Steps func(Step)
	Log   *slog.Logger

	// Deliverer is used if Caller is nil.
	//
	// Deprecated: Set Caller.
	Deliverer Deliverer
	// Delivery is used if Deliverer is nil, too.
	//
	// Deprecated: Set Caller.
	Delivery Delivering
}

// Exchange delivers the messages of a group's receive locations during one tenure.
type Exchange struct {
	cfg       Config
	ctx       context.Context
	cancel    context.CancelFunc
	committer *committer
	receivers receiverSet
	removed   sync.Map // the records of the locations that this exchange has run and removed
	tasks     sync.WaitGroup
	workers   *workers.Pool // for deliveries; tasks include the workers
	sendPorts *sendPorts
}

// New starts an exchange. Its locations are idle until Attach gives them handlers.
func New(cfg Config) *Exchange {
	cfg = cfg.withDeprecated()
	ctx, cancel := context.WithCancel(context.Background())
	e := &Exchange{
		cfg: cfg, ctx: ctx, cancel: cancel, workers: workers.New(),
		sendPorts: newSendPorts(cfg.Ports),
	}
	// The receivers copy the fates. Drop this reference, or all fates would stay in memory for
	// the whole tenure.
	fates := cfg.Fates
	e.cfg.Fates, e.cfg.Ports = nil, nil
	log := cfg.Log
	e.committer = newCommitter(ctx, cfg.Tenure, cfg.Propose, func(err error) {
		log.Warn("the tenure has ended: the ledger has refused a commit", "error", err)
		cancel()
	}, cfg.Log)
	for _, l := range cfg.Locations {
		e.Add(l, fates[l.Name])
	}
	return e
}

// work runs a job in a goroutine. Close waits for the job's end.
func (e *Exchange) work(job func()) {
	if !e.workers.Take(job) {
		e.tasks.Go(func() { e.workers.Work(e.ctx, job) })
	}
}

// Attach gives the locations to the handler behind link.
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

// Drain stops intake at every location and ends the waits for retries. It returns when all
// deliveries have ended and their changes are committed, or ctx has ended.
func (e *Exchange) Drain(ctx context.Context) { e.DrainLocations(ctx, e.receivers.names()) }

// Close ends all deliveries at once and waits for their end. Messages that were sent, but whose
// delivery is not committed, are in doubt for the next owner. It may be called repeatedly.
func (e *Exchange) Close() {
	e.cancel()
	for _, r := range e.receivers.all() {
		r.close()
	}
	e.tasks.Wait()
	e.committer.workers.Wait()
}

// States returns how the exchange's locations and ports fare.
func (e *Exchange) States() ([]api.LocationStatus, []PortState) {
	var ls []api.LocationStatus
	for _, r := range e.receivers.all() {
		ls = append(ls, r.status.snapshot(time.Now()))
	}
	return ls, e.sendPorts.states()
}
