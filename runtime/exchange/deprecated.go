package exchange

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Tenure is one term of ownership of a group.
//
// Deprecated: Use [ownership.Tenure].
type Tenure = ownership.Tenure

// Growth tracks the progress of content that is still being read.
//
// Deprecated: Pass along [Request.Growth] without naming its type.
type Growth = growing.Content

// Delivering is a [Deliverer] without StartSend.
//
// Deprecated: Implement [BatchCaller] and set Config.BatchCaller.
type Delivering interface {
	Deliver(ctx context.Context, t Tenure, port string, m *Message) error
	Probe(ctx context.Context, t Tenure, port string, m *Message) (adapterpb.Arrival, error)
	Follows(ctx context.Context, port string) bool
	DeliverGrowing(ctx context.Context, t Tenure, port string, m *Message, g *Growth) error
}

// Deliverer sends messages through send ports, regardless of which node they run on. Deliver
// returns nil once the port has confirmed the message. An *AdapterError comes from the adapter.
// After ErrInterrupted, the message may or may not have arrived.
//
// Deprecated: Implement [BatchCaller], which can also stage.
type Deliverer interface {
	Deliver(ctx context.Context, t ownership.Tenure, port string, m *Message) error
	// StartSend is no longer called.
	StartSend(port string, m *Message, done func(error)) (started bool)
	Probe(ctx context.Context, t ownership.Tenure, port string, m *Message) (adapterpb.Arrival, error)
	// Follows reports whether the port supports growing content. DeliverGrowing is like Deliver,
	// for a message whose content is still being read.
	Follows(ctx context.Context, port string) bool
	DeliverGrowing(ctx context.Context, t ownership.Tenure, port string, m *Message, g *growing.Content) error
}

// deliveringCaller is a PortCaller whose ports cannot stage.
type deliveringCaller struct{ Delivering }

func (c deliveringCaller) Abilities(ctx context.Context, port string) Abilities {
	return Abilities{Running: true, Follows: c.Follows(ctx, port)}
}

func (c deliveringCaller) Call(ctx context.Context, t Tenure, r Request) (reply Reply, err error) {
	switch {
	case r.Op == OpProbe:
		reply.Arrival, err = c.Probe(ctx, t, r.Port, r.Message)
	case r.Op != OpSend:
		reply.Arrival = adapterpb.Arrival_ARRIVAL_UNKNOWN
	case r.Growth != nil:
		err = c.DeliverGrowing(ctx, t, r.Port, r.Message, r.Growth)
	default:
		err = c.Deliver(ctx, t, r.Port, r.Message)
	}
	return reply, err
}

// withDeprecated translates the deprecated fields into their replacements.
func (c Config) withDeprecated() Config {
	switch {
	case c.Caller != nil:
	case c.Deliverer != nil:
		c.Caller = deliveringCaller{c.Deliverer}
	case c.Delivery != nil:
		c.Caller = deliveringCaller{c.Delivery}
	}
	if c.BatchCaller == nil {
		c.BatchCaller = singleCaller{c.Caller}
	}
	return c
}

// Abilities are the optional features of a send port.
//
// Deprecated: Use [Capabilities].
type Abilities = Capabilities

// PortCaller calls send ports with one request at a time.
//
// Deprecated: Implement [BatchCaller] and set Config.BatchCaller.
type PortCaller interface {
	Abilities(ctx context.Context, port string) Abilities
	Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error)
}

// singleCaller is a BatchCaller that makes one call for each request.
type singleCaller struct{ PortCaller }

func (c singleCaller) Capabilities(ctx context.Context, port string) Capabilities {
	return c.Abilities(ctx, port)
}

func (c singleCaller) CallBatch(ctx context.Context, t Tenure, batch []Request) []Result {
	return CallEach(batch, func(r Request) (Reply, error) { return c.Call(ctx, t, r) })
}
