package delivery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// route determines the message's ports and commits them with the message ID, before anything is
// sent.
func (d *Delivery) route(ctx context.Context, m *Message) error {
	if err := d.sends.awaitRouting(ctx, &d.choice, m, d.stream == nil); err != nil {
		return err
	}
	d.choice.routes = d.cfg.Router.route.Load()
	ports, err := d.choosePorts(ctx, m)
	if err != nil {
		return err
	}
	d.weigh(m, ports)
	if d.fate.current() == nil && d.fate.skipsLedger() && d.sends.hasChain(ports) {
		d.fate.record() // even at least once, a completed call is not repeated
	}
	unsent := ports
	early := d.sends.turn.isAhead()
	if !early && !d.job.BeforeTurn {
		unsent = d.sends.deferred(ctx, ports)
	}
	changes, recorded, err := d.plan(ctx, ports, unsent, early)
	if err != nil {
		return err
	}
	for _, done := range recorded {
		defer done()
	}
	if err := d.fate.commit(ctx, changes...); err != nil {
		for _, c := range changes {
			d.caller.leaveMarker(ctx, c.GetProgress().GetPort(), c.GetProgress().GetMarker(), "")
		}
		return d.intentFailed(err)
	}
	d.sends.turn.routed(d.recorder.id, ports)
	return nil
}

// plan returns the changes that record the message's intent. The functions in recorded belong to the
// batch markers of the unsent ports, and must be called after the commit.
func (d *Delivery) plan(ctx context.Context, ports, unsent []string, early bool) (changes []*pb.FateChange, recorded []func(), _ error) {
	if err := d.stopLoop(ctx, ports); err != nil {
		return nil, nil, err
	}
	have, err := d.predecessors.carryOver(d.m, ports)
	if err != nil {
		return nil, nil, d.suspendOn(ctx, err)
	}
	if d.stream == nil { // a streamed item records this later, so that its history starts with "received"
		d.recorder.recordRouted(ports, have)
	}
	d.choice.routed = true
	if d.wasNeverRouted() {
		d.fate.clearDoubt()
	}
	changes = append(changes, d.intent(ports, unsent))
	for _, port := range unsent {
		marker := ""
		if d.job.Backlog && len(have) == 0 {
			var done func()
			marker, done = d.sends.joinMarker(ctx, port)
			recorded = append(recorded, done)
		}
		if marker != "" || early {
			change := d.fate.progress(port, pb.Progress_UNSENT, "")
			change.GetProgress().Marker = marker
			change.GetProgress().Early = early
			changes = append(changes, change)
		}
	}
	changes = append(changes, d.fate.gapProgress(ports)...)
	for _, port := range have {
		changes = append(changes, d.cfg.Ports.DeliveredTo(port))
	}
	return changes, recorded, nil
}

// wasNeverRouted reports whether the message's fate proves that it has never had a port, for example
// because it was suspended as unreadable.
func (d *Delivery) wasNeverRouted() bool {
	fate := d.fate.current()
	switch {
	case fate == nil:
		return false
	case d.fate.gap() != pb.FateDetails_NONE, fate.GetParts().IsSplit(): // the fate may lack a send
		return false
	case items.IsCorrection(d.job.Item), items.IsOnlySaved(fate): // it has had this fate from the start
	case d.cfg.AtLeastOnce: // the ledger may lack a send
		return false
	case fate.GetKeptOn() != "": // stored content can outlive an earlier fate
		return false
	case len(d.predecessors.fates()) > 0: // other fates record the sends
		return false
	}
	return len(fate.GetPending())+len(fate.GetDelivered())+len(fate.GetProgress()) == 0
}

// withdrawEarlyIntent forgets an intent from before the item's turn if its routes have changed since.
// The message keeps its ID.
func (f *fanOut) withdrawEarlyIntent(ctx context.Context, choice *portChoice, m *Message) error {
	fate := f.fate.current()
	if !items.IsEarly(fate) {
		return nil
	}
	var intended []string
	for _, port := range fate.GetPending() {
		intended = append(intended, cmp.Or(f.ports.RenamedTo(fate, f.recorder.to.Location, port), port))
	}
	now, _ := choice.portsOf(m) // routing reports the error
	slices.Sort(intended)
	if slices.Equal(intended, slices.Sorted(slices.Values(now))) {
		return nil
	}
	if err := f.forgetEarlyIntent(ctx, nil); err != nil {
		return err
	}
	f.recorder.recordDecision(Event{Kind: "taken-again", Text: "its routes have changed"}, tracking.Decision{Withdrawn: fate.GetPending()})
	return nil
}

// forgetEarlyIntent takes the message's end, or nil if it continues.
func (f *fanOut) forgetEarlyIntent(ctx context.Context, end *tracking.Decision) error {
	if err := f.releaseAll(ctx); err != nil {
		return err
	}
	if end != nil {
		f.recorder.queueDecision(nil, end)
	}
	if err := f.fate.commit(ctx, forgetChange()); err != nil {
		return fmt.Errorf("roll back delivery intent: %w", err)
	}
	f.fate.clearDoubt()
	return nil
}

// intentFailed returns the error for an intent that was not committed.
func (d *Delivery) intentFailed(err error) error {
	if was := d.fate.adoptEarlierIntent(err); was != nil {
		d.copy.setID(was.GetMessageId())
		d.m = nil // read the item again, to use the message ID from the ledger
	}
	return fmt.Errorf("commit delivery intent: %w", err)
}

// choosePorts returns at least one port for the message, or suspends it and returns an error.
func (d *Delivery) choosePorts(ctx context.Context, m *Message) ([]string, error) {
	if d.steps.failure == nil {
		ports, err := d.choice.portsOf(m)
		d.recorder.at(AtRouted)
		reason := "no route matches the message"
		if err != nil {
			reason = "routing failed: " + err.Error()
		} else if len(ports) > 0 {
			return ports, nil
		}
		if err := d.fail(ctx, &pipeline.Failure{Reason: reason}); err != nil {
			return nil, err
		}
	}
	return []string{d.steps.failure.GetPort()}, nil
}

func (d *Delivery) intent(ports, unsent []string) *pb.FateChange {
	i := &pb.Intend{MessageId: d.recorder.id, Ports: ports, Unsent: unsent, Seeds: d.fate.seeds(&d.cfg.Ports, ports)}
	change := &pb.FateChange{Change: &pb.FateChange_Intend{Intend: i}}
	if len(ports) > 0 {
		i.Steps = d.steps.id
		i.Output = d.steps.output
		i.Failure = d.steps.failure
	}
	d.origin.Describe(i, d.m)
	return change
}

// portChoice is how one message gets its ports.
type portChoice struct {
	router *Router
	chosen []string // replaces routing
	// routed means that this delivery chose the ports itself, and routes is the function that it used.
	routed bool
	routes *RouteFunc
}

// isOutdated reports whether the routes may have changed while the message waited. A message that
// was merely in flight during a deployment counts as delivered before it.
func (c *portChoice) isOutdated(waited bool) bool {
	return waited && c.routes != c.router.route.Load()
}

// portsOf returns the ports for the delivery's message under the current deployment.
func (c *portChoice) portsOf(m *Message) ([]string, error) {
	if len(c.chosen) > 0 {
		return c.chosen, nil
	}
	return c.router.portsOf(m)
}

// RouteFunc returns the ports for a message's properties.
type RouteFunc = func(properties map[string]string) ([]string, error)

// Router chooses a location's ports under the current deployment. Safe for concurrent use.
type Router struct {
	fixed []string
	route atomic.Pointer[RouteFunc]
}

// NewRouter returns a Router that uses route, or the fixed ports if route is nil.
func NewRouter(fixed []string, route RouteFunc) *Router {
	r := &Router{fixed: fixed}
	if route != nil {
		r.route.Store(&route)
	}
	return r
}

// HasRoutes reports whether the ports depend on the message.
func (r *Router) HasRoutes() bool { return r.route.Load() != nil }

// Replace replaces the routes of a Router that has some.
func (r *Router) Replace(route RouteFunc) {
	if route != nil && r.HasRoutes() {
		r.route.Store(&route)
	}
}

func (r *Router) portsOf(m *Message) ([]string, error) {
	if route := r.route.Load(); route != nil {
		return (*route)(m.GetContext())
	}
	return r.fixed, nil
}

// portsOfParts returns the ports to which any of the parts is routed.
func (r *Router) portsOfParts(parts *partSet) (all []string, _ error) {
	for o, err := range parts.outcomes {
		if err != nil {
			return nil, err
		}
		if o.Dropped == "" && o.Failure == nil {
			to, _ := r.portsOf(o.Message) // a part that cannot be routed needs no port
			all = slices.Compact(slices.Sorted(slices.Values(append(all, to...))))
		}
	}
	return all, nil
}

// LoopGuard follows the messages of a location that may read its own output. In each method,
// properties are those of the item at the source.
type LoopGuard interface {
	// Check returns an error if the item must not go to these ports.
	Check(properties map[string]string, ports []string) error
	// Sending is called before a port gets the item's content.
	Sending(properties map[string]string, port, deliveryID string)
	// Wrote is called when a port reports where it has stored the item.
	Wrote(properties map[string]string, port, written string)
	// Responded is called before a port's response to a message becomes an item.
	Responded(properties map[string]string, port, messageID string)
}

// stopLoop suspends a message that the guard refuses, and then returns an error. The message does not
// go to a failed_to port, which may be part of the loop. Resuming it sends it once more.
func (d *Delivery) stopLoop(ctx context.Context, ports []string) error {
	guard := d.recorder.to.Loops
	if guard == nil || d.fate.wasResumed() {
		return nil
	}
	if err := guard.Check(d.recorder.sourceItem.GetContext(), d.cfg.Ports.Reachable(ports)); err != nil {
		return d.suspendFor(ctx, because(reasons.Loop, err.Error()))
	}
	return nil
}

// wasResumed reports whether the message's item was suspended before.
func (f *itemFate) wasResumed() bool { return f.item().current().GetSuspensions() > 0 }

// Ports may share a stream, a table or a temporary directory, so each delivery of a message needs
// its own ID. The ID is derived from the message ID and a seed. The intent fixes the seeds, so
// later owners, deployments and upgrades cannot change the ID of a send that may have arrived.

// seeds returns the seeds for an intent with the given ports.
func (f *itemFate) seeds(deployed *Ports, ports []string) *pb.DeliverySeeds {
	if fate := f.current(); len(fate.GetPending())+len(fate.GetDelivered()) > 0 {
		return fate.GetSeeds() // an at-least-once message is recorded after its first sends
	}
	seeds := &pb.DeliverySeeds{}
	if round := f.catchUpRound(); round > 0 {
		for _, port := range ports {
			seeds.Set(port, fmt.Sprintf("%s/%d", port, round))
		}
	} else if len(ports) == 1 {
		seeds.Set(ports[0], "")
	}
	if ignores := deployed.IgnoresDeliveryID; ignores != nil {
		for _, port := range deployed.Reachable(ports) {
			if seeds.Of(port) != "" && ignores(port) {
				seeds.Set(port, "")
			}
		}
	}
	return seeds
}

// catchUpRound returns 0, except for a part that may have been finished before and now goes to
// further destinations. Its earlier seeds are gone, so each round has a number to keep them apart.
func (f *itemFate) catchUpRound() uint32 {
	if f.parent == nil {
		return 0
	}
	if item := f.item().current(); len(item.GetPending()) > 0 && ledger.HasPartDeliveries(item) {
		return item.GetSuspensions()
	}
	return 0
}

// withDeliveryID returns m with its delivery ID at a port. It does not modify m, which other
// ports share.
func withDeliveryID(m *Message, fate *pb.Fate, port string) *Message {
	seed := fate.SeedOf(port)
	if seed == "" {
		return m
	}
	own := ports.ShallowCopy(m)
	own.DeliveryId = pipeline.DeliveryID(m.GetId(), seed)
	return own
}
