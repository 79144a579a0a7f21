package exchange

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/growing"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Tenure is one term of ownership of a group.
//
// Deprecated: Use [ownership.Tenure].
type Tenure = ownership.Tenure

// Happening is an entry in a message's history.
//
// Deprecated: Use [Event].
type Happening = Event

// Proposing proposes a command to the ledger's leader.
//
// Deprecated: Use [ProposeFunc].
type Proposing = ProposeFunc

// LocationState describes a receive location.
//
// Deprecated: Use [api.LocationStatus].
type LocationState = api.LocationStatus

// Growth tracks the progress of content that is still being read.
//
// Deprecated: Pass on the value that [Deliverer.DeliverGrowing] receives.
type Growth = growing.Content

// Delivering is a [Deliverer] without StartSend.
//
// Deprecated: Implement [Deliverer] and set Config.Deliverer.
type Delivering interface {
	Deliver(ctx context.Context, t Tenure, port string, m *Message) error
	Probe(ctx context.Context, t Tenure, port string, m *Message) (adapterpb.Arrival, error)
	Follows(ctx context.Context, port string) bool
	DeliverGrowing(ctx context.Context, t Tenure, port string, m *Message, g *Growth) error
}

// blockingDeliverer declines every StartSend, so the exchange falls back to Deliver.
type blockingDeliverer struct{ Delivering }

func (blockingDeliverer) StartSend(string, *Message, func(error)) bool { return false }

// withDeprecated translates the deprecated fields into their replacements.
func (c Config) withDeprecated() Config {
	if c.Deliverer == nil && c.Delivery != nil {
		c.Deliverer = blockingDeliverer{c.Delivery}
	}
	return c
}
