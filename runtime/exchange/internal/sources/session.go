package sources

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/internal/crashes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// AnswerTimeout is how long to wait for an adapter's reply. The SDK ends every adapter call
	// within an hour, so no reply is expected after that.
	AnswerTimeout = 70 * time.Minute
	// lastAnswerTimeout is how long to wait for a handler that is still running when the
	// exchange stops.
	lastAnswerTimeout = time.Second
	// slowAfter is longer than a working source needs to remove an item.
	slowAfter = 3 * time.Second
	// openTimeout is how long a listener has to open a spooled response.
	openTimeout = 30 * time.Second
)

// Session sends requests about one item to the source's handler, one at a time.
type Session struct {
	location, key string
	link          ports.Link
	replies       chan *adapterpb.FromAdapter
	growth        atomic.Pointer[growing.Content] // the progress of the current read, if it is wanted
	slow          func()                          // see IfSlow
}

// IfSlow makes the next request call f if its answer takes longer than slowAfter. f runs in the goroutine
// that waits for the answer.
func (s *Session) IfSlow(f func()) { s.slow = f }

// Read returns the item's content. It fills in the location, key and inline limit of t.
func (s *Session) Read(ctx context.Context, t *adapterpb.Take) (*adapterpb.Content, error) {
	content, _, err := s.Stream(ctx, t, nil)
	return content, err
}

// Stream is like Read, but may return as soon as the source has begun to read a large item. g then
// follows the progress, and the caller must call Rest.
func (s *Session) Stream(ctx context.Context, t *adapterpb.Take, g *growing.Content) (*adapterpb.Content, *adapterpb.Reading, error) {
	s.growth.Store(g)
	t.Location = s.location
	t.Key = s.key
	t.InlineMax = spool.InlineMax
	reply, err := s.ask(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: t}})
	content, err := contentOf(reply, err)
	return content, reply.GetReading(), err
}

// Rest waits for the content of a read that has begun.
func (s *Session) Rest(ctx context.Context) (*adapterpb.Content, error) {
	return contentOf(s.answer(ctx))
}

// contentOf returns the content in a source's answer, or its error.
func contentOf(reply *adapterpb.FromAdapter, err error) (*adapterpb.Content, error) {
	if failed := reply.GetReadFailed(); failed != nil {
		err = ports.ErrorOf(failed.GetError())
	}
	return reply.GetContent(), err
}

// Settle tells the source what to do with the item, and waits for its confirmation or refusal.
func (s *Session) Settle(ctx context.Context, v adapterpb.Verdict, reason string) (refusal *adapterpb.Error, err error) {
	reply, err := s.ask(ctx, items.Verdict(s.location, s.key, v, reason, nil))
	return reply.GetSettled().GetError(), err
}

// SettleVersion is Settle for the delivered version of a mutable item.
func (s *Session) SettleVersion(ctx context.Context, digest uint64) (*adapterpb.Settled, error) {
	m := items.Verdict(s.location, s.key, adapterpb.Verdict_VERDICT_DELIVERED, "", nil)
	m.GetSettle().Digest = digest
	reply, err := s.ask(ctx, m)
	return reply.GetSettled(), err
}

// Answer tells the sender of a request its outcome. There is no confirmation to wait for: a sender
// that misses the answer repeats the request.
func (s *Session) Answer(ctx context.Context, v adapterpb.Verdict, reason string, a *adapterpb.Answer) {
	switch m := items.Verdict(s.location, s.key, v, reason, a); {
	case s.link == nil:
	case a.GetResponse().GetSpooled() == nil:
		_ = s.link.Send(ctx, m)
	default: // the file must stay until the handler has opened it
		ctx, cancel := context.WithTimeout(ctx, openTimeout)
		defer cancel()
		_, _ = s.ask(ctx, m)
	}
}

// reply passes a response to the waiting request. It does not block.
func (s *Session) reply(m *adapterpb.FromAdapter) {
	if r := m.GetReading(); r != nil {
		if g := s.growth.Load(); g == nil || !g.Grow(r.GetAvailable()) {
			return // only the first progress report is an answer
		}
	}
	select {
	case s.replies <- m:
	default: // more answers than requests
	}
}

// ask sends a request and waits for the answer.
func (s *Session) ask(ctx context.Context, m *adapterpb.ToAdapter) (*adapterpb.FromAdapter, error) {
	if err := s.send(ctx, m); err != nil {
		return nil, err
	}
	return s.answer(ctx)
}

func (s *Session) send(ctx context.Context, m *adapterpb.ToAdapter) error {
	for len(s.replies) > 0 {
		<-s.replies // a late answer to an earlier delivery of the item
	}
	err := s.link.Send(ctx, m)
	if _, refused := errors.AsType[*crashes.RefusedError](err); refused {
		return &ports.AdapterError{Kind: adapterpb.Error_PERMANENT, Text: err.Error()}
	}
	if err != nil {
		return fmt.Errorf("source handler: %w: %w", ports.ErrInterrupted, err)
	}
	return nil
}

func (s *Session) answer(ctx context.Context) (*adapterpb.FromAdapter, error) {
	slow := s.slow
	s.slow = nil
	timeout := AnswerTimeout
	if slow != nil {
		timeout = slowAfter
	}
	limit := time.NewTimer(timeout)
	defer limit.Stop()
	select {
	case reply := <-s.replies:
		return reply, nil
	case <-s.link.Done():
		return s.lastAnswer(fmt.Errorf("source handler exited: %w", ports.ErrInterrupted))
	case <-limit.C:
		if slow != nil {
			slow()
			return s.answer(ctx)
		}
		return nil, fmt.Errorf("source handler did not respond within %v: %w", AnswerTimeout, ports.ErrInterrupted)
	case <-ctx.Done():
		return s.lastAnswer(ctx.Err())
	}
}

// lastAnswer returns a reply that arrived even though the wait ended with err. The reply may
// contain the only copy of a read-once item. Handlers stop before their exchange does, so there
// is rarely anything to wait for.
func (s *Session) lastAnswer(err error) (*adapterpb.FromAdapter, error) {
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
