package kafka

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// transactionBytes is the size at which a transaction stops accepting more messages.
const transactionBytes = 8 << 20

// splitter sends each message as several records in a transaction, so a read_committed consumer
// sees all of them or none. A producer has only one open transaction, so messages that arrive
// during one share the next.
type splitter struct {
	*sender
	separator, format string
	wg                sync.WaitGroup

	mu      sync.Mutex
	waiting []*queuedMessage // for the next transaction
	over    bool
	wakeCh  chan struct{} // capacity 1; signaled when waiting changes
}

// queuedMessage is a message waiting for a transaction.
type queuedMessage struct {
	*splitMessage
	size int
	done func(error)
	// place is that of the first record, once the broker has confirmed it.
	place string
}

var _ mq.AsyncSender = (*splitter)(nil)

// transactional returns the client options for transactions. A new client with the same ID ends
// any transaction that this one left open. Otherwise the transaction stays open until its
// timeout and blocks read_committed consumers.
func transactional(id string, timeout time.Duration) []kgo.Opt {
	return []kgo.Opt{
		kgo.TransactionalID(id), kgo.TransactionTimeout(3 * timeout),
		kgo.RecordPartitioner(messagePartitioner{kgo.StickyKeyPartitioner(nil)}),
	}
}

func newSplitter(s *sender, separator, format string) *splitter {
	t := &splitter{sender: s, separator: separator, format: format, wakeCh: make(chan struct{}, 1)}
	t.wg.Go(t.run)
	return t
}

// Largest implements mq.Sender. It returns 0, because the limit applies per record.
func (t *splitter) Largest() int64 { return 0 }

// Close implements mq.Sender.
func (t *splitter) Close() {
	t.end()
	t.wg.Wait()
	t.sender.Close()
}

// Publish implements mq.Sender. It ignores the context, since each transaction has a timeout.
func (t *splitter) Publish(_ context.Context, m *mq.Message) error {
	doneCh := make(chan error, 1)
	if err := t.add(m, func(err error) { doneCh <- err }); err != nil {
		return err
	}
	return <-doneCh
}

// Start implements mq.AsyncSender.
func (t *splitter) Start(m *mq.Message, done func(error)) bool { return t.add(m, done) == nil }

// add queues a message. If it returns an error, nothing is sent and done is not called.
func (t *splitter) add(m *mq.Message, done func(error)) error {
	if err := t.paused(); err != nil {
		return err
	}
	b := &queuedMessage{splitMessage: split(m, t.topic, t.separator), size: len(m.Body)}
	b.done = func(err error) {
		if err == nil {
			m.Answer = "committed; first record at " + b.place
		}
		done(err)
	}
	if t.format == FormatRecords {
		if err := b.parse(m); err != nil {
			return sdk.Permanent(fmt.Errorf("%w; nothing was sent", err))
		}
	}
	if err := b.check(t.sender.Largest()); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.over {
		return errNotSent
	}
	t.waiting = append(t.waiting, b)
	signal(t.wakeCh)
	return nil
}

var errNotSent = sdk.Disconnected(errors.New("the connection was closed; nothing was sent"))

func (t *splitter) run() {
	for {
		select {
		case <-t.wakeCh:
			for t.life.Err() == nil {
				all := t.next()
				if len(all) == 0 {
					break
				}
				t.sendAll(all)
			}
		case <-t.life.Done():
		}
		if t.life.Err() != nil {
			t.mu.Lock()
			left := t.waiting
			t.over, t.waiting = true, nil
			t.mu.Unlock()
			for _, b := range left {
				b.done(errNotSent)
			}
			return
		}
	}
}

// next takes the messages for the next transaction.
func (t *splitter) next() []*queuedMessage {
	t.mu.Lock()
	defer t.mu.Unlock()
	n, size := 0, 0
	for n < len(t.waiting) && size < transactionBytes {
		size += t.waiting[n].size
		n++
	}
	all := t.waiting[:n:n]
	t.waiting = t.waiting[n:]
	return all
}

// sendAll sends messages in one transaction. If the topic rejects a record, it retries each
// message in its own transaction.
func (t *splitter) sendAll(all []*queuedMessage) {
	err := t.transact(all)
	if sdk.IsPermanent(err) && len(all) > 1 {
		for _, b := range all {
			b.done(t.transact([]*queuedMessage{b}))
		}
		return
	}
	for _, b := range all {
		b.done(err)
	}
}

// transact runs one transaction. An unclassified error means that it may have committed. After
// any other error, it did not.
func (t *splitter) transact(all []*queuedMessage) error {
	ctx, cancel := context.WithTimeout(t.life, t.timeout)
	defer cancel()
	produced := t.monitor.produced.Load()
	err := t.c.BeginTransaction()
	if err == nil {
		err = t.produceAll(ctx, all)
	}
	if err == nil {
		// The commit gets its own timeout, so that slow records do not leave it in doubt.
		ctx, cancel = context.WithTimeout(t.life, t.timeout)
		defer cancel()
		err = t.c.EndTransaction(ctx, kgo.TryCommit)
		if err == nil {
			return nil
		}
		if !isAny(err, kerr.OperationNotAttempted, kerr.TransactionAbortable) {
			t.end()
			return sdk.Interrupted(fmt.Errorf("transaction in topic %q: no confirmation from the broker: %w", t.topic, err))
		}
	}
	err = fmt.Errorf("transaction in topic %q: %w", t.topic, err)
	abortErr := t.c.AbortBufferedRecords(ctx)
	if abortErr == nil {
		abortErr = t.c.EndTransaction(ctx, kgo.TryAbort)
	}
	if isBadRecord(err) || errors.Is(err, kerr.CorruptMessage) { // older brokers report a missing key as corruption
		if errors.Is(err, kerr.MessageTooLarge) && t.largest == 0 {
			err = fmt.Errorf("%w; the adapter cannot read the topic's limit and assumes 1 MB; grant the user DescribeConfigs on the topic", err)
		}
		if abortErr != nil {
			t.end()
		}
		return sdk.Permanent(err)
	}
	t.end() // the next client checks that a broker is reachable
	explained := withRemedy(t.monitor.explain(err))
	if wait := time.Until(t.monitor.throttledUntil()); wait > 0 || isRefusal(err) {
		return sdk.Throttled(explained, wait)
	}
	if t.monitor.produced.Load() == produced { // no leader was reached
		return sdk.ConnectFailed(explained)
	}
	return sdk.Disconnected(explained) // not Throttled: the message may be too large for the timeout
}

// produceAll waits for the result of every record and returns the first error.
func (t *splitter) produceAll(ctx context.Context, all []*queuedMessage) error {
	var mu sync.Mutex
	var first error
	left := 0
	for _, b := range all {
		left += b.count
	}
	doneCh := make(chan struct{})
	answered := func(_ *kgo.Record, err error) {
		mu.Lock()
		defer mu.Unlock()
		if err != nil && first == nil {
			first = err
		}
		if left--; left == 0 {
			close(doneCh)
		}
	}
	for _, b := range all {
		promise := func(r *kgo.Record, err error) {
			b.place = describeRecord(r)
			answered(r, err)
		}
		for r := range b.records() {
			t.c.Produce(ctx, r, promise)
			promise = answered
		}
	}
	select {
	case <-doneCh:
		return first
	case <-ctx.Done(): // the client keeps waiting for records that may have arrived
		t.end()
		return fmt.Errorf("no confirmation from the broker: %w", ctx.Err())
	}
}
