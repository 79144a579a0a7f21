package amqp091

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxShort is the maximum length in bytes of an AMQP short string, which is used for header
// names, message and correlation IDs, and types.
const maxShort = 255

// sender publishes to one target, and waits for the broker's confirmations.
type sender struct {
	b             *broker
	c             *conn
	ch            *amqp.Channel
	to            mq.Target
	exchange, key string
	// direct is true if the target is a single queue, so that a nack proves the message was not
	// stored.
	direct bool
	// largest is the broker's size limit, learned from the first oversized message.
	largest *atomic.Int64
	timeout time.Duration
	lostCh  chan struct{} // closed when the channel ends

	// trial is held by the one message in flight until proven is set by the first confirmation.
	// RabbitMQ reports a missing permission by closing the channel, which would leave concurrent
	// messages in doubt.
	trial  chan struct{}
	proven atomic.Bool

	// publishing is held during a write, so that the message's delivery tag is known.
	publishing sync.Mutex

	mu       sync.Mutex
	waiting  map[uint64]*pendingConfirm
	lastTag  uint64 // of the last message written
	closeErr error
}

// pendingConfirm is a message that the broker has not confirmed yet.
type pendingConfirm struct {
	id     string // Fairlead's message ID
	key    string // the routing key
	size   int
	doneCh chan error
}

// Send implements mq.Broker.
func (b *broker) Send(ctx context.Context, to mq.Target) (mq.Sender, error) {
	c, err := b.dial(ctx)
	if err != nil {
		return nil, err
	}
	s := &sender{
		b: b, c: c, to: to, exchange: to.Exchange, key: to.RoutingKey, largest: &b.largest, timeout: b.cfg.Servers.Timeout,
		lostCh: make(chan struct{}), trial: make(chan struct{}, 1), waiting: map[uint64]*pendingConfirm{},
	}
	switch {
	case to.Reply: // a requester's queue is usually exclusive, so its settings are hidden
		s.exchange, s.key, err = c.resolveReply(ctx, to)
	case to.Exchange == "":
		s.key = to.Queue
		_, err = b.checkQueue(ctx, c, to.Queue, false)
	default:
		err = c.checkExchange(ctx, to.Exchange)
	}
	s.direct = s.exchange == ""
	if err == nil {
		s.ch, err = c.channel(ctx)
	}
	if err == nil {
		err = c.call(ctx, func() error { return s.ch.Confirm(false) })
	}
	if err != nil {
		c.close()
		return nil, err
	}
	// The channels are unbuffered, because a returned message must be read before its confirmation.
	returns, confirms := s.ch.NotifyReturn(make(chan amqp.Return)), s.ch.NotifyPublish(make(chan amqp.Confirmation))
	go s.listen(s.ch.NotifyClose(make(chan *amqp.Error, 1)), returns, confirms)
	return s, nil
}

// listen passes the broker's confirmations and returns to the waiting calls until the channel ends.
func (s *sender) listen(closed chan *amqp.Error, returns chan amqp.Return, confirms chan amqp.Confirmation) {
	returned := map[string]amqp.Return{}
	for {
		select {
		case r, ok := <-returns:
			if !ok {
				returns = nil
				continue
			}
			returned[cmp.Or(mq.Text(r.Headers[mq.HeaderFairleadID]), r.MessageId)] = r
		case c, ok := <-confirms:
			if !ok {
				s.end(<-closed)
				return
			}
			s.proven.Store(true)
			s.mu.Lock()
			w := s.waiting[c.DeliveryTag]
			delete(s.waiting, c.DeliveryTag)
			s.mu.Unlock()
			if w == nil {
				continue
			}
			r, isBack := returned[w.id]
			delete(returned, w.id)
			w.doneCh <- s.outcome(c.Ack, isBack, r, w)
		}
	}
}

// outcome returns the result of a publish.
func (s *sender) outcome(ack, isBack bool, r amqp.Return, w *pendingConfirm) error {
	switch {
	case isBack && s.to.Reply && s.direct:
		return s.to.Refused(missingReplyQueue(s.key))
	case isBack:
		return s.to.Refused(fmt.Errorf("no queue is bound to %s (%s); add a binding", s.describe(r.RoutingKey), r.ReplyText))
	case ack:
		return nil
	case s.direct:
		return mq.Full(fmt.Errorf("the broker rejected the message: queue %q is full or its node is unhealthy", s.key), int64(w.size), s.b.capacity.Load())
	}
	return fmt.Errorf("a queue bound to %s rejected the message because it is full or its node is unhealthy; other queues may have received it", s.describe(w.key))
}

// target describes the destination in an error that concerns no single message.
func (s *sender) target() string {
	if s.to.Templated {
		return fmt.Sprintf("exchange %q", s.exchange)
	}
	return s.describe(s.key)
}

func (s *sender) describe(key string) string {
	if s.direct {
		return fmt.Sprintf("queue %q", key)
	}
	return fmt.Sprintf("exchange %q with routing key %q", s.exchange, key)
}

// end fails all pending confirmations after the channel has closed.
func (s *sender) end(reason *amqp.Error) {
	err := s.c.cause()
	var size, limit int64
	if reason != nil {
		err = fmt.Errorf("channel to broker lost: %w", reason)
		if size, limit = mq.RabbitLimit(reason.Reason); limit > 0 {
			s.largest.Store(limit)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeErr = err
	close(s.lostCh) // first, so that a caller's next message gets a new channel
	// A refusal that closes the channel applies to one message and all later ones. Only the last
	// message written is sure to be among them.
	refused := reason != nil && reason.Server && (reason.Code == amqp.AccessRefused || reason.Code == amqp.NotFound)
	for tag, w := range s.waiting {
		delete(s.waiting, tag)
		if limit > 0 && int64(w.size) == size {
			w.doneCh <- mq.TooLarge(size, 0, limit)
			continue
		}
		if refused && s.refusesChoice(reason, tag, w.key) {
			w.doneCh <- s.to.Refused(fmt.Errorf("%s: %w; check that it exists and that the user may write to it", s.describe(w.key), reason))
			continue
		}
		if refused && tag == s.lastTag {
			w.doneCh <- sdk.Disconnected(fmt.Errorf("the broker refused the message to %s: %w; check that it exists and that the user has the write permission", s.describe(w.key), reason))
			continue
		}
		w.doneCh <- sdk.Interrupted(fmt.Errorf("message not confirmed: %w", err))
	}
}

// refusesChoice reports whether the channel was closed because of the exchange or the routing key that
// a message has chosen. A user's topic permissions apply per key.
func (s *sender) refusesChoice(reason *amqp.Error, tag uint64, key string) bool {
	if s.to.Templated {
		return strings.Contains(reason.Reason, "access to topic '"+key+"'")
	}
	return s.to.Reply && !s.direct && tag == s.lastTag
}

// keyOf returns a message's routing key.
func (s *sender) keyOf(m *mq.Message) string {
	if s.to.Templated {
		return m.Destination
	}
	return s.key
}

// Largest implements mq.Sender.
func (s *sender) Largest() int64 { return s.largest.Load() }

// Lost implements mq.Sender.
func (s *sender) Lost() <-chan struct{} { return s.lostCh }

// Close implements mq.Sender.
func (s *sender) Close() {
	s.c.close()
	<-s.lostCh
}

// Publish implements mq.Sender.
func (s *sender) Publish(ctx context.Context, m *mq.Message) error {
	original := m
	m = s.b.fit(m)
	if err := s.checkEncodable(m); err != nil {
		return sdk.Permanent(err)
	}
	release, err := s.awaitTrial(ctx)
	if err != nil {
		return sdk.Disconnected(err)
	}
	defer release()
	if err := s.checkUnblocked(); err != nil {
		return sdk.Disconnected(err)
	}
	w := &pendingConfirm{id: cmp.Or(mq.Text(m.Headers[mq.HeaderFairleadID]), m.ID), key: s.keyOf(m), size: len(m.Body), doneCh: make(chan error, 1)}
	tag, err := s.write(w, m)
	if err != nil {
		return err
	}
	if err = s.confirmation(ctx, w, tag); err == nil {
		original.Answer = "confirmed"
	}
	return err
}

// Ping implements mq.Pinger. It closes a connection that does not answer, unless the broker is
// blocking it and will still confirm its messages.
func (s *sender) Ping(ctx context.Context) error {
	if err := s.checkUnblocked(); err != nil {
		return sdk.Throttled(err, 0)
	}
	began, doneCh := time.Now(), make(chan error, 1)
	go func() { doneCh <- s.findTarget() }() // returns when the connection ends
	select {
	case err := <-doneCh:
		return err
	case <-ctx.Done():
	}
	err := fmt.Errorf("%s: no response from the broker: %w", s.target(), ctx.Err())
	if errors.Is(err, context.DeadlineExceeded) && !s.c.blockedSince(began) {
		s.c.kill(err)
	}
	return err
}

// findTarget checks that the target exists. It has no timeout.
func (s *sender) findTarget() error {
	if !s.direct {
		return s.c.checkExchange(context.Background(), s.exchange)
	}
	_, err := s.c.findQueue(context.Background(), s.key)
	return err
}

func (s *sender) checkUnblocked() error {
	if why := s.c.blockedFor(); why != "" {
		return fmt.Errorf("the broker is blocking publishers: %s", why)
	}
	return nil
}

// awaitTrial waits until a message may be written; see sender.trial.
func (s *sender) awaitTrial(ctx context.Context) (release func(), err error) {
	if s.proven.Load() {
		return func() {}, nil
	}
	if err := s.checkUnblocked(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	select {
	case s.trial <- struct{}{}:
	case <-ctx.Done():
		return nil, cmp.Or(s.checkUnblocked(), fmt.Errorf("the broker has not confirmed the first message to %s: %w", s.target(), ctx.Err()))
	}
	if s.proven.Load() {
		<-s.trial
		return func() {}, nil
	}
	return func() { <-s.trial }, nil
}

// confirmation waits for the publisher confirm. Time during which the broker is blocked does not
// count toward the timeout: the broker has started reading the message and will store it once
// unblocked, so a retry would create a duplicate.
func (s *sender) confirmation(ctx context.Context, w *pendingConfirm, tag uint64) error {
	timer := time.NewTimer(s.timeout)
	defer timer.Stop()
	for began := time.Now(); ; began = time.Now() {
		err := context.DeadlineExceeded
		select {
		case err := <-w.doneCh:
			return err
		case <-timer.C:
			if s.c.blockedSince(began) {
				timer.Reset(s.timeout)
				continue
			}
		case <-ctx.Done():
			err = ctx.Err()
		}
		s.mu.Lock()
		delete(s.waiting, tag)
		s.mu.Unlock()
		return sdk.Interrupted(fmt.Errorf("message to %s: no confirmation from the broker: %w", s.describe(w.key), err))
	}
}

// write sends the message and registers w for its confirmation.
func (s *sender) write(w *pendingConfirm, m *mq.Message) (tag uint64, err error) {
	s.publishing.Lock()
	defer s.publishing.Unlock()
	tag = s.ch.GetNextPublishSeqNo()
	s.mu.Lock()
	if s.closeErr != nil {
		defer s.mu.Unlock()
		return 0, sdk.Disconnected(s.closeErr)
	}
	s.waiting[tag], s.lastTag = w, tag
	s.mu.Unlock()
	// RabbitMQ returns a mandatory direct reply even if it has delivered it.
	isDirectReply := s.to.Reply && strings.HasPrefix(s.key, directReplyPrefix)
	_, err = s.ch.PublishWithDeferredConfirm(s.exchange, w.key, !isDirectReply, false, publishing(m))
	if err == nil {
		return tag, nil
	}
	s.mu.Lock()
	delete(s.waiting, tag)
	s.mu.Unlock()
	if errors.Is(err, amqp.ErrClosed) {
		return 0, sdk.Disconnected(s.c.cause())
	}
	return 0, sdk.Interrupted(fmt.Errorf("publish to %s: %w", s.describe(w.key), err)) // the message may have been partly sent
}

// checkEncodable returns an error for a message that the protocol cannot encode. Sending it
// would make the broker close the connection.
func (s *sender) checkEncodable(m *mq.Message) error {
	for what, text := range map[string]string{"message ID": m.ID, propCorrelation: m.CorrelationID, propReplyTo: m.ReplyTo, "routing key or queue name": s.keyOf(m), "content type": m.ContentType} {
		if len(text) > maxShort {
			return fmt.Errorf("%s is %d bytes long; AMQP 0-9-1 allows %d", what, len(text), maxShort)
		}
	}
	for name := range m.Headers {
		if len(name) > maxShort {
			return fmt.Errorf("header name %.40s... is %d bytes long, but AMQP 0-9-1 allows %d; list only the needed properties in the port's headers property", name, len(name), maxShort)
		}
	}
	const frame = 64 // upper bound on the overhead of a header frame
	if n, limit := m.HeaderBytes()+frame, s.c.c.Config.FrameSize; limit > 0 && n > limit {
		return fmt.Errorf("message context needs %d bytes of headers, but the broker allows %d (frame_max); list only the needed properties in the port's headers property", n, limit)
	}
	return nil
}

// Names of context properties, for errors.
const (
	propCorrelation = "queue.correlation_id"
	propReplyTo     = "queue.reply_to"
)
