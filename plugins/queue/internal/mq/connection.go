package mq

import (
	"context"
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/sdk"
)

// Pinger is a Sender that can test its target without sending a message.
type Pinger interface {
	// Ping makes a round trip to the broker. It needs no permission that Publish does not need.
	Ping(ctx context.Context) error
}

var _ sdk.ConnectionChecker = (*Sink)(nil)

// CheckConnection implements sdk.ConnectionChecker.
func (s *Sink) CheckConnection(ctx context.Context) error {
	if s.choosesTopics() {
		ctx, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
		defer cancel()
		_, err := s.broker.Look(ctx, Target{Templated: true})
		return err
	}
	to, err := s.out.sender(ctx)
	if err != nil {
		return err
	}
	p, ok := to.(Pinger)
	if !ok {
		return errors.ErrUnsupported
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
	defer cancel()
	return p.Ping(ctx)
}

// Full classifies the error for a message of this size that a full queue has refused. capacity is
// the queue's limit in bytes, or 0 if unknown. A message that could fit is not at fault, even if
// others get the room that a slow consumer frees.
func Full(err error, size, capacity int64) error {
	if capacity > 0 && size > capacity {
		return sdk.TooLarge(fmt.Errorf("%w; the message needs %d bytes, but the whole queue is limited to %d; raise the limit, or add a claim_check to the port", err, size, capacity), 0)
	}
	return sdk.Throttled(err, 0)
}
