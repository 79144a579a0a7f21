package amqp10

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// senderCheckInterval is how often a sender checks that a RabbitMQ 3 queue still exists.
	// Messages sent within this time after a deletion are lost, like those that were in the
	// queue.
	senderCheckInterval = time.Second
	// idleFor is how long an idle connection is kept. Azure Service Bus detaches idle links
	// after ten minutes.
	idleFor = 5 * time.Minute
)

var (
	errIdle    = errors.New("closed idle connection; the next message will reconnect")
	errBlocked = errors.New("the broker is blocking publishers, possibly because it is low on memory or disk")
)

// sender is a link to one address.
type sender struct {
	b       *broker
	c       *conn
	to      mq.Target
	link    *amqp.Sender
	largest *atomic.Int64
	timeout time.Duration
	note    func(string)

	// turn is held while writing a message or waiting for a queue check. It guards the time of
	// the last successful check, and the start time and result of the current one.
	turn       chan struct{}
	checkedAt  time.Time
	checkStart time.Time
	checkCh    chan error

	lostCh chan struct{}
	idle   *time.Timer

	mu       sync.Mutex
	inFlight int
	// ended is the reason why the connection accepts no new messages. lostCh is closed once none
	// are in flight.
	ended error
	lost  bool
}

// Send implements mq.Broker.
func (b *broker) Send(ctx context.Context, to mq.Target) (mq.Sender, error) {
	c, err := b.dial(ctx)
	if err != nil {
		return nil, err
	}
	s := &sender{
		b: b, c: c, to: to, largest: &b.largest, timeout: b.cfg.Servers.Timeout, note: b.cfg.Note,
		turn: make(chan struct{}, 1), checkedAt: time.Now(), lostCh: make(chan struct{}),
	}
	if err = b.check(ctx, c, to, false); err == nil {
		s.link, err = c.sender(ctx, to)
	}
	if err != nil {
		c.close()
		if to.IsPerMessage() && refusesAddress(err) {
			if to.Reply {
				err = fmt.Errorf("%w; if the requester has disconnected, discard this reply", err)
			}
			err = to.Refused(err)
		}
		return nil, err
	}
	s.idle = time.AfterFunc(idleFor, func() { s.end(errIdle) })
	return s, nil
}

func (c *conn) sender(ctx context.Context, to mq.Target) (*amqp.Sender, error) {
	mode := amqp.SenderSettleModeUnsettled
	link, err := c.session.NewSender(ctx, c.linkAddress(to), &amqp.SenderOptions{SettlementMode: &mode, TargetCapabilities: c.targetCapabilities(to)})
	if err != nil {
		return nil, c.linkError(to, err)
	}
	return link, nil
}

// refusesAddress reports whether the broker has refused a link, as opposed to losing the connection.
func refusesAddress(err error) bool {
	_, lost := errors.AsType[*amqp.ConnError](err)
	condition := conditionOf(err)
	return !lost && condition != "" && condition != serverBusy && condition != serverTimeout
}

// Largest implements mq.Sender.
func (s *sender) Largest() int64 {
	if limit := s.largest.Load(); limit > 0 {
		return limit
	}
	return int64(min(s.link.MaxMessageSize(), 1<<62))
}

// Lost implements mq.Sender.
func (s *sender) Lost() <-chan struct{} {
	select {
	case <-s.c.c.Done():
		return s.c.c.Done()
	default:
		return s.lostCh
	}
}

// Close implements mq.Sender.
func (s *sender) Close() {
	s.idle.Stop()
	s.end(errors.New("endpoint is closed"))
	s.c.close()
}

// begin counts a message as in flight, unless the connection has ended.
func (s *sender) begin() error {
	s.idle.Reset(idleFor)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended != nil {
		return sdk.Disconnected(s.ended)
	}
	s.inFlight++
	return nil
}

func (s *sender) done() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inFlight--
	s.loseLocked()
}

// end makes later messages use a new connection. This one stays open for the messages in flight,
// which would otherwise be in doubt.
func (s *sender) end(why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended == nil {
		s.ended = why
	}
	s.loseLocked()
}

func (s *sender) loseLocked() {
	if s.ended != nil && s.inFlight == 0 && !s.lost {
		s.lost = true
		close(s.lostCh)
	}
}

// Publish implements mq.Sender.
func (s *sender) Publish(ctx context.Context, m *mq.Message) error {
	if err := s.b.checkExpiry(m, s.c.product); err != nil {
		return err
	}
	if err := s.begin(); err != nil {
		return err
	}
	defer s.done()
	receipt, err := s.write(ctx, s.b.encode(m, s.c))
	if err != nil {
		return err
	}
	state, err := s.confirmation(ctx, &receipt)
	if err != nil {
		s.end(err)
		if size, limit := mq.RabbitLimit(err.Error()); limit > 0 {
			if s.largest.Store(limit); size == int64(len(m.Body)) {
				return mq.TooLarge(size, 0, limit)
			}
		}
		return sdk.Interrupted(fmt.Errorf("message to %q: no confirmation from the broker: %w", s.to.Queue, err))
	}
	if err = s.outcome(state, int64(len(m.Body))); err == nil {
		m.Answer = "accepted"
	}
	return err
}

// Ping implements mq.Pinger. The protocol has no ping and some brokers allow only one link per
// connection, so it opens another connection. A sender replaces its own after a missing confirmation.
func (s *sender) Ping(ctx context.Context) error {
	other, err := s.b.Send(ctx, s.to)
	if err == nil {
		other.Close()
	}
	return err
}

// write sends a message. Writes are serialized.
func (s *sender) write(ctx context.Context, m *amqp.Message) (receipt amqp.SendReceipt, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return receipt, sdk.Disconnected(errBlocked)
	}
	if err := s.checkQueue(ctx); err != nil {
		return receipt, sdk.Disconnected(err)
	}
	// The library ignores the context once the link has credit. When RabbitMQ 4 is low on memory
	// or disk, it closes the session window without revoking credit, so the send could block
	// forever.
	full := time.AfterFunc(s.timeout+closeTimeout, func() { s.c.kill(errBlocked) })
	defer full.Stop()
	before := s.c.wire.transfers.Load()
	if receipt, err = s.link.SendWithReceipt(ctx, m, nil); err != nil {
		err = s.classifySendError(err, s.c.wire.transfers.Load() > before)
	}
	return receipt, err
}

// classifySendError classifies the error from an incomplete send. begun is true if any part of
// the message was written.
func (s *sender) classifySendError(err error, begun bool) error {
	var (
		amqpErr *amqp.Error
		link    *amqp.LinkError
		session *amqp.SessionError
		conn    *amqp.ConnError
	)
	lost := errors.As(err, &link) || errors.As(err, &session) || errors.As(err, &conn)
	errors.As(err, &amqpErr)
	switch {
	case begun: // the whole message may have been sent
		s.end(err)
		return sdk.Interrupted(fmt.Errorf("message to %q: %w", s.to.Queue, err))
	case lost:
		s.end(err)
		return sdk.Disconnected(s.c.lost(err))
	case errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled):
		return sdk.Disconnected(errBlocked)
	case amqpErr != nil && amqpErr.Condition == amqp.ErrCondTransferLimitExceeded:
		s.end(err) // a new link gets credit even if the broker's count has drifted
		return sdk.Disconnected(fmt.Errorf("the broker is not accepting messages for %q: it grants no link credit", s.to.Queue))
	case amqpErr != nil && amqpErr.Condition == amqp.ErrCondMessageSizeExceeded:
		return sdk.TooLarge(fmt.Errorf("%w; raise the broker's size limit, or add a claim_check to the port", err), 0)
	}
	return fmt.Errorf("message to %q: %w", s.to.Queue, err)
}

// confirmation waits for the broker to settle the message. RabbitMQ 3.13 stops reading while it
// is low on memory or disk, and later stores the messages written in the meantime, even if their
// connection has closed. A retry would create a duplicate, so with RabbitMQ 3 the wait lasts as
// long as the connection.
func (s *sender) confirmation(ctx context.Context, receipt *amqp.SendReceipt) (amqp.DeliveryState, error) {
	noted := false
	for {
		within, cancel := context.WithTimeout(ctx, s.timeout)
		state, err := receipt.Wait(within)
		late := err != nil && within.Err() != nil && ctx.Err() == nil
		cancel()
		if !late || s.c.rabbit != 3 {
			if noted {
				s.note("")
			}
			return state, err
		}
		if !noted {
			noted = true
			s.note(fmt.Sprintf("%v; messages in flight to %q are waiting for confirmation", errBlocked, s.to.Queue))
		}
	}
}

// checkQueue periodically checks that a RabbitMQ 3 queue still exists, because RabbitMQ 3
// confirms messages to deleted queues. The caller must hold turn. An unanswered check is never
// canceled, because the library closes the connection if a canceled request gets a reply. After
// a timeout, later messages use a new connection, since RabbitMQ sometimes never answers a
// request.
func (s *sender) checkQueue(ctx context.Context) error {
	if s.c.rabbit != 3 || s.to.Reply || strings.HasPrefix(s.to.Queue, "/") || time.Since(s.checkedAt) < senderCheckInterval {
		return nil
	}
	if s.checkCh == nil {
		s.checkCh, s.checkStart = make(chan error, 1), time.Now()
		go func(done chan<- error) { done <- s.c.exists(context.Background(), s.to.Queue) }(s.checkCh) // returns when the connection ends
	}
	select {
	case err := <-s.checkCh:
		if s.checkCh = nil; err != nil {
			s.end(err)
			return err
		}
		s.checkedAt = time.Now()
		return nil
	case <-ctx.Done():
		if time.Since(s.checkStart) >= s.timeout {
			s.end(errBlocked)
		}
		return errBlocked
	}
}
