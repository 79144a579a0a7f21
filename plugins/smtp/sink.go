package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// idleTimeout is how long an idle connection stays open. Servers limit concurrent connections.
	idleTimeout = 5 * time.Second
	// closeTime limits QUIT.
	closeTime = 2 * time.Second
)

// sink sends to one server and reuses idle connections.
type sink struct {
	props sendProperties

	mu     sync.Mutex
	idle   []*session
	closed bool
	ending sync.WaitGroup
}

func openSink(ctx context.Context, p sendProperties, _ sdk.Env) (sdk.Sink, error) {
	if err := p.Prepare(ctx, p.User, &p.Tokens); err != nil {
		return nil, err
	}
	return &sink{props: p}, nil
}

// Send implements [sdk.Sink].
func (s *sink) Send(ctx context.Context, m *sdk.Message) error {
	if s.props.SendAs == asMail && len(m.Parts) != 1 {
		return sdk.Permanent(fmt.Errorf("message has %d parts, so it is not a raw email; set content: raw on its receive location, or change send_as", len(m.Parts)))
	}
	l, err := compose(s.props, m)
	if err != nil {
		return err
	}
	for {
		se, fresh, err := s.session(ctx)
		if err != nil {
			return err
		}
		if err := s.checkSize(l, se); err != nil {
			s.release(se)
			return err
		}
		release := se.bind(ctx)
		err = se.send(l)
		release()
		if !se.broken {
			s.release(se)
			return err
		}
		_ = se.conn.Close()
		// The server may have closed an idle connection, or may limit the emails per connection.
		// If no content was sent yet, retry on another connection.
		if fresh || se.begun || ctx.Err() != nil {
			return err
		}
	}
}

var _ sdk.ConnectionChecker = (*sink)(nil)

// CheckConnection implements [sdk.ConnectionChecker]. It prefers an idle connection, because the
// server may not allow another.
func (s *sink) CheckConnection(ctx context.Context) error {
	for {
		se, fresh, err := s.session(ctx)
		if err != nil {
			return err
		}
		if !fresh {
			release := se.bind(ctx)
			se.reset()
			release()
		}
		if !se.broken {
			s.release(se)
			return nil
		}
		_ = se.conn.Close()
	}
}

// checkSize rejects an oversized email before it is transmitted.
func (s *sink) checkSize(l *email, se *session) error {
	limit, whose := se.limit(), "the server allows"
	if own := s.props.MaxSize; own > 0 && (limit == 0 || own < limit) {
		limit, whose = own, "max_size allows"
	}
	// The estimate for text is up to three times too high, and the server acts on the declared size.
	if limit == 0 || l.size() <= limit && !l.isText(0) {
		return nil
	}
	if err := l.measure(limit); err != nil {
		return sdk.Disconnected(fmt.Errorf("measure email size: %w", err))
	}
	if size := l.size(); size > limit {
		return sdk.TooLarge(fmt.Errorf("the email would be %d bytes, but %s %d", size, whose, limit), 0)
	}
	return nil
}

// session returns a connection for one email. fresh is true if it was just opened.
func (s *sink) session(ctx context.Context) (se *session, fresh bool, err error) {
	s.mu.Lock()
	if n := len(s.idle); n > 0 {
		se = s.idle[n-1]
		s.idle = s.idle[:n-1]
		se.expiry.Stop()
	}
	s.mu.Unlock()
	if se != nil {
		return se, false, nil
	}
	se, err = connect(ctx, s.props)
	return se, true, sdk.ConnectFailed(err)
}

// release returns a connection to the idle pool.
func (s *sink) release(se *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		s.ending.Go(func() { s.end(se) })
		return
	}
	s.idle = append(s.idle, se)
	se.expiry = time.AfterFunc(idleTimeout, func() { s.expire(se) })
}

// expire closes a connection if it is still idle.
func (s *sink) expire(se *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, other := range s.idle {
		if other == se {
			s.idle = append(s.idle[:i], s.idle[i+1:]...)
			s.ending.Go(func() { s.end(se) })
			return
		}
	}
}

func (s *sink) end(se *session) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	se.quit(ctx)
}

// Close implements [sdk.Sink].
func (s *sink) Close() error {
	s.mu.Lock()
	s.closed = true
	idle := s.idle
	s.idle = nil
	for _, se := range idle {
		se.expiry.Stop()
		s.ending.Go(func() { s.end(se) })
	}
	s.mu.Unlock()
	s.ending.Wait()
	return nil
}

// Examine implements [sdk.Examiner]. It sends nothing.
func (s *sink) Examine(ctx context.Context, x *sdk.Examination) error {
	se, err := connect(ctx, s.props)
	if err != nil {
		return err
	}
	defer s.end(se)
	x.Step("connect", s.props.Address)
	if s.props.User == "" {
		x.Step("greet", "no authentication")
	} else {
		x.Step("log in", "as "+s.props.User)
	}
	if limit := se.limit(); limit > 0 {
		x.Step("size", fmt.Sprintf("emails up to %d bytes, attachments up to about %d bytes", limit, limit/4*3))
	}
	return nil
}
