package amqp091

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// consumerTag names the channel's first consumer.
const consumerTag = "fairlead"

// receiver consumes from one queue.
type receiver struct {
	*acker
	c        *conn
	queue    string
	timeout  time.Duration
	first    *consumer
	wide     widening
	closedCh <-chan *amqp.Error // gets the reason before the deliveries end
	// ordered means that only Close ends the consumer and returns its message. After a cancellation, the
	// broker would give the next message to another consumer while this one still holds its own.
	ordered bool
}

// Receive implements mq.Broker.
func (b *broker) Receive(ctx context.Context, limit int, ordered bool) (mq.Receiver, error) {
	c, err := b.dial(ctx)
	if err != nil {
		return nil, err
	}
	r, err := b.consume(ctx, c, limit, ordered)
	if err != nil {
		c.close()
		return nil, err
	}
	return r, nil
}

func (b *broker) consume(ctx context.Context, c *conn, limit int, ordered bool) (*receiver, error) {
	name := b.cfg.Queue
	if _, err := b.checkQueue(ctx, c, name, true); err != nil {
		return nil, err
	}
	exclusive := false
	if ordered {
		var err error
		if exclusive, err = c.needsExclusive(ctx, name); err != nil {
			return nil, err
		}
	}
	ch, err := c.channel(ctx)
	if err != nil {
		return nil, err
	}
	r := &receiver{acker: newAcker(c, ch, limit), c: c, queue: name, ordered: ordered, closedCh: ch.NotifyClose(make(chan *amqp.Error, 1))}
	r.timeout = b.cfg.Servers.Timeout
	r.wide.wakeCh = make(chan struct{}, 1)
	r.first, err = r.subscribe(ctx, consumerTag, limit, exclusive)
	return r, err
}

// subscribe starts a consumer.
func (r *receiver) subscribe(ctx context.Context, tag string, prefetch int, exclusive bool) (*consumer, error) {
	c := &consumer{tag: tag, prefetch: prefetch}
	err := r.request(ctx, func() (err error) {
		if err := r.ch.Qos(prefetch, 0, false); err != nil {
			return err
		}
		c.deliveries, err = r.ch.Consume(r.queue, tag, false, exclusive, false, false, nil)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("consume from queue %q: %w", r.queue, err)
	}
	return c, nil
}

// cancel ends a consumer, and returns its messages that Next has not seen.
func (r *receiver) cancel(ctx context.Context, c *consumer) (unseen []*mq.Message) {
	if err := r.request(ctx, func() error { return r.ch.Cancel(c.tag, false) }); err != nil {
		r.c.kill(err)
	}
	for d := range c.deliveries { // the library buffers them, and then closes the channel
		unseen = append(unseen, r.hold(c, &d))
	}
	return unseen
}

// Next implements mq.Receiver.
func (r *receiver) Next(ctx context.Context) (*mq.Message, error) {
	w := &r.wide
	for len(w.pending) == 0 {
		w.scheduleResize()
		select {
		case d, ok := <-r.first.deliveries:
			if !ok {
				return nil, r.failure()
			}
			return r.hold(r.first, &d), nil
		case d, ok := <-w.deliveries():
			if !ok {
				return nil, r.failure()
			}
			return r.hold(w.second, &d), nil
		case <-w.wakeCh:
		case <-w.resizeCh:
			w.resizeCh = nil
			if err := r.resize(ctx); err != nil {
				r.c.kill(err)
				return nil, err
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	m := w.pending[0]
	w.pending = slices.Delete(w.pending, 0, 1)
	return m, nil
}

// Backlog implements sdk.BacklogCounter.
func (r *receiver) Backlog(ctx context.Context) (sdk.Backlog, error) {
	// A canceled request ends the connection, which a pause must leave to the deliveries in flight.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.timeout)
	defer cancel()
	q, err := r.c.findQueue(ctx, r.queue)
	return sdk.Backlog{Count: int64(q.Messages), OnlyUnfetched: true}, err
}

// failure closes the connection after a consumer has ended, and returns the reason.
func (r *receiver) failure() error {
	if r.c.c.IsClosed() {
		<-r.c.lostCh // does not block for long
		return r.c.cause()
	}
	err := r.whyCanceled()
	r.c.kill(err)
	return err
}

// whyCanceled returns the reason why the deliveries ended while the connection is up.
func (r *receiver) whyCanceled() error {
	select {
	case reason := <-r.closedCh:
		if reason != nil { // such as consumer_timeout
			return fmt.Errorf("the broker closed the channel of queue %q: %w", r.queue, reason)
		}
	default:
	}
	return fmt.Errorf("the broker canceled the consumer of queue %q; the queue may have been deleted or its node stopped", r.queue)
}

// Stop implements mq.Receiver.
func (r *receiver) Stop(ctx context.Context) {
	if r.ordered {
		return
	}
	unseen := r.wide.pending
	if r.wide.second != nil { // first, or it could become the single active consumer
		unseen = append(unseen, r.cancel(ctx, r.wide.second)...)
	}
	for _, m := range append(unseen, r.cancel(ctx, r.first)...) {
		r.Return(m)
	}
}

// Accept implements mq.Receiver.
func (r *receiver) Accept(ctx context.Context, m *mq.Message) error {
	r.count(m, -1)
	return r.acker.Accept(ctx, m)
}

// Reject implements mq.Receiver.
func (r *receiver) Reject(ctx context.Context, m *mq.Message) error {
	r.count(m, -1)
	return r.acker.Reject(ctx, m)
}

// Return implements mq.Receiver.
func (r *receiver) Return(m *mq.Message) {
	if !r.ordered {
		r.count(m, -1)
		r.acker.Return(m)
	}
}

// Lost implements mq.Receiver.
func (r *receiver) Lost() <-chan struct{} { return r.c.lostCh }

// Close implements mq.Receiver.
func (r *receiver) Close() { r.c.close() }

// acker acknowledges messages on one channel. The protocol does not confirm acknowledgments, so
// it uses a barrier.
type acker struct {
	c     *conn
	ch    *amqp.Channel
	limit int
	// requesting is held during a request, because the library matches replies by their order.
	requesting sync.Mutex
	barrier    mq.AckBarrier
}

func newAcker(c *conn, ch *amqp.Channel, limit int) *acker {
	a := &acker{c: c, ch: ch, limit: limit}
	// Callers have a deadline and kill the connection when it expires.
	a.barrier.Ask = func() error {
		return a.request(context.Background(), func() error { return ch.Qos(limit, 0, false) })
	}
	return a
}

func (a *acker) request(ctx context.Context, f func() error) error {
	a.requesting.Lock()
	defer a.requesting.Unlock()
	return a.c.call(ctx, f)
}

// Accept implements mq.Receiver and mq.Browser.
func (a *acker) Accept(ctx context.Context, m *mq.Message) error {
	return a.settle(ctx, func() error { return a.ch.Ack(m.Raw.(raw).tag, false) })
}

// Reject implements mq.Receiver.
func (a *acker) Reject(ctx context.Context, m *mq.Message) error {
	return a.settle(ctx, func() error { return a.ch.Nack(m.Raw.(raw).tag, false, false) })
}

// Return implements mq.Receiver.
func (a *acker) Return(m *mq.Message) { _ = a.ch.Nack(m.Raw.(raw).tag, false, true) }

func (a *acker) settle(ctx context.Context, send func() error) error {
	if err := send(); err != nil {
		a.c.kill(err)
		return err
	}
	if err := a.barrier.Confirm(ctx); err != nil {
		err = fmt.Errorf("no confirmation from the broker: %w", err)
		a.c.kill(err)
		return err
	}
	return nil
}
