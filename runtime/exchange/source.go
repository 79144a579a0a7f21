package exchange

import (
	"context"
	"fmt"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// answerLimit bounds the wait for an adapter's answer. The SDK ends every call of an adapter
	// within an hour, so a later answer is not to be expected.
	answerLimit = 70 * time.Minute
	// lastAnswerLimit bounds the wait for a handler that still runs when the exchange ends.
	lastAnswerLimit = time.Second
)

// sourceLink asks the source's handler about one item. The receiver passes the answers to reply.
type sourceLink struct {
	link    Link
	replies chan *adapterpb.FromAdapter
}

func newSourceLink(link Link) sourceLink {
	return sourceLink{link: link, replies: make(chan *adapterpb.FromAdapter, 4)}
}

// reply does not block.
func (s *sourceLink) reply(m *adapterpb.FromAdapter) {
	select {
	case s.replies <- m:
	default: // more answers than requests
	}
}

// ask sends a request and waits for the answer.
func (s *sourceLink) ask(ctx context.Context, m *adapterpb.ToAdapter) (*adapterpb.FromAdapter, error) {
	for len(s.replies) > 0 {
		<-s.replies // a late answer to an earlier delivery of the item
	}
	if err := s.link.Send(ctx, m); err != nil {
		return nil, fmt.Errorf("source's handler: %w: %w", ErrInterrupted, err)
	}
	return s.answer(ctx)
}

func (s *sourceLink) answer(ctx context.Context) (*adapterpb.FromAdapter, error) {
	limit := time.NewTimer(answerLimit)
	defer limit.Stop()
	select {
	case reply := <-s.replies:
		return reply, nil
	case <-s.link.Done():
		return s.lastAnswer(fmt.Errorf("source's handler ended: %w", ErrInterrupted))
	case <-limit.C:
		return nil, fmt.Errorf("source's handler has not answered for %v: %w", answerLimit, ErrInterrupted)
	case <-ctx.Done():
		return s.lastAnswer(ctx.Err())
	}
}

// lastAnswer returns an answer that arrived although the wait for it ended with err: the answer may
// contain the only copy of an item that its source gives once. Handlers end before their
// exchange, so there is rarely anything to wait for.
func (s *sourceLink) lastAnswer(err error) (*adapterpb.FromAdapter, error) {
	limit := time.NewTimer(lastAnswerLimit)
	defer limit.Stop()
	select {
	case reply := <-s.replies:
		return reply, nil
	case <-s.link.Done():
	case <-limit.C:
	}
	select {
	case reply := <-s.replies:
		return reply, nil
	default:
		return nil, err
	}
}
