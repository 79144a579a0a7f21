package exchange

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// world is an exchange's environment: a ledger (the real state machine), a source, and a
// destination that records every arrival. It outlives owners and can cut one off at any step.
type world struct {
	checkKept func() error
	spoolDir  string // default: a new directory for each exchange

	inspecting bool // the latest read was for an operator

	traffic TrafficRecorder
	tracer  *tracing.Tracer
	t       *testing.T

	mu       sync.Mutex
	machine  *ledger.Machine
	index    uint64
	epoch    uint64
	items    map[string]string   // at the source, by key
	itemType string              // their content type
	arrived  map[string][]string // message IDs in order of arrival, by port
	content  map[string]string   // by message ID
	sends    map[string]int      // attempts, by port
	probes   int
	looks    int                                 // number of single-fate lookups by the exchange
	shares   bool                                // the exchange gets the ledger's own fates, as in a node
	fail     func(port string, m *Message) error // before the arrival
	lose     func(port string, m *Message) error // after the arrival
	probe    func(port string, m *Message) adapterpb.Arrival
	readFail func(key string) *adapterpb.Error
	kept     bool
	named    bool // the items are files
	settles  int
	lagging  map[string]*pb.Fate // what the owner's replica still has, by key
	// settleFails makes the source fail to confirm.
	settleFails bool
	steps       int // effects and commits so far
	cutAt       int // the owner is cut off at this step; 0: never
	cut         func()
	batches     int
	rows        committedRows
	latency     time.Duration // of a commit
	// location modifies the location's settings. told records the pause, poll and recall
	// requests to its handlers, and happened records the message events.
	location func(*Location)
	more     []Location // additional locations
	told     []string
	happened []Event
	noRecall bool // the adapter does not support recalls
	// reading is how long the source reports read progress for an item. followed lists the sends
	// that started in that time, and deaf is the port that does not support streaming.
	reading  time.Duration
	followed int
	deaf     string
	// once makes the source drop items when they are read, and tells makes the adapter report
	// that with the content. disks holds each node's kept content, and node is the next owner.
	once, tells bool
	disks       map[string]ContentStore
	node        string
	servers     *queueServers // nil: content is kept on the nodes' disks
	folder      *dropFolder   // nil: the ports do not stage
	// mail makes the items parts of one mail, which is removed once all of them are settled.
	mail bool
	// earlierSteps has the steps of all deployments, at their ID minus one.
	earlierSteps []Pipeline
	// answers holds the answers to requests. response gives the response of a port that is asked for one.
	answers   []*adapterpb.Settle
	response  func(*Message) *adapterpb.Response
	configure func(*Config)
	fenced    atomic.Bool // an exchange has reported a rejected commit
}

func newWorld(t *testing.T, items ...string) *world {
	w := &world{
		t: t, machine: ledger.NewMachine(), items: map[string]string{}, arrived: map[string][]string{},
		content: map[string]string{}, sends: map[string]int{}, disks: map[string]ContentStore{}, node: "node-a",
	}
	for _, name := range items {
		w.items[name] = "content of " + name
	}
	w.apply(&pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: ledger.MachineVersion}}})
	w.apply(&pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{Version: 1, Groups: []string{"g"}}}})
	t.Cleanup(w.checkOutcomes)
	return w
}

func (w *world) apply(c *pb.Command) error {
	w.index++
	err := w.machine.Apply(w.index, c)
	if err == nil {
		w.checkRows(c)
	}
	return err
}

// step counts one effect. At step cutAt, the owner is cut off before the effect happens.
func (w *world) step() error {
	w.steps++
	if w.cutAt > 0 && w.steps == w.cutAt {
		w.cut()
		return context.Canceled
	}
	return nil
}

func (w *world) propose(ctx context.Context, c *pb.Command) error {
	time.Sleep(w.latency)
	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err := w.step(); err != nil {
		return err
	}
	w.batches++
	return w.apply(scrambleReasons(proto.CloneOf(c)))
}

// owner gives the group to a new incarnation and starts its exchange.
func (w *world) owner(ports map[string]PortPolicy) (*Exchange, *source) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	id := fmt.Sprintf("incarnation-%d", w.epoch+1)
	must := func(err error) {
		if err != nil {
			w.t.Fatal(err)
		}
	}
	must(w.apply(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: &pb.Session{Incarnation: id, Node: id, Machine: ledger.MachineVersion}}}}))
	place := &pb.Placement{Group: "g", Node: id, Incarnation: id}
	if w.epoch == 0 {
		must(w.apply(&pb.Command{Kind: &pb.Command_Assign{Assign: &pb.Assign{Placements: []*pb.Placement{place}}}}))
	} else {
		old := fmt.Sprintf("incarnation-%d", w.epoch)
		must(w.apply(&pb.Command{Kind: &pb.Command_Expire{Expire: &pb.Expire{Incarnation: old, Placements: []*pb.Placement{place}}}}))
	}
	w.epoch++
	return w.start(ownership.Tenure{Group: "g", Incarnation: id, Epoch: w.epoch}, ports, func(*Config) {})
}

// start starts an exchange, whose configuration edit may change. The caller holds w.mu.
func (w *world) start(tenure ownership.Tenure, ports map[string]PortPolicy, edit func(*Config)) (*Exchange, *source) {
	w.t.Helper()
	fates := map[string]map[string]*pb.Fate{"in": {}}
	for key, f := range w.machine.State().GetLocations()["in"].GetFates() {
		fates["in"][key] = proto.CloneOf(f)
	}
	dir := w.spoolDir
	if dir == "" {
		dir = w.t.TempDir()
	}
	spool, err := OpenSpool(dir, 1<<30)
	if err != nil {
		w.t.Fatal(err)
	}
	var to []string
	for name := range ports {
		to = append(to, name)
	}
	slices.Sort(to)
	location := Location{Name: "in", Ports: to, MaxInFlight: 4}
	if w.location != nil {
		w.location(&location)
	}
	if w.disks[w.node] == nil {
		w.disks[w.node] = w.disk(1 << 20)
	}
	cfg := Config{
		Node: w.node, Kept: w.disks[w.node], CheckKept: w.checkKept, Traffic: w.traffic, Tracer: w.tracer,
		Tenure:    tenure,
		Locations: append([]Location{location}, w.more...),
		Tell: func(h Event) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.happened = append(w.happened, h)
		},
		Ports: ports, Fates: fates, Propose: w.propose, BatchCaller: singleCaller{w}, Spool: spool,
		Fenced:       func(error) { w.fenced.Store(true) },
		EarlierSteps: func(id uint64) (Pipeline, func()) { return w.earlierSteps[id-1], func() {} },
		NewID:        func() string { return uuid.Must(uuid.NewV7()).String() },
		Suspended: func(location string) (n int) {
			w.mu.Lock()
			defer w.mu.Unlock()
			for key, f := range w.machine.State().GetLocations()[location].GetFates() {
				if late := w.lagging[key]; late != nil {
					f = late
				}
				if f.GetState() == pb.Fate_SUSPENDED {
					n++
				}
			}
			return n
		},
		Fate: func(location, key string) *pb.Fate {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.looks++
			if f := w.lagging[key]; f != nil {
				return proto.CloneOf(f)
			}
			if f := w.machine.State().GetLocations()[location].GetFates()[key]; f != nil {
				if w.shares {
					return f
				}
				return proto.CloneOf(f)
			}
			return nil
		},
		Log: slog.New(slog.NewTextHandler(io.Discard, nil)),
	}
	if w.servers != nil {
		cfg.KeptShared, cfg.Locations[0].KeepShared = w.servers, true
	}
	edit(&cfg)
	if w.configure != nil {
		w.configure(&cfg)
	}
	e := New(cfg)
	s := &source{w: w, e: e, done: make(chan struct{})}
	w.cut = func() { e.cancel() }
	e.Attach(s, []string{"in"})
	return e, s
}

// disk returns an empty store for kept content.
func (w *world) disk(budget int64) *kept.Store {
	w.t.Helper()
	s, err := kept.Open(w.t.TempDir(), budget, slog.New(slog.DiscardHandler))
	if err != nil {
		w.t.Fatal(err)
	}
	return s
}

// command applies an operator's command and notifies the exchange.
func (w *world) command(e *Exchange, order pb.OrderItems_Order, port string, keys ...string) {
	w.t.Helper()
	w.commandWithoutRefresh(order, port, keys...)
	e.Refresh()
}

func (w *world) commandWithoutRefresh(order pb.OrderItems_Order, port string, keys ...string) {
	w.t.Helper()
	w.mu.Lock()
	o := &pb.OrderItems{Order: order, Port: port}
	for _, key := range keys {
		id := w.machine.State().GetLocations()["in"].GetFates()[key].GetMessageId()
		o.Items = append(o.Items, &pb.ItemRef{Location: "in", Key: key, MessageId: id})
	}
	err := w.apply(&pb.Command{Kind: &pb.Command_OrderItems{OrderItems: o}})
	w.mu.Unlock()
	if err != nil {
		w.t.Fatal(err)
	}
}

// waitIdle returns once all activity has stopped, including asynchronous commits.
func waitIdle() {
	time.Sleep(2 * commit.MaxLaterDelay)
	synctest.Wait()
}

var errBroken = errors.New("connection broken in mid transfer")

func retrying(attempts int) PortPolicy {
	return PortPolicy{Attempts: attempts, Interval: time.Second, Backoff: 1}
}
