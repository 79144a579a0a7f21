package natsjs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// JetStream publish error codes that nats.go does not define.
const (
	codeAccountResources jetstream.ErrorCode = 10002
	codeUnavailable      jetstream.ErrorCode = 10008
	codeInsufficient     jetstream.ErrorCode = 10023
	codeMemoryExceeded   jetstream.ErrorCode = 10028
	codeStorageExceeded  jetstream.ErrorCode = 10047
	codeStreamNotMatch   jetstream.ErrorCode = 10060
	codeStoreFailed      jetstream.ErrorCode = 10077
	codeHeaderExceeds    jetstream.ErrorCode = 10097
	codeStreamSealed     jetstream.ErrorCode = 10109
	codeStreamOffline    jetstream.ErrorCode = 10118
	codeStillReplicating jetstream.ErrorCode = 10158
	codeTooManyRequests  jetstream.ErrorCode = 10167
)

// outgoing is the Raw of a message to publish.
type outgoing struct {
	msg         nats.Msg
	headerBytes int
}

// Encode implements mq.Encoder.
func (b *Broker) Encode(m *sdk.Message, include func(name string) bool) (*mq.Message, error) {
	h := encodeHeaders(m, include)
	// If the broker already has the ID, it reports a duplicate, which counts as success. It rejects
	// the message if the subject belongs to a different stream.
	h.Set(jetstream.MsgIDHeader, m.DeliveryID())
	h.Set(jetstream.ExpectedStreamHeader, b.cfg.Stream)
	size := headerBytes(h)
	if size > maxHeaderBytes {
		return nil, fmt.Errorf("message context needs %d bytes of headers, but JetStream allows %d; list only the needed properties in the port's headers property", size, maxHeaderBytes)
	}
	return &mq.Message{ID: m.DeliveryID(), Raw: &outgoing{nats.Msg{Subject: b.cfg.Subject, Header: h}, size}}, nil
}

// sender publishes to the port's subject until the connection drops.
type sender struct {
	b  *Broker
	c  *conn
	to mq.Target
	up context.Context
	// unconfirmed holds the shares of the messages on the connection.
	unconfirmed *semaphore.Weighted
}

// A connection carries minUnconfirmed messages of any size, and more only within maxUnconfirmedBytes.
// On a slow line, a longer queue would delay its pings until the client disconnects.
const minUnconfirmed, maxUnconfirmedBytes = 16, 512 << 10

func shareOf(m *mq.Message) int64 { return int64(min(len(m.Body), maxUnconfirmedBytes/minUnconfirmed)) }

var (
	_ mq.AsyncSender = (*sender)(nil)
	_ mq.Pinger      = (*sender)(nil)
	_ mq.SizeChecker = (*sender)(nil)
)

// Send implements mq.Broker. The target is the port's subject or the location's dead-letter subject.
func (b *Broker) Send(ctx context.Context, to mq.Target) (mq.Sender, error) {
	if to.Queue == b.cfg.DeadLetterSubject {
		return deadLetterSender{b}, nil
	}
	c, err := b.link.connect(ctx)
	if err != nil {
		return nil, b.cfg.markUnreached(err)
	}
	return &sender{b: b, c: c, to: to, up: c.upContext(), unconfirmed: semaphore.NewWeighted(maxUnconfirmedBytes)}, nil
}

// Publish implements mq.Sender.
func (s *sender) Publish(ctx context.Context, m *mq.Message) error {
	if err := s.unconfirmed.Acquire(ctx, shareOf(m)); err != nil {
		return sdk.NotSent(err)
	}
	defer s.unconfirmed.Release(shareOf(m))
	ctx, cancel := context.WithTimeout(ctx, s.b.cfg.Timeout)
	defer cancel()
	if s.checkCapacity(m) != nil || !s.b.accepted.Load().covers(m.Destination) {
		s.b.forgetStream() // its settings may have changed
	}
	if err := s.b.checkStream(ctx, s.c); err != nil {
		return s.b.cfg.markUnreached(sdk.Disconnected(s.c.explain(err)))
	}
	if err := s.checkCapacity(m); err != nil {
		return err
	}
	if err := s.b.accepted.Load().check(ctx, m.Destination); err != nil {
		return err
	}
	if !s.c.connected() {
		return sdk.Unreached(fmt.Errorf("%w; reconnecting", errLost))
	}
	began := time.Now()
	answer, err := s.c.store(ctx, withBody(m), false)
	return s.result(m, answer, confirmation(answer, err), began)
}

// Start implements mq.AsyncSender. It returns false unless the connection is up and has room, and the
// stream was checked recently.
func (s *sender) Start(m *mq.Message, report func(error)) (started bool) {
	if !s.c.connected() || !s.b.recentlyChecked(s.c) || s.checkCapacity(m) != nil {
		return false
	}
	share := shareOf(m)
	if !s.b.accepted.Load().has(m.Destination) || !s.unconfirmed.TryAcquire(share) {
		return false
	}
	done := func(err error) {
		s.unconfirmed.Release(share)
		report(err)
	}
	began := time.Now()
	s.c.mux.Load().start(withBody(m), s.b.cfg.Timeout, func(answer *nats.Msg, err error) {
		if err = confirmation(answer, err); !s.c.elections.canRetry(err, began) {
			done(s.result(m, answer, err, began))
			return
		}
		go func() { // the caller waits for done
			ctx, cancel := context.WithDeadline(context.Background(), began.Add(s.b.cfg.Timeout))
			defer cancel()
			answer, err := s.c.store(ctx, &m.Raw.(*outgoing).msg, mayBeStored(err))
			done(s.result(m, answer, confirmation(answer, err), began))
		}()
	})
	return true
}

// Ping implements mq.Pinger. It asks the stream, because a server also answers while the stream has
// no leader.
func (s *sender) Ping(ctx context.Context) error {
	ctx, done := s.c.whileUp(ctx)
	defer done()
	s.b.forgetStream()
	// Retrying on an open connection causes no failed logins.
	return sdk.Unreached(s.c.explain(requestError(ctx, s.b.checkStream(ctx, s.c))))
}

// recordBytes is what a stream adds to the subject, headers and body of a stored message.
const recordBytes = 34

// checkCapacity returns an error for a message that is larger than its whole stream. The broker
// would report a full stream forever, or confirm the message and discard it.
func (s *sender) checkCapacity(m *mq.Message) error {
	size := int64(len(subjectOf(m)) + m.Raw.(*outgoing).headerBytes + len(m.Body) + recordBytes)
	if capacity := s.b.capacity.Load(); capacity > 0 && size > capacity {
		return mq.Full(fmt.Errorf("publish to stream %q: max_bytes exceeded", s.b.cfg.Stream), size, capacity)
	}
	return nil
}

func subjectOf(m *mq.Message) string { return cmp.Or(m.Destination, m.Raw.(*outgoing).msg.Subject) }

func withBody(m *mq.Message) *nats.Msg {
	msg := &m.Raw.(*outgoing).msg
	msg.Subject = subjectOf(m)
	msg.Data = m.Body
	return msg
}

// result classifies the outcome of a publish. A permission error does not name its message, so it
// counts only for messages that the stream has not confirmed by the timeout.
func (s *sender) result(m *mq.Message, answer *nats.Msg, err error, began time.Time) error {
	if err == nil {
		m.Answer = describeAck(answer.Data)
		return nil
	}
	if subject := subjectOf(m); errors.Is(err, context.DeadlineExceeded) && s.c.deniedSince(subject, began) {
		return s.to.Refused(fmt.Errorf("publish to %s: permission denied; allow the broker user to publish to this subject", subject))
	}
	return s.b.cfg.markUnreached(s.b.publishError(subjectOf(m), err))
}

// CheckSize implements mq.SizeChecker.
func (s *sender) CheckSize(m *mq.Message, bodySize int64) error {
	headers, limit := m.Raw.(*outgoing).headerBytes, s.Largest()
	if bodySize+int64(headers) <= limit {
		return nil
	}
	return sdk.TooLarge(fmt.Errorf("%d bytes of content plus %d bytes of headers exceed the broker's limit of %d bytes; raise max_payload on the broker (up to 64MB), or add a claim_check to the port", bodySize, headers, limit), limit)
}

// Largest implements mq.Sender.
func (s *sender) Largest() int64 { return s.c.nc.MaxPayload() }

// Lost implements mq.Sender.
func (s *sender) Lost() <-chan struct{} { return s.up.Done() }

// Close implements mq.Sender. The connection belongs to the broker.
func (s *sender) Close() {}

// publishError classifies a publish error. It marks errors that prove the message was not
// stored. After any other error, the message is in doubt.
func (b *Broker) publishError(subject string, err error) error {
	err = fmt.Errorf("publish to %s: %w", subject, err)
	var api *jetstream.APIError
	switch {
	case errors.Is(err, errInDoubt), errors.Is(err, errLeaderChanged):
		return sdk.Interrupted(err)
	case errors.Is(err, nats.ErrMaxPayload):
		// A reconnect lowered the limit after the size check.
		return sdk.TooLarge(fmt.Errorf("%w; raise max_payload in the broker's configuration", err), 0)
	case errors.Is(err, nats.ErrReconnectBufExceeded):
		return sdk.Unreached(fmt.Errorf("publish to %s: connection to broker is down", subject))
	case errors.Is(err, jetstream.ErrNoStreamResponse):
		b.forgetStream()
		return sdk.Disconnected(fmt.Errorf("%w: no stream is accepting this subject", err))
	case errors.As(err, &api):
		return b.classifyAPIError(err, api)
	case errors.Is(err, context.DeadlineExceeded):
		return sdk.Interrupted(fmt.Errorf("%w: no confirmation within %s", err, b.cfg.Timeout))
	case errors.Is(err, errLost), errors.Is(err, nats.ErrConnectionClosed):
		return sdk.Interrupted(err)
	}
	return err
}

// classifyAPIError classifies an error returned by the stream.
func (b *Broker) classifyAPIError(err error, api *jetstream.APIError) error {
	switch api.ErrorCode {
	case jetstream.JSErrCodeStreamMessageExceedsMaximum:
		return sdk.TooLarge(fmt.Errorf("%w; raise max_msg_size on stream %q, or add a claim_check to the port", err, b.cfg.Stream), 0)
	case codeHeaderExceeds:
		return sdk.Permanent(err)
	case codeStreamNotMatch:
		b.forgetStream()
		return sdk.Disconnected(fmt.Errorf("%w: the subject belongs to a stream other than %q", err, b.cfg.Stream))
	case codeTooManyRequests:
		return sdk.Throttled(fmt.Errorf("%w: stream %q receives messages faster than it can store them", err, b.cfg.Stream), 0)
	case codeUnavailable, codeStreamOffline, codeStillReplicating:
		return sdk.Interrupted(err) // the server has no answer from the stream's replicas
	case codeAccountResources, codeInsufficient, codeMemoryExceeded, codeStorageExceeded:
		return sdk.Throttled(err, 0)
	case codeStreamSealed, jetstream.JSErrCodeJetStreamNotEnabled, jetstream.JSErrCodeJetStreamNotEnabledForAccount:
		return sdk.Disconnected(err)
	case codeStoreFailed:
		// A full stream (discard: new) can only be recognized by the description.
		if strings.Contains(api.Description, "exceeded") {
			return sdk.Throttled(err, 0)
		}
	}
	return err
}
