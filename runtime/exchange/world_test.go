package exchange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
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

func (w *world) Deliver(ctx context.Context, _ ownership.Tenure, port string, m *Message) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	w.sends[port]++
	if err := w.step(); err != nil {
		return fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	if w.fail != nil {
		if err := w.fail(port, m); err != nil {
			return err
		}
	}
	w.arrived[port] = append(w.arrived[port], m.GetId())
	w.content[m.GetId()] = string(m.GetParts()[0].GetInline())
	if w.lose != nil {
		if err := w.lose(port, m); err != nil {
			return err
		}
	}
	if err := w.step(); err != nil { // the answer is lost
		return fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	return nil
}

// portCaller calls send ports with one request at a time.
type portCaller interface {
	Capabilities(ctx context.Context, port string) Capabilities
	Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error)
}

// singleCaller is a BatchCaller that makes one call for each request.
type singleCaller struct{ portCaller }

func (c singleCaller) CallBatch(ctx context.Context, t ownership.Tenure, batch []Request) []Result {
	return CallEach(batch, func(r Request) (Reply, error) { return c.Call(ctx, t, r) })
}

func (w *world) Capabilities(_ context.Context, port string) Capabilities {
	return Capabilities{Running: true, Follows: port != w.deaf, Stages: w.folder != nil}
}

func (w *world) Call(ctx context.Context, t ownership.Tenure, r Request) (reply Reply, err error) {
	if w.folder != nil && r.Op != OpSend && r.Op != OpProbe {
		return w.folder.call(ctx, r)
	}
	switch {
	case r.Op == OpProbe:
		reply.Arrival, err = w.Probe(ctx, t, r.Port, r.Message)
	case r.Op != OpSend:
		reply.Arrival = adapterpb.Arrival_ARRIVAL_UNKNOWN
	case r.Growth != nil:
		err = w.DeliverGrowing(ctx, t, r.Port, r.Message, r.Growth)
	default:
		err = w.Deliver(ctx, t, r.Port, r.Message)
	}
	if (err == nil || errors.As(err, new(labAnswer))) && r.WantsResponse && w.response != nil {
		reply.Response = w.response(r.Message)
	}
	return reply, err
}

// DeliverGrowing delivers the message once its content is complete. Here the checksum stands in
// for the content.
func (w *world) DeliverGrowing(ctx context.Context, t ownership.Tenure, port string, m *Message, g *growing.Content) error {
	w.mu.Lock()
	w.followed++
	w.mu.Unlock()
	for {
		now, changed := g.State()
		if now.Broken != nil {
			return Unreachable("content broke off: %v", now.Broken)
		}
		if len(now.SHA256) > 0 {
			whole := proto.CloneOf(m)
			whole.Parts[0].Content = &adapterpb.Part_Inline{Inline: now.SHA256}
			return w.Deliver(ctx, t, port, whole)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ErrInterrupted, ctx.Err())
		}
	}
}

func (w *world) Probe(ctx context.Context, _ ownership.Tenure, port string, m *Message) (adapterpb.Arrival, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.probes++
	if err := w.step(); err != nil {
		return 0, err
	}
	if w.probe != nil {
		return w.probe(port, m), nil
	}
	if slices.Contains(w.arrived[port], m.GetId()) {
		return adapterpb.Arrival_ARRIVAL_ARRIVED, nil
	}
	return adapterpb.Arrival_ARRIVAL_ABSENT, nil
}

// source fakes the location's handler.
type source struct {
	w       *world
	e       *Exchange
	once    sync.Once
	done    chan struct{}
	settled map[string]bool // the settled parts of a mail
}

func (s *source) Done() <-chan struct{} { return s.done }

func (s *source) end() { s.once.Do(func() { close(s.done) }) }

func (s *source) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	select {
	case <-s.done:
		return errors.New("the handler has ended")
	default:
	}
	var answer *adapterpb.FromAdapter
	s.w.mu.Lock()
	switch k := m.GetKind().(type) {
	case *adapterpb.ToAdapter_Take:
		s.w.inspecting = k.Take.GetInspection()
		answer = s.take(k.Take.GetKey())
	case *adapterpb.ToAdapter_Settle:
		if k.Settle.GetAnswer() != nil {
			s.w.answers = append(s.w.answers, k.Settle)
		} else {
			answer = s.settle(k.Settle.GetKey(), k.Settle.GetVerdict())
		}
	case *adapterpb.ToAdapter_Recall:
		s.w.told = append(s.w.told, "recall "+k.Recall.GetKey())
		answer = s.recall(k.Recall.GetKey())
	case *adapterpb.ToAdapter_Pause:
		s.w.told = append(s.w.told, fmt.Sprintf("pause %v", k.Pause.GetPaused()))
	case *adapterpb.ToAdapter_Poll:
		s.w.told = append(s.w.told, "poll")
	}
	reading := s.w.reading
	s.w.mu.Unlock()
	if answer == nil {
		return nil
	}
	go func() {
		if take := m.GetTake(); take != nil && reading > 0 {
			s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Reading{Reading: &adapterpb.Reading{
				Location: "in", Key: take.GetKey(), Available: 1, Part: &adapterpb.Part{Growing: true},
			}}})
			time.Sleep(reading)
		}
		if recall := m.GetRecall(); recall != nil && answer.GetOffer() != nil {
			s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Recalled{Recalled: &adapterpb.Recalled{Location: "in", Key: recall.GetKey()}}})
		}
		s.e.Handle(s, answer)
	}()
	return nil
}

func (s *source) take(key string) *adapterpb.FromAdapter {
	failed := func(e *adapterpb.Error) *adapterpb.FromAdapter {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_ReadFailed{ReadFailed: &adapterpb.ReadFailed{Location: "in", Key: key, Error: e}}}
	}
	if s.w.readFail != nil {
		if e := s.w.readFail(key); e != nil {
			return failed(e)
		}
	}
	content, ok := s.w.items[key]
	if !ok {
		return failed(&adapterpb.Error{Kind: adapterpb.Error_GONE, Text: "no such item"})
	}
	if s.w.once {
		delete(s.w.items, key)
	}
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Content{Content: &adapterpb.Content{
		Location: "in", Key: key, Gone: s.w.tells,
		Parts: []*adapterpb.Part{{ContentType: s.w.itemType, Size: int64(len(content)), Sha256: []byte(content), Content: &adapterpb.Part_Inline{Inline: []byte(content)}}},
	}}}
}

// recall offers an item again, as a broker's handler does with a dead letter.
func (s *source) recall(key string) *adapterpb.FromAdapter {
	failed := &adapterpb.Error{Kind: adapterpb.Error_GONE, Text: "no such dead letter"}
	if s.w.noRecall {
		failed = &adapterpb.Error{Kind: adapterpb.Error_PERMANENT, Text: "this adapter cannot"}
	}
	if _, ok := s.w.items[key]; !ok || s.w.noRecall {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Recalled{Recalled: &adapterpb.Recalled{Location: "in", Key: key, Error: failed}}}
	}
	return offerOf(key, 3)
}

func offerOf(key string, size int64) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
		Location: "in", Item: &adapterpb.Item{Key: key, Size: size},
	}}}
}

func (s *source) settle(key string, v adapterpb.Verdict) *adapterpb.FromAdapter {
	if v == adapterpb.Verdict_VERDICT_FORMER_KEY {
		former, _, _ := strings.Cut(key, "#")
		return offerOf(former, 3)
	}
	s.w.settles++
	if v != adapterpb.Verdict_VERDICT_DELIVERED && !s.w.settleFails {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Location: "in", Key: key}}}
	}
	if s.w.settleFails {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{
			Location: "in", Key: key, Error: &adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED, Text: "no connection"},
		}}}
	}
	if s.w.step() != nil {
		return nil
	}
	if s.w.named && s.w.items[key] == "" {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{
			Location: "in", Key: key, Error: &adapterpb.Error{Kind: adapterpb.Error_GONE},
		}}}
	}
	if s.w.mail && !s.settleTogether(key) {
		return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{
			Location: "in", Key: key, Error: &adapterpb.Error{Kind: adapterpb.Error_BUSY, Text: "1 part is not delivered yet"},
		}}}
	}
	delete(s.w.items, key)
	if s.w.step() != nil {
		return nil // deleted, but the reply is lost
	}
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Location: "in", Key: key}}}
}

// settleTogether reports whether settling this part removes the mail.
func (s *source) settleTogether(key string) bool {
	if s.settled == nil {
		s.settled = map[string]bool{}
	}
	s.settled[key] = true
	if len(s.settled) < len(s.w.items) {
		return false
	}
	clear(s.w.items)
	return true
}

// listUnopened sends the first listing of a handler that has not opened the mail yet.
func (s *source) listUnopened(mails ...string) {
	l := &adapterpb.Listing{Location: "in", Final: true}
	for _, key := range mails {
		l.Items = append(l.Items, &adapterpb.Item{Key: key, Unopened: true})
	}
	s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}})
}

// list sends a listing of the items at the source.
func (s *source) list() { s.listFor(s) }

// listFor is list for a handler that wraps the source.
func (s *source) listFor(handler Link) {
	s.w.mu.Lock()
	l := &adapterpb.Listing{Location: "in", Final: true}
	for key, content := range s.w.items {
		size := int64(len(content))
		if s.w.reading > 0 {
			size = 1 << 20 // adapters report the reading of large items only
		}
		l.Items = append(l.Items, &adapterpb.Item{
			Key: key, Size: size, Kept: s.w.kept, Context: map[string]string{"lane": key[:1]},
		})
		if s.w.named {
			l.Items[len(l.Items)-1].Context["file.name"] = key
		}
	}
	s.w.mu.Unlock()
	slices.SortFunc(l.Items, func(a, b *adapterpb.Item) int {
		return cmp.Or(len(a.Key)-len(b.Key), strings.Compare(a.Key, b.Key))
	})
	s.e.Handle(handler, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}})
}

// fate returns the item's state in the ledger.
func (w *world) fate(key string) pb.Fate_State {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.machine.State().GetLocations()["in"].GetFates()[key].GetState()
}

func (w *world) reason(key string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return unscramble(w.machine.State().GetLocations()["in"].GetFates()[key].GetReason())
}

func (w *world) arrivals(port string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.arrived[port])
}

// arrivedOnce checks that both items have arrived once at each port and have left the source.
func (w *world) arrivedOnce(when string, ports ...string) {
	w.t.Helper()
	for _, port := range ports {
		got := w.arrivals(port)
		if slices.Sort(got); len(got) != 2 || got[0] == got[1] {
			w.t.Errorf("%s: port %s got %v, want two different messages", when, port, got)
		}
	}
	if w.left() != 0 {
		w.t.Errorf("%s: %d items left", when, w.left())
	}
}

func (w *world) left() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.items)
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

// kinds returns the kinds of the recorded events, in order.
func (w *world) kinds() (kinds []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, h := range w.happened {
		kinds = append(kinds, h.Kind)
	}
	return kinds
}

// contents returns the contents that arrived at a port, in order.
func (w *world) contents(port string) (contents []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range w.arrived[port] {
		contents = append(contents, strings.TrimPrefix(w.content[id], "content of "))
	}
	return contents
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
