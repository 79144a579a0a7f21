package mq

import (
	"context"

	"github.com/fairlead-io/fairlead/sdk"
)

// Starter is a Sender that can have many messages under way without a goroutine for each.
type Starter interface {
	Sender
	// Start is Publish without the wait: it calls done once with what Publish would return, from any
	// goroutine, and bounds the time until then. It returns false if it cannot send now.
	Start(m *Message, done func(error)) (started bool)
}

var _ sdk.AsyncSink = (*Sink)(nil)

// Start implements sdk.Starter.
func (s *Sink) Start(_ context.Context, m *sdk.Message, done func(error)) (started bool) {
	now, _ := s.out.current()
	to, ok := now.(Starter)
	if !ok {
		return false
	}
	out, err := s.withoutBody(m)
	if err == nil {
		err = s.addBody(out, m.Body(), to)
	}
	return err == nil && to.Start(out, done) // Send returns the error
}
