package delivery

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Deliver sends a message in one step.
//
// Deprecated: Use [Sender.Call].
func (s *Sender) Deliver(ctx context.Context, t ownership.Tenure, port string, m *exchange.Message) error {
	return s.DeliverGrowing(ctx, t, port, m, nil)
}

// DeliverGrowing is like Deliver, for a message whose content is still being read.
//
// Deprecated: Use [Sender.Call].
func (s *Sender) DeliverGrowing(ctx context.Context, t ownership.Tenure, port string, m *exchange.Message, g *growing.Content) error {
	_, err := s.Call(ctx, t, exchange.Request{Port: port, Message: m, Growth: g})
	return err
}

// Probe asks a port whether the message has arrived.
//
// Deprecated: Use [Sender.Call].
func (s *Sender) Probe(ctx context.Context, t ownership.Tenure, port string, m *exchange.Message) (adapterpb.Arrival, error) {
	reply, err := s.Call(ctx, t, exchange.Request{Op: exchange.OpProbe, Port: port, Message: m})
	return reply.Arrival, err
}

// Follows reports whether a port supports growing content.
//
// Deprecated: Use [Sender.Capabilities].
func (s *Sender) Follows(ctx context.Context, port string) bool {
	return s.Capabilities(ctx, port).Follows
}

// StartSend never starts a send.
//
// Deprecated: Use [Sender.Call].
func (s *Sender) StartSend(string, *exchange.Message, func(error)) bool { return false }

// Abilities returns the features that a port currently supports.
//
// Deprecated: Use [Sender.Capabilities].
func (s *Sender) Abilities(ctx context.Context, port string) exchange.Capabilities {
	return s.Capabilities(ctx, port)
}
