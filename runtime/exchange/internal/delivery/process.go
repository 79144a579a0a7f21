package delivery

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Steps run again whenever an item is picked up again, and the deployment may have changed them.
// The current steps are used if nothing of the item has been sent, or if they split it into the
// same parts as before. Otherwise the item finishes with the steps that it began with.

// processing runs a location's steps for one delivery, and holds their result. Either m or parts is set.
type processing struct {
	cfg    *Config
	runner *stepRunner
	// ofCall means that the item is a call, so the steps are response steps.
	ofCall bool

	// m is the message to route and send. If the steps have changed it, output describes it and source
	// is their input.
	m, source *Message
	output    *pb.Output
	// parts is the result for an item that was split or dropped.
	parts *partSet
	// id is the StepsID of the steps that ran.
	id uint64
	// failure is set if the message goes to the location's failed_to port.
	failure *pb.MessageFailure
	room    *spool.Reservation
}

// digest identifies how the item was split. It is nil if it continues as one message.
func (p *processing) digest() []byte {
	if p.parts == nil {
		return nil
	}
	return p.parts.digest
}

// process runs the location's steps, or a port's response steps, and sets d.steps. It returns an error if it
// suspends the item.
func (d *Delivery) process(ctx context.Context) error {
	if d.call == nil {
		return d.runSteps(ctx)
	}
	if err := d.processCall(ctx, d.call); err != nil || !d.repeated {
		return err
	}
	if err := d.rerouteResult(ctx); err != nil {
		return err
	}
	return d.reportChangedResult(ctx)
}

func (d *Delivery) runSteps(ctx context.Context) error {
	fate := d.fate.current()
	if d.skipsSteps || pendingFailure(fate).GetStep() != "" { // the failed_to port gets the original
		return d.steps.run(ctx, d.m, nil, 0)
	}
	before := fate.GetParts()
	err := d.steps.run(ctx, d.m, d.cfg.Steps, d.cfg.StepsID)
	splitDiffers := err == nil && !bytes.Equal(d.steps.digest(), before.GetDigest())
	if splitDiffers && items.IsPartlySent(fate) {
		var whySuspend string
		whySuspend, err = d.steps.runEarlier(ctx, d.m, fate)
		if whySuspend != "" {
			return d.suspendFor(ctx, because(reasons.Changed, whySuspend))
		}
	}
	if failure, ok := errors.AsType[*pipeline.Failure](err); ok {
		d.steps.m = d.m
		if d.steps.ofCall {
			port := d.m.GetContext()[itemcontext.ResponsePort]
			reason := fmt.Sprintf("send port %q: response %v", port, failure)
			if d.fate.parent == nil { // otherwise endChain says what resuming does
				reason += "; resuming the message runs the steps again, but not the call"
			}
			return d.suspendFor(ctx, because(reasons.ChainFailed, reason))
		}
		return d.fail(ctx, failure)
	}
	noLongerSplit := d.steps.parts == nil && before.IsSplit()
	if err == nil && noLongerSplit {
		err = d.fate.commit(ctx, partsChange(&pb.Parts{Serial: before.GetSerial() + 1}, nil, d.steps.id))
	}
	return err
}

// run replaces the result with that of steps, which may be nil.
func (p *processing) run(ctx context.Context, m *Message, steps ports.Pipeline, id uint64) error {
	p.room.Free()
	*p = processing{cfg: p.cfg, runner: p.runner, ofCall: p.ofCall, id: id}
	options := pipeline.Options{SkipBadParts: p.cfg.SkipBadParts}
	if p.ofCall {
		m, options.Request = splitCall(m)
	}
	if steps == nil {
		p.m = m
		return nil
	}
	rec := p.runner.recorder
	rec.found = manifest.Findings{}
	result, room, err := p.runner.run(ctx, steps, m, options)
	p.room = room
	if err != nil {
		rec.found = rec.recordFailure("", m, err)
		return err
	}
	rec.at(AtProcessed)
	rec.recordCounts("", result)
	if result.Split {
		rec.found.PartsExamined = !result.Unexamined
		rec.found.Examined = rec.found.PartsExamined && result.Count == 0
		if p.cfg.ArchiveAll {
			rec.found.PartsWithOutputs = result.Count
		}
		p.parts = &partSet{digest: result.Digest, count: result.Count, outcomes: result.Outcomes()}
		return nil
	}
	only, err := result.Only()
	rec.found = manifest.Findings{Properties: rec.recordProcessed("", m, only.Message), Examined: true}
	switch {
	case err != nil:
		return err
	case only.Dropped != "":
		p.parts = noParts(only.Dropped)
	case sameOutput(outputOf(m), outputOf(only.Message)):
		p.m = only.Message
	default:
		p.m = only.Message
		p.output = outputOf(only.Message)
		p.source = m
	}
	return nil
}

// runEarlier processes a partly sent item with the steps that it began with.
func (p *processing) runEarlier(ctx context.Context, m *Message, fate *pb.Fate) (whySuspend string, _ error) {
	id := fate.GetSteps()
	parts := fate.GetParts()
	sent := "the item may already have been sent as a whole"
	if parts.IsSplit() {
		sent = fmt.Sprintf("%d of the item's %d parts are finished", parts.Finished(), parts.GetCount())
	}
	if id != p.cfg.StepsID {
		var steps ports.Pipeline
		if find := p.cfg.EarlierSteps; id != 0 && find != nil {
			var release func()
			steps, release = find(id)
			if steps != nil {
				defer release()
			}
		}
		if id != 0 && steps == nil {
			return sent + ", but the current steps split it differently, and no retained deployment has the earlier steps; deploy those again and resume the message, or discard it", nil
		}
		if err := p.run(ctx, m, steps, id); err != nil || bytes.Equal(p.digest(), parts.GetDigest()) {
			return "", err
		}
	}
	return sent + ", but its steps now produce different parts, so continuing could lose or duplicate some; " +
		"restore their earlier plugin or settings if an upgrade has changed them, or make the steps produce the same parts in every run; then resume the message, or discard it and submit the missing parts again", nil
}

// reprocess returns the message by which a known item would be routed now, or nil if there is none.
func (p *processing) reprocess(ctx context.Context, m *Message) (*Message, error) {
	if p.m != nil {
		return p.m, nil
	}
	err := p.run(ctx, m, p.cfg.Steps, p.cfg.StepsID)
	if errors.As(err, new(*pipeline.Failure)) {
		return nil, nil
	}
	return p.m, err
}

// stepRunner runs the steps of a location or port for one message.
type stepRunner struct {
	recorder *recorder
	fate     *itemFate
	halt     *halt
	spool    *spool.Spool
	warned   atomic.Bool // the log says that the steps cannot run
	// scheduler is nil unless the location's window depends on the steps.
	scheduler Scheduler
	// isOutdated, if not nil, reports whether a deployment has replaced the steps that run waits for.
	isOutdated func() bool
}

// stepsUnavailable means that steps cannot run now, for example because a program is missing or a
// counter is on hold.
type stepsUnavailable struct{ error }

// run is like try, but waits while the steps cannot run: returning the item to a broker would use up
// its delivery limit.
func (r *stepRunner) run(ctx context.Context, steps ports.Pipeline, m *Message, o pipeline.Options) (*pipeline.Result, *spool.Reservation, error) {
	for tries := 0; ; tries++ {
		result, room, err := r.try(ctx, steps, m, o)
		if !errors.As(err, new(stepsUnavailable)) {
			return result, room, err
		}
		if err := r.halt.sleep(ctx, ports.OutageDelay(tries)); err != nil {
			return nil, nil, err
		}
		if r.isOutdated != nil && r.isOutdated() {
			return nil, nil, errStepsChanged
		}
	}
}

// try runs steps on a message once. The caller must free the reservation.
func (r *stepRunner) try(ctx context.Context, steps ports.Pipeline, m *Message, o pipeline.Options) (*pipeline.Result, *spool.Reservation, error) {
	room := r.spool.Scratch()
	o.Dir = room.Dir()
	o.MaxBytes = r.spool.Budget()
	var result *pipeline.Result
	err := room.Guard(ctx, func(ctx context.Context) (err error) {
		result, err = steps.Run(ctx, m, o)
		return err
	})
	isPlain := err == nil && result.Pure && !result.Split
	if !isPlain && r.scheduler != nil {
		r.scheduler.Narrow()
	}
	if err == nil {
		room.Grow(result.Bytes)
		return result, room, nil
	}
	room.Free()
	if ctx.Err() != nil || errors.As(err, new(*pipeline.Failure)) {
		return nil, nil, cmp.Or(ctx.Err(), err)
	}
	if !r.warned.Swap(true) {
		r.recorder.log().Warn("cannot run steps; retrying", "error", err)
	}
	r.recorder.to.Status.Note(r.recorder.name(), err)
	r.recorder.noteUndelivered(because(cmp.Or(reasons.CodeOf(err), reasons.Steps), err.Error()))
	r.halt.waited.Store(true)
	return nil, nil, stepsUnavailable{err}
}
