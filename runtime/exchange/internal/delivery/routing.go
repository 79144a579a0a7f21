package delivery

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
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
	unsent := ports
	early := d.sends.turn.isAhead()
	if !early {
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
	d.sends.turn.routed(d.journal.id, ports)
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
		d.journal.recordRouted(ports)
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
	case items.IsCorrection(d.job.Item): // it has had this fate from the start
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
		intended = append(intended, cmp.Or(f.ports.RenamedTo(fate, f.journal.to.Location, port), port))
	}
	now, _ := choice.portsOf(m) // routing reports the error
	slices.Sort(intended)
	if slices.Equal(intended, slices.Sorted(slices.Values(now))) {
		return nil
	}
	return f.forgetEarlyIntent(ctx)
}

func (f *fanOut) forgetEarlyIntent(ctx context.Context) error {
	if err := f.releaseAll(ctx); err != nil {
		return err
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
		d.journal.at(AtRouted)
		reason := "no route matches the message"
		if err != nil {
			reason = "routing failed: " + err.Error()
		} else if len(ports) > 0 {
			return ports, nil
		}
		if err := d.fail(ctx, &pb.MessageFailure{Reason: reason}); err != nil {
			return nil, err
		}
	}
	return []string{d.steps.failure.GetPort()}, nil
}

func (d *Delivery) intent(ports, unsent []string) *pb.FateChange {
	i := &pb.Intend{MessageId: d.journal.id, Ports: ports, Unsent: unsent, Seeds: d.fate.seeds(&d.cfg.Ports, ports)}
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
