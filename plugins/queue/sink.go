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

// JetStream publish error codes that nats.go does not define.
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

	// checking is a semaphore held while a send checks the stream.
	checking chan struct{}

	mu sync.Mutex
	// checked is the connection on which the stream last passed its check, and until is when
	// that result expires.
	checked *conn
	until   time.Time
}

const (
	// streamCheckTTL is how long a successful stream check is cached.
	streamCheckTTL = time.Minute
	// interestCheckTTL replaces streamCheckTTL for streams with interest retention. Deleting a
	// consumer also deletes its pending messages, so a message sent just after the deletion is
	// no worse off than one sent just before.
	interestCheckTTL = time.Second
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
	return s.p.markUnreached(s.send(ctx, m))
}

func (s *sink) send(ctx context.Context, m *sdk.Message) error {
	if n := len(m.Parts); n != 1 {
		return sdk.Permanent(fmt.Errorf("message has %d parts, but a queue message can hold only one; route it to another adapter", n))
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
	// The broker rejects the message if the subject belongs to a different stream than the
	// header names. If it already has the ID, it reports a duplicate, which counts as success.
	if err := c.publish(ctx, msg); err != nil {
		return s.publishError(err)
	}
	return nil
}

// Start publishes asynchronously. It returns false unless the connection is up and the stream
// was checked recently.
func (s *sink) Start(_ context.Context, m *sdk.Message, done func(error)) bool {
	c := s.link.current()
	if len(m.Parts) != 1 || c == nil || !c.connected() || !s.recentlyChecked(c) {
		return false
	}
	msg, err := s.message(c, m)
	if err != nil {
		return false
	}
	c.mux.Load().start(msg, s.p.Timeout.D(), func(answer *nats.Msg, err error) {
		if err = confirmation(answer, err); err != nil {
			err = s.p.markUnreached(s.publishError(err))
		}
		done(err)
	})
	return true
}

// checkStream periodically verifies that the stream exists, includes the subject and will retain
// the message. After an error, nothing has been sent.
func (s *sink) checkStream(ctx context.Context, c *conn) error {
	if s.recentlyChecked(c) {
		return nil
	}
	select {
	case s.checking <- struct{}{}: // one check serves all concurrent sends
		defer func() { <-s.checking }()
	case <-ctx.Done():
		return sdk.Disconnected(fmt.Errorf("check stream %q: %w", s.p.Stream, ctx.Err()))
	}
	if s.recentlyChecked(c) {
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
	if err := checkStreamSubject(cfg, s.p.Subject); err != nil {
		return sdk.Disconnected(err)
	}
	if err := checkDurability(cfg, s.p.AllowLoss); err != nil {
		if cfg.NoAck {
			return sdk.Disconnected(err)
		}
		// Earlier versions accepted such streams, so only warn to keep existing deployments
		// working.
		s.env.Log.Warn("stream can lose messages", "reason", err)
	}
	if err := checkInterest(ctx, stream, s.p.Subject); err != nil {
		return sdk.Disconnected(err)
	}
	until := time.Now().Add(streamCheckTTL)
	if stream.CachedInfo().Config.Retention == jetstream.InterestPolicy {
		until = time.Now().Add(interestCheckTTL)
	}
	s.mu.Lock()
	s.checked, s.until = c, until
	s.mu.Unlock()
	return nil
}

// recentlyChecked reports whether the stream passed a recent check on this connection.
func (s *sink) recentlyChecked(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.checked == c && time.Now().Before(s.until)
}

// forgetStream makes the next send check the stream again.
func (s *sink) forgetStream() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checked = nil
}

func streamError(name string, err error) error {
	switch {
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return fmt.Errorf("stream %q does not exist; create it on the broker, or set create: true on a send port to create it with the first message", name)
	case errors.Is(err, jetstream.ErrJetStreamNotEnabled), errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount), errors.Is(err, nats.ErrNoResponders):
		return errors.New("broker does not respond to JetStream requests; enable JetStream for this account")
	}
	return fmt.Errorf("stream %q: %w", name, err)
}

// message builds the NATS message, unless it is too large. The whole content is read into
// memory, which the broker's limit caps at 64 MiB.
func (s *sink) message(c *conn, m *sdk.Message) (*nats.Msg, error) {
	msg := &nats.Msg{Subject: s.p.Subject, Header: encodeHeaders(m)}
	s.p.selected().filter(msg.Header, m.Context)
	msg.Header.Set(jetstream.MsgIDHeader, m.ID)
	msg.Header.Set(jetstream.ExpectedStreamHeader, s.p.Stream)
	headers := headerBytes(msg.Header)
	if headers > maxHeaderBytes {
		return nil, sdk.Permanent(fmt.Errorf("message context needs %d bytes of headers, but JetStream allows %d; list only the needed properties in the port's headers property", headers, maxHeaderBytes))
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
	return sdk.TooLarge(fmt.Errorf("%d bytes of content plus %d bytes of headers exceed the broker's limit of %d bytes; raise max_payload on the broker (up to 64MB), or add a claim_check to the port", size, headers, limit), limit)
}

// publishError classifies a publish error. It marks errors that prove the message was not
// stored. After any other error, the message is in doubt.
func (s *sink) publishError(err error) error {
	err = fmt.Errorf("publish to %s: %w", s.p.Subject, err)
	var api *jetstream.APIError
	switch {
	case errors.Is(err, nats.ErrMaxPayload):
		// A reconnect lowered the limit after the size check.
		return sdk.TooLarge(fmt.Errorf("%w; raise max_payload in the broker's configuration", err), 0)
	case errors.Is(err, nats.ErrReconnectBufExceeded):
		return sdk.Unreached(fmt.Errorf("publish to %s: connection to broker is down", s.p.Subject))
	case errors.Is(err, jetstream.ErrNoStreamResponse):
		s.forgetStream()
		return sdk.Disconnected(fmt.Errorf("%w: no stream is accepting this subject", err))
	case errors.As(err, &api):
		return s.classifyAPIError(err, api)
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w: no confirmation within %s", err, s.p.Timeout)
	}
	return err
}

// classifyAPIError classifies an error returned by the stream.
func (s *sink) classifyAPIError(err error, api *jetstream.APIError) error {
	switch api.ErrorCode {
	case jetstream.JSErrCodeStreamMessageExceedsMaximum:
		return sdk.TooLarge(fmt.Errorf("%w; raise max_msg_size on stream %q, or add a claim_check to the port", err, s.p.Stream), 0)
	case codeHeaderExceeds:
		return sdk.Permanent(err)
	case codeStreamNotMatch:
		s.forgetStream()
		return sdk.Disconnected(fmt.Errorf("%w: the subject belongs to a stream other than %q", err, s.p.Stream))
	case codeStreamSealed, codeAccountResources, codeInsufficient, codeMemoryExceeded, codeStorageExceeded,
		jetstream.JSErrCodeJetStreamNotEnabled, jetstream.JSErrCodeJetStreamNotEnabledForAccount:
		return sdk.Disconnected(err)
	case codeStoreFailed:
		// A full stream (discard: new) can only be recognized by the description.
		if strings.Contains(api.Description, "exceeded") {
			return sdk.Disconnected(err)
		}
	}
	return err
}
