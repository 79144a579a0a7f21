package exchange

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/pipeline"
)

// Pipeline runs the processing steps of an endpoint. See [pipeline.Chain.Run].
type Pipeline interface {
	Run(ctx context.Context, m *Message, o pipeline.Options) (*pipeline.Result, error)
}

// Processor transforms a message during delivery. A location's processor runs between reading
// and routing, and a port's processor runs before the send. It returns a complete message with
// the same ID and must not modify m. It runs again after a failover, so it must be
// deterministic. An error suspends the message.
type Processor func(ctx context.Context, m *Message) (*Message, error)

func (p Processor) apply(ctx context.Context, m *Message) (*Message, error) {
	if p == nil {
		return m, nil
	}
	return p(ctx, m)
}
