package natsjs

import (
	"context"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// scanner reads the dead-letter stream by sequence number. A consumer would remove messages from
// a work queue.
type scanner struct {
	b      *Broker
	stream jetstream.Stream
	next   uint64 // first sequence number not yet returned
	// replacedCh is closed when the stream has been recreated, which restarts sequence numbers.
	replacedCh chan struct{}
}

var _ mq.Scanner = (*scanner)(nil)

// Shelf implements mq.Broker. It opens the location's dead-letter subject.
func (b *Broker) Shelf(ctx context.Context, _ string) (mq.Browser, error) {
	stream, err := b.deadStream(ctx)
	if err != nil {
		return nil, err
	}
	return &scanner{b: b, stream: stream, next: 1, replacedCh: make(chan struct{})}, nil
}

// Refresh implements mq.Scanner.
func (s *scanner) Refresh(ctx context.Context) error {
	stream, err := s.b.deadStream(ctx)
	if err != nil {
		return err
	}
	if !stream.CachedInfo().Created.Equal(s.stream.CachedInfo().Created) {
		close(s.replacedCh)
	}
	s.stream = stream
	return nil
}

// Next implements mq.Browser.
func (s *scanner) Next(ctx context.Context) (*mq.Message, error) {
	subject := s.b.cfg.DeadLetterSubject
	if s.stream.CachedInfo().Config.SubjectTransform != nil {
		subject = ">" // the stored subject differs from the published one
	}
	m, err := s.read(ctx, s.next, jetstream.WithGetMsgSubject(subject))
	if m != nil {
		s.next = uint64(m.Number) + 1
	}
	return m, err
}

// Reread implements mq.Scanner.
func (s *scanner) Reread(ctx context.Context, m *mq.Message) (*mq.Message, error) {
	return s.read(ctx, uint64(m.Number))
}

func (s *scanner) read(ctx context.Context, seq uint64, opts ...jetstream.GetMsgOpt) (*mq.Message, error) {
	dead, err := s.b.getMsg(ctx, s.stream, seq, opts...)
	if dead == nil {
		return nil, err
	}
	m := original(dead)
	m.Number = int64(dead.Sequence)
	return m, nil
}

// Accept implements mq.Browser. It returns nil if the dead letter does not exist.
func (s *scanner) Accept(ctx context.Context, m *mq.Message) error {
	cfg, c := s.stream.CachedInfo().Config, s.b.link.current()
	if cfg.DenyDelete {
		return nil // only the stream's limits can remove it
	}
	ctx, cancel := context.WithTimeout(ctx, s.b.cfg.Timeout)
	defer cancel()
	ctx, done := c.whileUp(ctx)
	defer done()
	err := s.stream.DeleteMsg(ctx, uint64(m.Number))
	if err == nil {
		return nil
	}
	// The broker's error for a missing message differs between versions.
	if left, readErr := s.Reread(ctx, m); left == nil && readErr == nil {
		return nil
	}
	return c.explain(fmt.Errorf("message %d of stream %q: %w", m.Number, cfg.Name, requestError(ctx, err)))
}

// Return implements mq.Browser.
func (s *scanner) Return(_ context.Context, m *mq.Message) error {
	s.next = min(s.next, uint64(m.Number))
	return nil
}

// Lost implements mq.Browser.
func (s *scanner) Lost() <-chan struct{} { return s.replacedCh }

// Close implements mq.Browser. A scanner holds nothing.
func (s *scanner) Close() {}
