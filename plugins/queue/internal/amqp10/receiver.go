package amqp10

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/Azure/go-amqp"
	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// receiverCheckInterval is how often a receiver checks that a RabbitMQ 3 queue still exists.
const receiverCheckInterval = 10 * time.Second

// receiver is a link from a queue, with credit for limit unsettled messages.
type receiver struct {
	c     *conn
	queue string
	link  *amqp.Receiver
	// barrier confirms acknowledgments if the peer does not. It may be nil.
	barrier *mq.AckBarrier
	locks   *locks
	ordered bool
	stopCh  chan struct{} // stops watch and lock renewal
	wg      sync.WaitGroup

	mu      sync.Mutex
	limit   int
	extra   int // see Widen
	held    int // messages that Next has returned and that are not settled
	owed    int // credit not yet issued; negative after the window has shrunk
	stopped bool
	// lastActive is when a message last arrived, or credit was issued.
	lastActive time.Time
}

// Receive implements mq.Broker. Without sessions, AMQP 1.0 cannot exclude other consumers, so an ordered
// location relies on its limit of one message.
func (b *broker) Receive(ctx context.Context, limit int, ordered bool) (mq.Receiver, error) {
	c, err := b.dialAs(ctx, b.cfg.clientID())
	if err != nil {
		return nil, err
	}
	if b.cfg.Sessions > 0 {
		s, err := b.receiveSessions(ctx, c, min(b.cfg.Sessions, limit))
		if err != nil {
			c.close()
			return nil, err
		}
		return s, nil
	}
	// Consume even if the check is blocked: a broker that is low on memory needs its queues
	// drained.
	if err = b.check(ctx, c, b.cfg.source(), true); err != nil && !errors.Is(err, errBlocked) {
		c.close()
		return nil, err
	}
	r, err := b.attach(ctx, c, b.cfg.source(), limit)
	if err != nil {
		return nil, err
	}
	r.ordered = ordered
	if err = r.link.IssueCredit(uint32(limit)); err != nil {
		r.Close()
		return nil, err
	}
	if r.c.rabbit == 3 {
		r.wg.Go(r.watch)
	}
	return r, nil
}

// attach attaches a link, with confirmed acknowledgments if the peer supports them. It takes over
// the connection. If the peer refuses that mode, attach starts over on a new connection, because
// the refused link may linger as a consumer, and some brokers allow only one session.
func (b *broker) attach(ctx context.Context, c *conn, from mq.Target, limit int) (*receiver, error) {
	// RabbitMQ does not support this mode. After a refusal, the library closes the link, which would
	// delete a subscription.
	if c.rabbit == 0 && !from.Topic {
		r, err := b.attachWith(ctx, c, from, limit, amqp.ReceiverSettleModeSecond.Ptr())
		if err == nil {
			return r, nil
		}
		c.close()
		if c, err = b.dial(ctx); err != nil {
			return nil, err
		}
	}
	r, err := b.attachWith(ctx, c, from, limit, nil)
	if err != nil {
		c.close()
		return nil, err
	}
	return r, nil
}

func (b *broker) attachWith(ctx context.Context, c *conn, from mq.Target, limit int, mode *amqp.ReceiverSettleMode) (_ *receiver, err error) {
	s, queue := c.session, from.Queue
	var link *amqp.Receiver
	if from.Topic {
		link, err = c.subscribe(ctx, from, b.cfg.Subscription)
	} else {
		link, err = c.receiver(ctx, s, queue, mode)
	}
	if err != nil {
		return nil, err
	}
	r := &receiver{c: c, queue: queue, link: link, limit: limit, stopCh: make(chan struct{})}
	r.locks = newLocks(c, queue, link.LinkName(), b.cfg.warn)
	switch c.rabbit {
	case 3:
		r.barrier, err = c.echoBarrier(ctx, s)
	case 4:
		r.barrier, err = drainBarrier(ctx, s)
	}
	return r, err
}

// drain revokes a link's credit and returns nil once the broker has responded. The library also
// returns nil if the link ends during the call, so a second call is needed to detect that.
func drain(ctx context.Context, link *amqp.Receiver) error {
	if err := link.DrainCredit(ctx, nil); err != nil {
		return err
	}
	return link.DrainCredit(ctx, nil)
}

// watch kills the connection if the queue is deleted. It also issues the credit that was held back.
func (r *receiver) watch() {
	ticker := time.NewTicker(receiverCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-r.stopCh:
			return
		case <-r.c.c.Done():
			return
		case <-time.After(quietInterval):
			r.mu.Lock()
			r.addCreditLocked(0)
			r.mu.Unlock()
		case <-ticker.C:
			ctx, cancel := context.WithTimeout(context.Background(), receiverCheckInterval)
			err := r.c.exists(ctx, r.queue)
			cancel()
			if err != nil {
				r.c.kill(err)
				return
			}
		}
	}
}

// Next implements mq.Receiver.
func (r *receiver) Next(ctx context.Context) (*mq.Message, error) {
	m, err := r.link.Receive(ctx, nil)
	if err != nil {
		return nil, r.c.lost(err)
	}
	r.mu.Lock()
	r.held++
	r.lastActive = time.Now()
	r.addCreditLocked(0)
	r.mu.Unlock()
	return r.hold(m), nil
}

// hold keeps renewing the message's lock, if it has one, until the message is settled.
func (r *receiver) hold(m *amqp.Message) *mq.Message {
	out := received(m, r.queue)
	out.Uncounted = r.c.rabbit != 0 && !out.Fresh // released messages count toward the limit, but not in the header
	held, first := r.locks.add(m)
	if out.Held = held; first {
		r.wg.Go(func() { r.locks.renewLoop(r.stopCh) })
	}
	if first && r.ordered {
		r.locks.warn("order", fmt.Sprintf("queue %q keeps a crashed node's message locked while later ones are delivered, so ordered: true does not hold across a failover; use a queue with sessions, and set sessions", r.queue))
	}
	return out
}

// Accept implements mq.Receiver and mq.Browser.
func (r *receiver) Accept(ctx context.Context, m *mq.Message) error {
	return r.answer(ctx, m, func(raw *amqp.Message) error { return r.link.AcceptMessage(ctx, raw) })
}

// Reject implements mq.Receiver.
func (r *receiver) Reject(ctx context.Context, m *mq.Message) error {
	return r.answer(ctx, m, func(raw *amqp.Message) error { return r.link.RejectMessage(ctx, raw, nil) })
}

func (r *receiver) answer(ctx context.Context, m *mq.Message, send func(*amqp.Message) error) error {
	raw := m.Raw.(*amqp.Message)
	err := send(raw)
	if r.locks.checkLost(raw, err) {
		return errLockLost // the caller will call Return
	}
	if err == nil && r.barrier != nil {
		err = r.barrier.Confirm(ctx)
	}
	if err != nil {
		err = fmt.Errorf("no confirmation from the broker: %w", err)
		r.c.kill(err)
		return err
	}
	r.locks.remove(raw)
	r.free()
	return nil
}

// free reissues the credit of a settled message.
func (r *receiver) free() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.held--
	r.addCreditLocked(1)
}

// maxCreditBatch is less than the margin between mq.MaxHeld and the runtime's limit on waiting messages.
const maxCreditBatch = 16

// quietInterval is how long a link must be quiet before it is assumed that no message is in transit.
const quietInterval = 250 * time.Millisecond

// addCreditLocked issues credit in batches.
func (r *receiver) addCreditLocked(n int) {
	r.owed += n
	unused := r.unusedCreditLocked()
	// RabbitMQ 3 sends too many messages if credit crosses those in transit. It can also send too few,
	// so a quiet link gets credit without having used it up.
	inTransit := unused > 0 && time.Since(r.lastActive) < quietInterval
	if r.stopped || r.c.rabbit == 3 && inTransit {
		return
	}
	overdrawn := max(0, -unused) // the library's count would wrap around unless the batch covers this
	batch := min(max(1, r.limit/4), maxCreditBatch) + overdrawn
	if r.owed >= batch && r.link.IssueCredit(uint32(r.owed)) == nil {
		r.owed = 0
		r.lastActive = time.Now()
	}
}

// Widen implements mq.Widener.
func (r *receiver) Widen(extra int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addCreditLocked(extra - r.extra)
	r.extra = extra
}

// IsFull implements mq.Widener.
func (r *receiver) IsFull() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.unusedCreditLocked() <= 0
}

func (r *receiver) unusedCreditLocked() int { return r.limit + r.extra - r.held - r.owed }

// Return implements mq.Receiver.
func (r *receiver) Return(m *mq.Message) {
	raw := m.Raw.(*amqp.Message)
	if r.locks.remove(raw) {
		r.free() // the broker has already taken the message back
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if r.link.ReleaseMessage(ctx, raw) == nil {
		r.free()
	}
}

// Stop implements mq.Receiver. The link stays attached for the remaining acknowledgments.
func (r *receiver) Stop(ctx context.Context) {
	r.mu.Lock()
	r.stopped = true
	r.mu.Unlock()
	defer r.wg.Go(r.bounce)
	if r.c.rabbit == 3 { // its plugin cannot revoke credit
		return
	}
	// The request itself revokes the credit. ActiveMQ never answers it.
	quiet, cancel := context.WithTimeout(ctx, quietInterval)
	defer cancel()
	_ = r.link.DrainCredit(quiet, nil)
	for m := r.link.Prefetched(); m != nil; m = r.link.Prefetched() {
		_ = r.link.ReleaseMessage(ctx, m)
	}
}

// bounce releases the messages that still arrive after Stop.
func (r *receiver) bounce() {
	for {
		m, err := r.link.Receive(context.Background(), nil) // returns when the connection ends
		if err != nil || r.link.ReleaseMessage(context.Background(), m) != nil {
			return
		}
	}
}

// Lost implements mq.Receiver and mq.Browser.
func (r *receiver) Lost() <-chan struct{} { return r.c.c.Done() }

// Close implements mq.Receiver and mq.Browser.
func (r *receiver) Close() {
	close(r.stopCh)
	r.unlockMessages()
	r.c.close()
	r.wg.Wait()
}

// unlockMessages releases the messages that have a lock, which would outlast the connection.
func (r *receiver) unlockMessages() {
	const maxReleases = 256 // each waits for its confirmation
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { r.c.kill(ctx.Err()) })()
	var releases errgroup.Group
	releases.SetLimit(maxReleases)
	for _, m := range r.locks.messages() {
		releases.Go(func() error { return r.link.ReleaseMessage(ctx, m) })
	}
	_ = releases.Wait() // the remaining locks expire
}
