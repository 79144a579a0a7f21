package delivery

import (
	"context"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// fail handles a message on which a step or routing has failed. It sets d.steps.failure if the
// message goes to the location's failed_to port. Otherwise it suspends the message and returns an
// error.
func (d *Delivery) fail(ctx context.Context, f *pb.MessageFailure) error {
	if err := d.sends.awaitLane(ctx); err != nil {
		return err
	}
	text := f.GetReason()
	if f.GetStep() != "" {
		text = (&pipeline.Failure{Step: f.GetStep(), Position: f.GetPosition(), Reason: f.GetReason()}).Error()
	}
	// A message that has ports already stays theirs, until an operator decides otherwise.
	fate := d.fate.current()
	hasPorts := len(fate.GetPending()) > 0 || fate.GetParts().IsSplit()
	canDivert := d.cfg.FailedTo != "" && d.fate.hasProgress()
	if hasPorts || !canDivert {
		return d.suspendFor(ctx, text)
	}
	f.Port = d.cfg.FailedTo
	f.Reason = shortened(f.GetReason())
	d.steps.failure = f
	d.journal.log().Warn("sending message to the failed_to port", "failed_to", f.GetPort(), "reason", text)
	d.journal.addEvent(Event{Kind: "failed", Text: text})
	d.journal.countFailed()
	return nil
}

func failureOf(f *pipeline.Failure) *pb.MessageFailure {
	return &pb.MessageFailure{Step: f.Step, Position: shortened(f.Position), Reason: shortened(f.Reason)}
}

// locationFailure returns the error with which a receive location has sent an item to its failed_to
// port, or nil.
func locationFailure(fate *pb.Fate) *pb.MessageFailure {
	for _, f := range fate.GetFailures() {
		if f.GetFrom() == "" {
			return f
		}
	}
	return nil
}

// pendingFailure is locationFailure for as long as the failed_to port does not have the item.
func pendingFailure(fate *pb.Fate) *pb.MessageFailure {
	if f := locationFailure(fate); slices.Contains(fate.GetPending(), f.GetPort()) {
		return f
	}
	return nil
}

// withFailure returns the message with an error as properties, or m itself if f is nil.
func withFailure(m *Message, f *pb.MessageFailure) *Message {
	if f == nil {
		return m
	}
	properties := maps.Clone(m.GetContext())
	properties[itemcontext.ErrorReason] = f.GetReason()
	properties[itemcontext.ErrorStep] = f.GetStep()
	properties[itemcontext.ErrorPosition] = f.GetPosition()
	properties[itemcontext.ErrorPort] = f.GetFrom()
	return &Message{Id: m.GetId(), Context: properties, Parts: m.GetParts()}
}
