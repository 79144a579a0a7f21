package delivery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Steps run again whenever an item is picked up again, and the deployment may have changed them.
// The current steps are used if nothing of the item has been sent, or if they split it into the
// same parts as before. Otherwise the item finishes with the steps that it began with.

// processing is the result of a location's steps for one delivery. Either m or parts is set.
type processing struct {
	// m is the message to route and send, and output describes it if the steps have changed it.
	m      *Message
	output *pb.Output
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

// process runs the location's steps and sets d.steps. It returns an error if it suspends the item.
func (d *Delivery) process(ctx context.Context) error {
	fate := d.currentFate()
	if d.skipsSteps {
		return d.runSteps(ctx, nil, 0)
	}
	if f := locationFailure(fate); f.GetStep() != "" && slices.Contains(fate.GetPending(), f.GetPort()) {
		return d.runSteps(ctx, nil, 0) // the failed_to port gets the original
	}
	before := fate.GetParts()
	err := d.runSteps(ctx, d.cfg.Steps, d.cfg.StepsID)
	if err == nil && !bytes.Equal(d.steps.digest(), before.GetDigest()) && items.IsPartlySent(fate) {
		err = d.runEarlierSteps(ctx, fate)
	}
	if failure := (*pipeline.Failure)(nil); errors.As(err, &failure) {
		d.steps.m = d.m
		return d.fail(ctx, failureOf(failure))
	}
	if err == nil && d.steps.parts == nil && before.IsSplit() {
		err = d.fate.commit(ctx, partsChange(&pb.Parts{Serial: before.GetSerial() + 1}, nil, d.steps.id))
	}
	return err
}

// runSteps sets d.steps to the result of steps, which may be nil.
func (d *Delivery) runSteps(ctx context.Context, steps ports.Pipeline, id uint64) error {
	d.steps.room.Free()
	d.steps, d.sends.source = processing{id: id}, nil
	if steps == nil {
		d.steps.m = d.m
		return nil
	}
	result, room, err := d.runner.run(ctx, steps, d.m, d.cfg.SkipBadParts)
	if d.steps.room = room; err != nil {
		return err
	}
	d.journal.at(AtProcessed)
	d.journal.recordCounts("", result)
	if result.Split {
		d.steps.parts = &partSet{digest: result.Digest, count: result.Count, outcomes: result.Outcomes()}
		return nil
	}
	only, err := result.Only()
	d.journal.recordProcessed("", d.m, only.Message)
	switch {
	case err != nil:
		return err
	case only.Dropped != "":
		d.steps.parts = noParts(only.Dropped)
	case sameOutput(outputOf(d.m), outputOf(only.Message)):
		d.steps.m = only.Message
	default:
		d.steps.m, d.steps.output, d.sends.source = only.Message, outputOf(only.Message), d.m
	}
	return nil
}

// runEarlierSteps processes a partly sent item with the steps that it began with.
func (d *Delivery) runEarlierSteps(ctx context.Context, fate *pb.Fate) error {
	id, parts := fate.GetSteps(), fate.GetParts()
	sent := "the item may already have been sent as a whole"
	if parts.IsSplit() {
		sent = fmt.Sprintf("%d of the item's %d parts are finished", parts.Finished(), parts.GetCount())
	}
	if id != d.cfg.StepsID {
		var steps ports.Pipeline
		if find := d.cfg.EarlierSteps; id != 0 && find != nil {
			var release func()
			if steps, release = find(id); steps != nil {
				defer release()
			}
		}
		if id != 0 && steps == nil {
			return d.suspendFor(ctx, sent+", but the current steps split it differently, and no retained deployment has the earlier steps; deploy those again and resume the message, or discard it")
		}
		if err := d.runSteps(ctx, steps, id); err != nil || bytes.Equal(d.steps.digest(), parts.GetDigest()) {
			return err
		}
	}
	return d.suspendFor(ctx, sent+", but its steps now produce different parts, so continuing could lose or duplicate some; "+
		"make the steps produce the same parts in every run and resume the message, or discard it and submit the missing parts again")
}

// reprocess returns the message by which a known item would be routed now, or nil if there is none.
func (d *Delivery) reprocess(ctx context.Context) (*Message, error) {
	if d.steps.m != nil {
		return d.steps.m, nil
	}
	err := d.runSteps(ctx, d.cfg.Steps, d.cfg.StepsID)
	if errors.As(err, new(*pipeline.Failure)) {
		return nil, nil
	}
	return d.steps.m, err
}
