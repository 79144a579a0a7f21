package mq

import (
	"context"
	"errors"

	"github.com/fairlead-io/fairlead/sdk"
)

var _ sdk.BacklogCounter = (*Source)(nil)

// Backlog implements sdk.BacklogCounter for a Receiver that does. It opens no connection of its own.
func (s *Source) Backlog(ctx context.Context) (sdk.Backlog, error) {
	ses := s.receiving.Load()
	if ses == nil {
		return sdk.Backlog{}, errors.New("not connected")
	}
	counter, ok := ses.in.(sdk.BacklogCounter)
	if !ok {
		return sdk.Backlog{}, errors.ErrUnsupported
	}
	return counter.Backlog(ctx)
}
