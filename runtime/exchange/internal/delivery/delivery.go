package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/contract/settling"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var (
	errGone = errors.New("the item is no longer at the source")
	// errEnded ends a delivery without settling the item and without a retry.
	errEnded  = errors.New("ended")
	errParked = errors.New("too many messages are waiting")
)

// Delivery moves one item from its origin to its ports. Each step is committed before the next
// begins, so a new owner resumes at the same step.
type Delivery struct {
	cfg      *Config
	job      items.Job
	origin   origin
	halt     *halt // the parts of an item share its halt and activity
	activity *activity

	recorder     recorder
	fate         itemFate
	reader       reader
	copy         keptCopy
	runner       stepRunner
	caller       portCaller
	responses    responses
	sends        fanOut
	choice       portChoice
	predecessors predecessors

	// The origin sets these. call is nil unless the message takes response steps and routes.
	skipsSteps          bool
	yieldsDuringRemoval bool
	call                *call
	// repeated means that the message is a response that replaces an earlier one.
	repeated bool
	// unverifiedLookup is the port that gave this response, if it should equal an earlier one that has no hash.
	unverifiedLookup string

	// m is the message. It is set once the content has been read or has started streaming.
	m      *Message
	stream *stream
	// steps holds the result of running the location's steps on m.
	steps         processing
	repeatNoticed bool // see items.Outcome
}

// New returns the delivery for a job. session must stay open until the delivery has finished.
func New(cfg *Config, job items.Job, session *sources.Session) *Delivery {
	h := newHalt()
	a := &activity{key: job.Key(), scheduler: cfg.Scheduler, halt: h, limited: cfg.Router.HasRoutes() || job.SharesSlots, attempts: job.Attempts}
	d := newReading(cfg, job, session, h, a)
	d.sends.settling = settling.Response{SettleAfter: cfg.SettleAfter, OnEveryNode: cfg.Shared}
	return d
}

// newReading returns a delivery that takes the whole sequence.
func newReading(cfg *Config, job items.Job, session *sources.Session, h *halt, a *activity) *Delivery {
	if isCall(job.Candidate) {
		cfg = cfg.forCall(job.Item)
	}
	d := newDelivery(cfg, job, h, a)
	d.recorder.versionOf = items.VersionOf(job.Candidate)
	d.recorder.fresh = job.Fate == nil
	d.recorder.uncounted = job.Fate == nil
	d.fate.transient = cfg.AtLeastOnce && job.Fate == nil && !job.Item.GetKept()
	if job.InGap {
		d.fate.enterGap(job.Candidate)
	}
	d.recorder.stableID = job.Fate == nil && job.Item.GetStableId()
	d.sends.stayedInOrder = cfg.Ordered && job.Fate != nil && job.Fate.GetSuspensions() == 0
	d.reader = reader{recorder: &d.recorder, session: session, spool: cfg.Spool, claims: cfg.Claims}
	d.copy = keptCopy{recorder: &d.recorder, fate: &d.fate, store: &cfg.Store, ports: &cfg.Ports}
	d.setOrigin(job.Candidate, session)
	return d
}

// newDelivery connects the components that route and send a message.
func newDelivery(cfg *Config, job items.Job, h *halt, a *activity) *Delivery {
	d := &Delivery{cfg: cfg, job: job, halt: h, activity: a}
	rec := &d.recorder
	fate := &d.fate
	d.recorder = recorder{to: &cfg.Observers, item: job.Item, sourceItem: job.Item, id: job.Fate.GetMessageId(), pickedUp: pickupTime(job.Fate)}
	d.fate = itemFate{recorder: rec, store: &cfg.Fates, content: cfg.Store.Store, ports: cfg.Ports.Set, token: job.Token, committed: job.Fate, inDoubt: job.InDoubt}
	d.runner = stepRunner{recorder: rec, fate: fate, halt: h, spool: cfg.Spool}
	if job.Unweighed {
		d.runner.scheduler = cfg.Scheduler
	}
	d.steps = processing{cfg: cfg, runner: &d.runner}
	d.choice = portChoice{router: cfg.Router}
	d.predecessors = predecessors{recorder: rec, fate: fate, ports: &cfg.Ports}
	d.caller = portCaller{recorder: rec, fate: fate, ports: &cfg.Ports}
	d.responses = responses{recorder: rec, fate: fate, ports: &cfg.Ports, store: &cfg.Store, spool: cfg.Spool, lane: job.Lane, senders: cfg.Senders}
	d.sends = fanOut{
		cfg: cfg, recorder: rec, fate: fate, halt: h, ports: &cfg.Ports, activity: a,
		runner: &d.runner, caller: &d.caller, responses: &d.responses, originals: job.Originals, backlog: job.Backlog,
		freePorts: job.FreePorts,
	}
	return d
}

// Drain ends the delivery's waits. Calls that have reached a port continue.
func (d *Delivery) Drain() { d.halt.signal(items.ErrDraining) }

// DrainExceptResults is like Drain, but lets the results of the item's calls continue.
func (d *Delivery) DrainExceptResults() { d.halt.close(items.ErrDraining) }

// Park is like Drain, for an item that this owner will pick up again when its wait is over.
func (d *Delivery) Park() { d.halt.signal(errParked) }

// SenderLeft is like Drain, for a request whose sender has disconnected.
// A halt also stops the parts of a split item, so a request with steps is halted only if it has waited.
// Its sender may have closed just its own side of the connection.
func (d *Delivery) SenderLeft() {
	if d.cfg.Steps == nil || d.halt.waited.Load() {
		d.halt.signal(errSenderLeft)
	}
}

// Suspend is like Drain, but suspends the item unless those calls deliver it.
func (d *Delivery) Suspend(reason string) {
	d.halt.signal(&suspension{code: reasons.Operator, reason: reason, final: true})
}

// Missing tells the delivery that a complete listing lacks its item.
func (d *Delivery) Missing(ctx context.Context) { d.copy.handleMissing(ctx) }

// Run delivers the item, and returns once it has released everything that it held.
func (d *Delivery) Run(ctx context.Context) items.Outcome {
	err := d.perform(ctx, d.job.Action)
	smooth := err == nil && d.reader.stayed && !d.halt.waited.Load()
	err = d.retryInLane(ctx, err)
	d.end(ctx, err)
	behind := errors.Is(err, errBehind) || d.job.BeforeTurn && errors.Is(err, errParked)
	return items.Outcome{
		Delivered: d.fate.isDelivered(), Attempts: d.activity.attempts, Smooth: smooth, Confirmed: err == nil,
		RepeatNoticed: d.repeatNoticed, Behind: behind,
	}
}

func (d *Delivery) perform(ctx context.Context, a items.Action) error {
	a, err := d.origin.Begin(ctx, a)
	switch a {
	case items.DeliverNew, items.DeliverRest:
		return d.transfer(ctx)
	case items.ReplaceItem:
		if err := d.forgetDiscarded(ctx); err != nil {
			return fmt.Errorf("forget the discarded message with this key: %w", err)
		}
		return d.transfer(ctx)
	case items.SettleItem:
		return d.settle(ctx)
	}
	return err
}

// transfer is the sequence that every message takes: read, process, route, send and settle.
func (d *Delivery) transfer(ctx context.Context) error {
	for {
		err := d.prepare(ctx)
		if err != nil {
			return err
		}
		if d.steps.parts != nil {
			err = d.sendParts(ctx) // calls send for each part
		} else {
			err = d.send(ctx, d.steps.m)
		}
		if edit, ok := errors.AsType[*editedItem](err); ok {
			if err := d.accept(ctx, edit.content); err != nil {
				return err
			}
			continue
		}
		if err != nil || !d.fate.isDelivered() {
			return err
		}
		d.recorder.at(AtDelivered)
		return d.settle(ctx)
	}
}

// prepare reads the item and runs the location's steps.
func (d *Delivery) prepare(ctx context.Context) error {
	if err := d.sends.awaitReading(ctx, &d.predecessors); err != nil {
		return err
	}
	d.recorder.at(AtOffered)
	if err := d.takeOver(ctx); err != nil {
		return err
	}
	if err := d.predecessors.checkIdle(); err != nil {
		return err
	}
	if d.fate.current().GetUnclear() {
		return d.suspendFor(ctx, because(reasons.InDoubt, reasonUnclearSource))
	}
	if d.m == nil {
		if err := d.renewOvertakenID(ctx); err != nil {
			return err
		}
		d.recorder.recordRetake(&d.fate, d.cfg.Shared)
		if err := d.read(ctx); err != nil {
			return err
		}
		d.recorder.traceReceive(d.fate.current(), d.m)
	}
	if err := d.supersede(ctx); err != nil {
		return err
	}
	if err := d.updateHash(ctx); err != nil {
		return err
	}
	if key, alike := d.deliveredBefore(); alike {
		return d.suspendFor(ctx, because(reasons.InDoubt, "this item was already delivered under the key "+key+" (a mailbox may have been restored, or files touched); resume the message to send it again, or discard it"))
	}
	if d.job.BeforeTurn {
		if err := d.saveForTurn(ctx); err != nil || len(d.job.FreePorts) == 0 {
			return cmp.Or(err, errBehind)
		}
	}
	err := d.process(ctx)
	if err == nil && d.cfg.ArchiveAll && d.stream == nil {
		d.recorder.archiveContent(ctx, d.m)
	}
	large := d.steps.parts != nil || ports.SizeOf(d.m) > spool.InlineMax
	d.activity.hold(max(ports.SizeOf(d.m), ports.SizeOf(d.steps.m)), large)
	return err
}

// send routes a processed message, or one part of it, and sends it to its ports. If it returns nil,
// the message is delivered or suspended.
func (d *Delivery) send(ctx context.Context, m *Message) error {
	if err := d.sends.withdrawEarlyIntent(ctx, &d.choice, m); err != nil {
		return err
	}
	if len(d.fate.current().GetPending()) == 0 {
		if err := d.route(ctx, m); err != nil {
			return errors.Join(err, d.finishReading(ctx))
		}
	}
	return d.sendToPorts(ctx, m)
}

// deliveredBefore returns the key under which a new item's content was already delivered, if any.
func (d *Delivery) deliveredBefore() (key string, alike bool) {
	if d.fate.current() != nil || d.stream != nil {
		return "", false
	}
	return d.cfg.Source.DeliveredAs(d.recorder.item, items.ContentHash(d.m.GetParts()))
}

// retryInLane handles the result of perform. After an error, the item is retried on the next listing or
// offer, or by the next owner. An ordered lane retries in place, because no other item may overtake.
func (d *Delivery) retryInLane(ctx context.Context, err error) error {
	for failures := 0; isFailure(ctx, err); failures++ {
		if err := d.sends.awaitLane(ctx); err != nil {
			return err
		}
		d.recorder.to.Status.Note(d.recorder.name(), err)
		if d.fate.isDelivered() {
			d.recorder.log().Warn("item delivered, but not yet settled at its source", "error", err)
		} else {
			d.recorder.noteUndelivered(reasons.OfError(err))
			d.recorder.log().Warn("item not delivered", "error", err)
		}
		if !d.blocksLane(err) {
			return err
		}
		if d.halt.sleep(ctx, ports.OutageDelay(failures)) != nil {
			return errEnded
		}
		action := d.cfg.Scheduler.NextAction(d.job.Candidate, d.fate.current())
		if action == items.NoAction {
			return errEnded
		}
		err = d.perform(ctx, action)
	}
	return err
}

// isFailure reports whether a delivery that ended with err needs another try.
func isFailure(ctx context.Context, err error) bool {
	if err == nil || ctx.Err() != nil {
		return false
	}
	halted := errors.Is(err, items.ErrDraining) || errors.Is(err, errParked) || errors.Is(err, errSenderLeft)
	return !halted && !errors.Is(err, errEnded)
}

// blocksLane reports whether this item must be retried before the next item in its lane may
// start.
func (d *Delivery) blocksLane(err error) bool {
	if d.halt.reclaimed.Load() {
		return false
	}
	state := d.fate.current().GetState()
	ordered := d.cfg.Ordered || d.job.Lane != ""
	finished := state == pb.Fate_DELIVERED || state == pb.Fate_DISCARDED
	needsNewOffer := errors.Is(err, errGone) || errors.Is(err, ports.ErrInterrupted)
	return ordered && !finished && !needsNewOffer
}

// end releases everything that the delivery holds.
func (d *Delivery) end(ctx context.Context, err error) {
	if err == nil && d.fate.isDelivered() {
		d.cfg.Store.Drop(d.recorder.key())
	}
	decided := d.fate.isDelivered() || d.fate.current().GetState() == pb.Fate_SUSPENDED
	if decided && !d.sends.turn.isAhead() {
		d.cfg.Newest.note(d.recorder.id)
	}
	d.origin.End(ctx, err)
	d.copy.saveIfOnly(ctx)
	d.reader.room.Free()
	d.steps.room.Free()
	d.responses.free()
	d.fate.flushRows(ctx)
	d.fate.unlock(ctx)
}
