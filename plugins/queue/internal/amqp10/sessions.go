package amqp10

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// Azure Service Bus groups a queue's messages into sessions by group-id. A receiver requests a
// session with a link filter, where an empty value means the next free session. It holds the
// session's lock until the link ends. The names and behavior follow the Service Bus protocol
// guide.
const (
	sessionFilter     = "com.microsoft:session-filter"
	sessionFilterCode = uint64(0x137000000C)
	// waitProperty sets how long the broker waits for a free session, in milliseconds.
	waitProperty = "com.microsoft:timeout"
	// noSession is the error condition when that wait times out. lockedElsewhere means that
	// another receiver got the session first.
	noSession       amqp.ErrCond = "com.microsoft:timeout"
	lockedElsewhere amqp.ErrCond = "com.microsoft:session-cannot-be-locked"
)

const (
	// sessionWait is how long the broker waits for a free session. attachWait must be longer.
	sessionWait = 30 * time.Second
	attachWait  = sessionWait + 10*time.Second
	// retakeAfter is the delay after lockedElsewhere.
	retakeAfter = 100 * time.Millisecond
)

// sessions receives from several sessions of a queue concurrently, one message at a time from each.
type sessions struct {
	c     *conn
	queue string
	idle  time.Duration
	limit int // of sessions
	// messages come from the sessions that are held.
	messages chan *mq.Message
	// taking is canceled when no more messages are wanted.
	taking context.Context
	stop   context.CancelFunc
	wg     sync.WaitGroup

	mu   sync.Mutex
	held map[*amqp.Message]*heldMessage
}

// heldMessage is a message that Next has returned.
type heldMessage struct {
	link *amqp.Receiver
	// answered is canceled when the message is settled or requeued. lose gives up the session.
	answered context.Context
	answer   context.CancelFunc
	lose     context.CancelFunc
}

// receiveSessions holds up to n sessions.
func (b *broker) receiveSessions(ctx context.Context, c *conn, n int) (*sessions, error) {
	if err := c.hasSessions(ctx, b.cfg.Queue); err != nil {
		return nil, err
	}
	s := &sessions{c: c, queue: b.cfg.Queue, idle: b.cfg.SessionIdle, limit: n, messages: make(chan *mq.Message), held: map[*amqp.Message]*heldMessage{}}
	s.taking, s.stop = context.WithCancel(context.WithoutCancel(ctx))
	for range n {
		s.wg.Go(s.hold)
	}
	return s, nil
}

// hasSessions verifies that the broker rejects a receiver without a session. A broker that does
// not support sessions would ignore the filter and deliver messages in any order.
func (c *conn) hasSessions(ctx context.Context, queue string) error {
	if c.rabbit != 0 {
		return errors.New("RabbitMQ does not support sessions; remove the sessions property, or use amqp:// with ordered: true to keep the whole queue in order")
	}
	_, err := c.receiver(ctx, c.session, queue, nil)
	if err == nil {
		return fmt.Errorf("queue %q does not use sessions, or the broker does not support them; remove the sessions property, or recreate the queue with sessions enabled", queue)
	}
	if needsSession(err) {
		return nil
	}
	return err
}

// needsSession reports whether err means that the queue requires sessions.
func needsSession(err error) bool {
	var amqpErr *amqp.Error
	return errors.As(err, &amqpErr) && amqpErr.Condition == amqp.ErrCondNotAllowed && strings.Contains(amqpErr.Description, "requires sessions")
}

// hold serves free sessions, one after another.
func (s *sessions) hold() {
	for s.taking.Err() == nil {
		err := s.next()
		var amqpErr *amqp.Error
		switch {
		case err == nil || s.taking.Err() != nil:
		case errors.As(err, &amqpErr) && amqpErr.Condition == noSession:
		case errors.As(err, &amqpErr) && amqpErr.Condition == lockedElsewhere:
			pause := time.NewTimer(retakeAfter)
			select {
			case <-pause.C:
			case <-s.taking.Done():
			}
			pause.Stop()
		default:
			s.c.kill(err)
			return
		}
	}
}

// next locks a free session and receives from it until it is idle or lost. It returns an error
// if it gets no session.
func (s *sessions) next() error {
	ctx, cancel := context.WithTimeout(s.taking, attachWait)
	defer cancel()
	// Use a separate AMQP session, because closing it also cancels a link that is still attaching.
	own, err := s.c.c.NewSession(ctx, nil)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		_ = own.Close(ctx)
	}()
	second := amqp.ReceiverSettleModeSecond
	link, err := own.NewReceiver(ctx, s.c.address(s.queue), &amqp.ReceiverOptions{
		Credit: -1, SettlementMode: &second, SourceCapabilities: []string{"queue"},
		Filters:    []amqp.LinkFilter{amqp.NewLinkFilter(sessionFilter, sessionFilterCode, nil)},
		Properties: map[string]any{waitProperty: uint32(sessionWait / time.Millisecond)},
	})
	if err != nil {
		return err
	}
	id, ok := link.LinkSourceFilterValue(sessionFilter).(string)
	if !ok {
		return fmt.Errorf("queue %q: the broker ignored the session filter; remove the sessions property", s.queue)
	}
	s.serve(link, id)
	return nil
}

// serve receives a session's messages. It requests the next one only after the previous one is
// settled or requeued, which preserves order in every case.
func (s *sessions) serve(link *amqp.Receiver, id string) {
	held, lose := context.WithCancel(context.Background())
	defer lose()
	s.wg.Go(func() { s.renewLockWhileHeld(held, link, id) })
	for s.taking.Err() == nil {
		m := s.receive(link)
		if m == nil {
			return
		}
		one := &heldMessage{link: link, lose: lose}
		one.answered, one.answer = context.WithCancel(held)
		out := received(m, s.queue)
		out.Held = held
		s.mu.Lock()
		s.held[m] = one
		s.mu.Unlock()
		select {
		case s.messages <- out:
		case <-s.taking.Done():
			s.Return(out)
		}
		// Without credit, Receive returns only on cancellation or when the link ends.
		_, _ = link.Receive(one.answered, nil)
		lost := one.answered.Err() == nil || held.Err() != nil
		one.answer()
		s.mu.Lock()
		delete(s.held, m)
		s.mu.Unlock()
		if lost {
			return
		}
	}
}

// receive returns the session's next message, or nil if the session is idle or lost.
func (s *sessions) receive(link *amqp.Receiver) *amqp.Message {
	if link.IssueCredit(1) != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.taking, s.idle)
	defer cancel()
	m, err := link.Receive(ctx, nil)
	if err == nil {
		return m
	}
	if ctx.Err() == nil {
		return nil // the link has ended
	}
	// A message may be in transit.
	ctx, cancel = context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if link.DrainCredit(ctx, nil) != nil {
		return nil
	}
	return link.Prefetched()
}

// Next implements mq.Receiver.
func (s *sessions) Next(ctx context.Context) (*mq.Message, error) {
	select {
	case m := <-s.messages:
		return m, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-s.c.c.Done():
		return nil, s.c.lost(errors.New("closed by the broker"))
	}
}

// Accept implements mq.Receiver.
func (s *sessions) Accept(ctx context.Context, m *mq.Message) error {
	return s.answer(m, func(link *amqp.Receiver, raw *amqp.Message) error { return link.AcceptMessage(ctx, raw) })
}

// Reject implements mq.Receiver.
func (s *sessions) Reject(ctx context.Context, m *mq.Message) error {
	return s.answer(m, func(link *amqp.Receiver, raw *amqp.Message) error { return link.RejectMessage(ctx, raw, nil) })
}

// Return implements mq.Receiver.
func (s *sessions) Return(m *mq.Message) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = s.answer(m, func(link *amqp.Receiver, raw *amqp.Message) error { return link.ReleaseMessage(ctx, raw) })
}

// answer settles a message and lets its session continue. If the broker does not confirm, the
// session is given up and the broker redelivers the message.
func (s *sessions) answer(m *mq.Message, send func(*amqp.Receiver, *amqp.Message) error) error {
	raw := m.Raw.(*amqp.Message)
	s.mu.Lock()
	one := s.held[raw]
	s.mu.Unlock()
	if one == nil {
		return errors.New("the session lock was lost; the broker will redeliver its messages")
	}
	if err := send(one.link, raw); err != nil {
		one.lose()
		return fmt.Errorf("no confirmation from the broker: %w", err)
	}
	one.answer()
	return nil
}

// Widen implements mq.Widener. It does nothing, because the user has chosen the number of sessions.
func (*sessions) Widen(int) {}

// IsFull implements mq.Widener.
func (s *sessions) IsFull() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.held) >= s.limit
}

// Stop implements mq.Receiver.
func (s *sessions) Stop(context.Context) { s.stop() }

// Lost implements mq.Receiver.
func (s *sessions) Lost() <-chan struct{} { return s.c.c.Done() }

// Close implements mq.Receiver.
func (s *sessions) Close() {
	s.stop()
	s.c.close()
	s.wg.Wait()
}
