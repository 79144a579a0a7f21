package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
)

// Error codes of JetStream's publish answers that nats.go has no names for.
const (
	codeAccountResources jetstream.ErrorCode = 10002
	codeInsufficient     jetstream.ErrorCode = 10023
	codeMemoryExceeded   jetstream.ErrorCode = 10028
	codeStorageExceeded  jetstream.ErrorCode = 10047
	codeStreamNotMatch   jetstream.ErrorCode = 10060
	codeStoreFailed      jetstream.ErrorCode = 10077
	codeHeaderExceeds    jetstream.ErrorCode = 10097
	codeStreamSealed     jetstream.ErrorCode = 10109
)

// sink publishes to one subject of one stream.
type sink struct {
	p    sendProperties
	env  sdk.Env
	link *link

	// checking holds a token while a send looks at the stream.
	checking chan struct{}

	mu sync.Mutex
	// checked is the connection on which the stream was found fit, if any, and until how
	// long that is relied on.
	checked *conn
	until   time.Time
}

const (
	// streamFor is how long a stream is taken to be fit.
	streamFor = time.Minute
	// interestFor is the same for a stream that keeps messages only for its consumers. A
	// consumer that is deleted takes along what waits for it, so a message that follows
	// within this time fares no worse than the one before.
	interestFor = time.Second
)

var (
	_ sdk.Prober    = (*sink)(nil)
	_ sdk.AsyncSink = (*sink)(nil)
)

// Close implements sdk.Sink.
func (s *sink) Close() error {
	s.link.close()
	return nil
}

// Send publishes the message under its ID and waits until the stream has confirmed
// it.
func (s *sink) Send(ctx context.Context, m *sdk.Message) error {
	return s.p.own(s.send(ctx, m))
}

func (s *sink) send(ctx context.Context, m *sdk.Message) error {
	if n := len(m.Parts); n != 1 {
		return sdk.Permanent(fmt.Errorf("message has %d parts and a queue message holds one; route it to another adapter", n))
	}
	ctx, cancel := context.WithTimeout(ctx, s.p.Timeout.D())
	defer cancel()
	c, err := s.link.connect(ctx)
	if err != nil {
		return err
	}
	if err := s.checkStream(ctx, c); err != nil {
		return err
	}
	msg, err := s.message(c, m)
	if err != nil {
		return err
	}
	// The broker refuses it if it would go into another stream than the header says,
	// and answers "duplicate" with success if it has the ID already.
	if err := c.publish(ctx, msg); err != nil {
		return s.publishError(err)
	}
	return nil
}

// Start implements sdk.Starter: it publishes like Send, if the connection is up and the stream was
// looked at not long ago.
func (s *sink) Start(_ context.Context, m *sdk.Message, done func(error)) bool {
	c := s.link.current()
	if len(m.Parts) != 1 || c == nil || !c.connected() || !s.fit(c) {
		return false
	}
	msg, err := s.message(c, m)
	if err != nil {
		return false
	}
	c.asker.Load().start(msg, s.p.Timeout.D(), func(answer *nats.Msg, err error) {
		if err = confirmation(answer, err); err != nil {
			err = s.p.own(s.publishError(err))
		}
		done(err)
	})
	return true
}

// checkStream makes sure, now and then, that the stream is there, takes the subject and
// keeps the message. Whatever it returns has had no effect on the message.
func (s *sink) checkStream(ctx context.Context, c *conn) error {
	if s.fit(c) {
		return nil
	}
	select {
	case s.checking <- struct{}{}: // one asks for all that are being sent
		defer func() { <-s.checking }()
	case <-ctx.Done():
		return sdk.Disconnected(fmt.Errorf("look at stream %q: %w", s.p.Stream, ctx.Err()))
	}
	if s.fit(c) {
		return nil
	}
	stream, err := findStream(ctx, c, s.p.connection)
	if errors.Is(err, jetstream.ErrStreamNotFound) && s.p.Create {
		stream, err = c.js.CreateStream(ctx, jetstream.StreamConfig{
			Name:       s.p.Stream,
			Subjects:   []string{s.p.Subject},
			Storage:    jetstream.FileStorage,
			Duplicates: s.p.DuplicateWindow.D(),
		})
	}
	if err != nil {
		return sdk.Disconnected(streamError(s.p.Stream, err))
	}
	cfg := stream.CachedInfo().Config
	if err := takesSubject(cfg, s.p.Subject); err != nil {
		return sdk.Disconnected(err)
	}
	if err := forgets(cfg, s.p.AllowLoss); err != nil {
		if cfg.NoAck {
			return sdk.Disconnected(err)
		}
		// Earlier versions sent to such a stream without a word, and what they did goes on.
		s.env.Log.Warn("messages may get lost", "reason", err)
	}
	if err := checkInterest(ctx, stream, s.p.Subject); err != nil {
		return sdk.Disconnected(err)
	}
	until := time.Now().Add(streamFor)
	if stream.CachedInfo().Config.Retention == jetstream.InterestPolicy {
		until = time.Now().Add(interestFor)
	}
	s.mu.Lock()
	s.checked, s.until = c, until
	s.mu.Unlock()
	return nil
}

// fit reports whether the stream was found fit on this connection, not long ago.
func (s *sink) fit(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.checked == c && time.Now().Before(s.until)
}

// forgetStream makes the next send look at the stream again.
func (s *sink) forgetStream() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checked = nil
}

func streamError(name string, err error) error {
	switch {
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return fmt.Errorf("stream %q does not exist on the broker; create it there, or set create: true on a send port, whose first message creates it", name)
	case errors.Is(err, jetstream.ErrJetStreamNotEnabled), errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount), errors.Is(err, nats.ErrNoResponders):
		return errors.New("broker answers no JetStream request; enable JetStream there for this account")
	}
	return fmt.Errorf("stream %q: %w", name, err)
}

// message reads the content, if it fits. A queue message travels in one piece, so
// it is in memory whole; the broker's limit bounds it to 64 MiB.
func (s *sink) message(c *conn, m *sdk.Message) (*nats.Msg, error) {
	msg := &nats.Msg{Subject: s.p.Subject, Header: encodeHeaders(m)}
	s.p.selected().leaveOut(msg.Header, m.Context)
	msg.Header.Set(jetstream.MsgIDHeader, m.ID)
	msg.Header.Set(jetstream.ExpectedStreamHeader, s.p.Stream)
	headers := headerBytes(msg.Header)
	if headers > maxHeaderBytes {
		return nil, sdk.Permanent(fmt.Errorf("message's context needs %d bytes of headers and JetStream takes %d; name those that are needed in the port's property headers", headers, maxHeaderBytes))
	}
	size, limit := m.Body().Size, c.nc.MaxPayload()
	if size+int64(headers) > limit {
		return nil, tooLarge(size, headers, limit)
	}
	if content, inMemory := m.Body().Bytes(); inMemory {
		msg.Data = content
		return msg, nil
	}
	body, err := m.Body().Open()
	if err != nil {
		return nil, fmt.Errorf("open content: %w", err)
	}
	defer body.Close()
	msg.Data = make([]byte, size)
	if _, err := io.ReadFull(body, msg.Data); err != nil {
		return nil, fmt.Errorf("read content of %d bytes: %w", size, err)
	}
	return msg, nil
}

func tooLarge(size int64, headers int, limit int64) error {
	return sdk.TooLarge(fmt.Errorf("content of %d bytes with %d bytes of headers is more than the broker takes in one message, %d bytes; raise max_payload in the broker's configuration (at most 64MB), or give the port a claim_check", size, headers, limit), limit)
}

// publishError sorts an error of a publish: what certainly had no effect is marked,
// everything else may have arrived.
func (s *sink) publishError(err error) error {
	err = fmt.Errorf("publish to %s: %w", s.p.Subject, err)
	var api *jetstream.APIError
	switch {
	case errors.Is(err, nats.ErrMaxPayload):
		// The limit has fallen since it was looked at, with a reconnect.
		return sdk.TooLarge(fmt.Errorf("%w; raise max_payload in the broker's configuration", err), 0)
	case errors.Is(err, nats.ErrReconnectBufExceeded):
		return sdk.Unreached(fmt.Errorf("publish to %s: connection to broker is down", s.p.Subject))
	case errors.Is(err, jetstream.ErrNoStreamResponse):
		s.forgetStream()
		return sdk.Disconnected(fmt.Errorf("%w: no stream takes the subject now", err))
	case errors.As(err, &api):
		return s.refused(err, api)
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w: no confirmation within %s", err, s.p.Timeout)
	}
	return err
}

// refused sorts what the stream itself answered.
func (s *sink) refused(err error, api *jetstream.APIError) error {
	switch api.ErrorCode {
	case jetstream.JSErrCodeStreamMessageExceedsMaximum:
		return sdk.TooLarge(fmt.Errorf("%w; raise max_msg_size of stream %q, or give the port a claim_check", err, s.p.Stream), 0)
	case codeHeaderExceeds:
		return sdk.Permanent(err)
	case codeStreamNotMatch:
		s.forgetStream()
		return sdk.Disconnected(fmt.Errorf("%w: subject belongs to another stream than %q", err, s.p.Stream))
	case codeStreamSealed, codeAccountResources, codeInsufficient, codeMemoryExceeded, codeStorageExceeded,
		jetstream.JSErrCodeJetStreamNotEnabled, jetstream.JSErrCodeJetStreamNotEnabledForAccount:
		return sdk.Disconnected(err)
	case codeStoreFailed:
		// A full stream that refuses new messages (discard: new) says so in words.
		if strings.Contains(api.Description, "exceeded") {
			return sdk.Disconnected(err)
		}
	}
	return err
}
