package exchange

import (
	"context"
	"fmt"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// answerTimeout is how long to wait for an adapter's reply. The SDK ends every adapter call
	// within an hour, so no reply is expected after that.
	answerTimeout = 70 * time.Minute
	// lastAnswerTimeout is how long to wait for a handler that is still running when the
	// exchange stops.
	lastAnswerTimeout = time.Second
)

// sourceLink sends requests about one item to the source's handler. The receiver passes the
// responses to reply.
type sourceLink struct {
	link    Link
	replies chan *adapterpb.FromAdapter
}

func newSourceLink(link Link) sourceLink {
	return sourceLink{link: link, replies: make(chan *adapterpb.FromAdapter, 4)}
}

// reply passes a response to the waiting request. It does not block.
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
		return nil, fmt.Errorf("source handler: %w: %w", ErrInterrupted, err)
	}
	return s.answer(ctx)
}

func (s *sourceLink) answer(ctx context.Context) (*adapterpb.FromAdapter, error) {
	limit := time.NewTimer(answerTimeout)
	defer limit.Stop()
	select {
	case reply := <-s.replies:
		return reply, nil
	case <-s.link.Done():
		return s.lastAnswer(fmt.Errorf("source handler exited: %w", ErrInterrupted))
	case <-limit.C:
		return nil, fmt.Errorf("source handler did not respond within %v: %w", answerTimeout, ErrInterrupted)
	case <-ctx.Done():
		return s.lastAnswer(ctx.Err())
	}
}

// lastAnswer returns a reply that arrived even though the wait ended with err. The reply may
// contain the only copy of a read-once item. Handlers stop before their exchange does, so there
// is rarely anything to wait for.
func (s *sourceLink) lastAnswer(err error) (*adapterpb.FromAdapter, error) {
	limit := time.NewTimer(lastAnswerTimeout)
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
