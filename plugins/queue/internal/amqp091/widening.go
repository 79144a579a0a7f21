package amqp091

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// RabbitMQ fixes a consumer's prefetch count when the consumer starts, and quorum queues have no limit
// per channel. Additional messages therefore come from a second consumer, which is replaced to change
// their number. The channel keeps a canceled consumer's messages, so that costs no redelivery.
//
// The first consumer is never replaced, because it would lose its place as a single active consumer.
// On such a queue the second one gets nothing, and the receiver reports that it is full.

const (
	// resizeInterval is the minimum time between two replacements of the second consumer.
	resizeInterval = 100 * time.Millisecond
	// maxResizeSlack is the largest error in the number of messages that needs no replacement.
	maxResizeSlack = 4
	// starvedAfter is how long the second consumer may get nothing before the queue is inspected.
	starvedAfter = time.Second
)

// consumer is one subscription on the receiver's channel.
type consumer struct {
	tag        string
	prefetch   int
	deliveries <-chan amqp.Delivery
	held       atomic.Int64
}

func (c *consumer) room() int { return c.prefetch - int(c.held.Load()) }

// widening is the state of the second consumer. Only Next, and then Stop, use the plain fields.
type widening struct {
	extra atomic.Int64
	// held counts the messages of the second consumer and its predecessors.
	held atomic.Int64
	// receiving means that the second consumer would get the queue's next message.
	receiving atomic.Bool
	wakeCh    chan struct{} // signals a new value of extra

	second *consumer // nil unless it is subscribed
	serial int
	// lastActive is when the second consumer last got a message, or the queue was inspected.
	lastActive time.Time
	starved    bool
	// resizeCh fires when resize is due. It is nil while the receiver is not widened.
	resizeCh <-chan time.Time
	// pending has the messages that arrived during a cancellation.
	pending []*mq.Message
}

var _ mq.Widener = (*receiver)(nil)

// Widen implements mq.Widener.
func (r *receiver) Widen(extra int) {
	r.wide.extra.Store(int64(extra))
	select {
	case r.wide.wakeCh <- struct{}{}:
	default:
	}
}

// IsFull implements mq.Widener.
func (r *receiver) IsFull() bool { return r.first.room() <= 0 && !r.wide.receiving.Load() }

// room returns how many more additional messages the receiver may hold.
func (w *widening) room() int { return int(w.extra.Load() - w.held.Load()) }

func (w *widening) deliveries() <-chan amqp.Delivery {
	if w.second == nil {
		return nil
	}
	return w.second.deliveries
}

func (w *widening) scheduleResize() {
	widened := w.second != nil || w.extra.Load() > 0
	if widened && w.resizeCh == nil {
		w.resizeCh = time.After(resizeInterval)
	}
}

// resize replaces the second consumer if its prefetch count no longer fits.
func (r *receiver) resize(ctx context.Context) (err error) {
	// A canceled request would close the connection, which the deliveries in flight still need.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.timeout)
	defer cancel()
	w := &r.wide
	slack := min(r.first.prefetch/4, maxResizeSlack)
	if w.second != nil {
		missing := w.room() - w.second.room()
		if w.extra.Load() == 0 || max(missing, -missing) > slack {
			w.pending = r.cancel(ctx, w.second)
			w.second = nil
		}
	}
	if room := w.room(); w.second == nil && room > slack {
		w.serial++
		if w.second, err = r.subscribe(ctx, consumerTag+"-"+strconv.Itoa(w.serial), room, false); err != nil {
			return err
		}
	}
	hasRoom := w.second != nil && w.second.room() > 0
	if hasRoom && time.Since(w.lastActive) >= starvedAfter {
		err = r.checkStarved(ctx)
	}
	w.receiving.Store(hasRoom && !w.starved)
	return err
}

// checkStarved finds out whether the broker withholds messages from the idle second consumer.
func (r *receiver) checkStarved(ctx context.Context) error {
	r.wide.lastActive = time.Now()
	return r.request(ctx, func() error {
		q, err := r.ch.QueueDeclarePassive(r.queue, true, false, false, false, nil)
		r.wide.starved = q.Messages > 0
		return err
	})
}

// hold counts a message against its consumer's prefetch count until it is settled or returned.
func (r *receiver) hold(from *consumer, d *amqp.Delivery) *mq.Message {
	m := received(d)
	m.Raw = raw{tag: d.DeliveryTag, from: from}
	r.count(m, 1)
	if from != r.first {
		r.wide.lastActive = time.Now()
		r.wide.starved = false
	}
	return m
}

func (r *receiver) count(m *mq.Message, delta int64) {
	from := m.Raw.(raw).from
	from.held.Add(delta)
	if from != r.first {
		r.wide.held.Add(delta)
	}
}
