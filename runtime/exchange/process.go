package exchange

import "context"

// Processor is a content step of the delivery sequence. A location's runs between reading and
// routing, a port's before the message is sent there. It returns a complete message with the same
// ID, and does not modify m. It runs again after a failover, and must then give the same result.
// An error suspends the message.
type Processor func(ctx context.Context, m *Message) (*Message, error)

func (p Processor) apply(ctx context.Context, m *Message) (*Message, error) {
	if p == nil {
		return m, nil
	}
	return p(ctx, m)
}
