package delivery

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const itemKey = "item"

type policies = map[string]ports.Policy

// fixture delivers one listed item on simulated time.
type fixture struct {
	t         *testing.T
	cfg       *Config
	trace     trace
	ledger    fakeLedger
	source    fakeSource
	port      fakePorts
	scheduler fakeScheduler
	freePorts []string // if set, the item starts before its turn

	delivery   *Delivery
	cancel     context.CancelFunc
	goroutines atomic.Int64
	outcomes   chan items.Outcome
}

// scenario runs a test whose item is routed to the space-separated ports in to.
func scenario(t *testing.T, to string, deployed policies, test func(*fixture)) {
	t.Helper()
	space, err := spool.Open(t.TempDir(), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	race.Synctest(t, func(t *testing.T) {
		log := slog.New(slog.DiscardHandler)
		f := &fixture{t: t, outcomes: make(chan items.Outcome, 2)}
		f.ledger = fakeLedger{trace: &f.trace}
		f.source = fakeSource{trace: &f.trace, handler: sources.NewHandler("in", log), content: "x"}
		f.source.handler.Attach(&f.source)
		f.port = fakePorts{trace: &f.trace, script: map[string][]func() error{}}
		f.scheduler = fakeScheduler{waiting: map[*items.Ticket]bool{}}
		committer := commit.New(t.Context(), ownership.Tenure{Epoch: 1}, f.ledger.propose, func(error) {}, log)
		f.cfg = &Config{
			Router: NewRouter(nil, func(map[string]string) ([]string, error) { return strings.Fields(to), nil }),
			Fates: Fates{
				Record: "in", Epoch: 1, Committer: committer, Locks: &commit.Locks{Committer: committer}, Table: quietLocation{},
				Replica: func(string, string) *pb.Fate { return f.ledger.current() },
			},
			Ports:     Ports{Set: ports.NewSet(deployed), Caller: &f.port, Markers: NewMarkers(nil), Leftovers: NewLeftovers()},
			Store:     Store{Drop: func(string) {}},
			Observers: Observers{Refusals: NewRefusalLimit(), Location: "in", Log: log, Status: quietLocation{}, Traffic: quietLocation{}, NewID: newID},
			Spool:     space, Scheduler: &f.scheduler, Source: quietLocation{}, Go: f.spawn,
		}
		test(f)
	})
}

func newID() string { return uuid.Must(uuid.NewV7()).String() }

func (f *fixture) spawn(task func()) {
	f.goroutines.Add(1)
	go func() {
		defer f.goroutines.Add(-1)
		task()
	}()
}

// start begins a delivery from the committed fate, as a new owner does.
func (f *fixture) start() {
	fate := f.ledger.current()
	job := items.Job{
		Candidate: items.Candidate{Item: &adapterpb.Item{Key: itemKey}, BeforeTurn: f.freePorts != nil, FreePorts: f.freePorts},
		Action:    items.ActionFor(fate, false, false), Fate: fate, InDoubt: fate != nil, Backlog: true,
	}
	ctx, cancel := context.WithCancel(f.t.Context())
	f.cancel = cancel
	d := New(f.cfg, job, f.source.handler.Open(itemKey))
	f.delivery = d
	f.spawn(func() { f.outcomes <- d.Run(ctx) })
}

// advance lets a second of simulated time pass, and returns the trace since the last call.
func (f *fixture) advance() string {
	time.Sleep(time.Second)
	synctest.Wait()
	return f.trace.take()
}

func (f *fixture) expect(want string) {
	f.t.Helper()
	if got := f.advance(); got != want {
		f.t.Errorf("trace:\n got %s\nwant %s", got, want)
	}
}

// expectEnd checks that the delivery has finished once, and holds nothing anymore.
func (f *fixture) expectEnd(want pb.Fate_State) items.Outcome {
	f.t.Helper()
	if got := f.ledger.current().GetState(); got != want {
		f.t.Errorf("the item is %v, want %v", got, want)
	}
	if n := f.scheduler.tickets(); n != 0 {
		f.t.Errorf("%d tickets got no EndSend", n)
	}
	if n := f.goroutines.Load(); n != 0 {
		f.t.Errorf("%d goroutines are still running", n)
	}
	if n := f.cfg.Spool.Used(); n != 0 {
		f.t.Errorf("%d bytes of the spool are still reserved", n)
	}
	if n := len(f.outcomes); n != 1 {
		f.t.Fatalf("the delivery has finished %d times, want once", n)
	}
	return <-f.outcomes
}

// trace lists calls in lower case and commits in upper case, in the order in which they happen.
type trace struct {
	mu     sync.Mutex
	events []string
}

func (t *trace) add(event string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.events = append(t.events, event)
}

func (t *trace) take() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := strings.Join(t.events, ", ")
	t.events = nil
	return all
}
