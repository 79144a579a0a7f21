package mq

import (
	"context"

	"github.com/fairlead-io/fairlead/sdk"
)

// AsyncSender is a Sender that can have many messages in flight without a goroutine for each.
type AsyncSender interface {
	Sender
	// Start is the asynchronous form of Publish. It calls done exactly once, from any goroutine
	// and within a bounded time, with the error that Publish would return. It returns false if
	// it cannot send now.
	Start(m *Message, done func(error)) (started bool)
}

var _ sdk.AsyncSink = (*Sink)(nil)

// Start sends a message asynchronously, if the driver supports that and is connected.
func (s *Sink) Start(_ context.Context, m *sdk.Message, done func(error)) (started bool) {
	now, _ := s.out.current()
	to, ok := now.(AsyncSender)
	if !ok {
		return false
	}
	r, err := s.routeOf(m)
	if err != nil || r.to != s.cfg.To {
		return false
	}
	out, err := s.withoutBody(m)
	if err == nil {
		err = s.addBody(out, m.Body(), to)
	}
	if err != nil {
		return false // the fallback to Send reports the error
	}
	out.Destination = r.destination
	return to.Start(out, func(err error) {
		if err == nil {
			m.ReportAnswer(r.address, out.Answer)
		}
		done(err)
	})
}
