package delivery

import (
	"context"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// This file handles broker messages without an ID. intake/redeliveries.go explains the scheme.

// errReclaimed ends the delivery of a message that its broker will redeliver under another key.
var errReclaimed = fmt.Errorf("the broker has taken the message back: %w", errEnded)

const reasonRedelivered = "the broker redelivered a message without an ID, and this port may already have a message with the same content"

// Reclaim keeps the message from reaching further ports. Unlike Drain, it does not end the waits: they
// pause the location during an outage, so that the broker does not redeliver a message until it drops it.
func (d *Delivery) Reclaim() { d.halt.reclaimed.Store(true) }

// isUnwanted reports whether to skip an attempt because the broker has reclaimed the message. A port that
// is down still needs it as a trial, because the paused location has no other messages. If that port
// stages, the trial is not published.
func (s *portSend) isUnwanted(port *ports.Port) bool {
	if !s.halt.reclaimed.Load() {
		return false
	}
	downSince, _ := port.Breaker.Outage()
	return downSince.IsZero()
}

// repeatsOriginal reports whether one of the message's own ports may already have it from an earlier
// delivery by the broker.
func (f *fanOut) repeatsOriginal(port string) bool {
	reached := func(original *pb.Fate) bool { return items.MayHaveReached(original, port) }
	return slices.ContainsFunc(f.originals, reached) && slices.Contains(f.fate.current().GetPending(), port)
}

// suspendRepeat applies in_doubt: suspend to a message that may repeat an original.
func (s *portSend) suspendRepeat() error {
	if !s.doubt.repeat || !s.doubt.suspends(s.ports.Policy(s.port)) {
		return nil
	}
	reason := fmt.Sprintf("send port %q: %s, and in_doubt is suspend; check the destination, then resume or discard the message", s.port, reasonRedelivered)
	return &suspension{reason: reason, final: true}
}

// reportRepeat reports a message that may repeat an original, once.
func (s *portSend) reportRepeat(ctx context.Context) error {
	if !s.doubt.repeat || s.doubt.repeatReported {
		return nil
	}
	if err := s.reportDuplicate(ctx, reasonRedelivered+"; have the sender set a message ID to prevent this"); err != nil {
		return err
	}
	s.doubt.repeatReported = true
	return nil
}
