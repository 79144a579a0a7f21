package kafka

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// batchBytes is an upper bound on the record batch overhead for a single message.
const batchBytes = 256

var errAbandoned = errors.New("no confirmation from the broker: the connection was closed")

// sender produces to one topic. The client is idempotent, and waits for all in-sync replicas.
type sender struct {
	c       *kgo.Client
	topic   string
	largest int64
	timeout time.Duration
	// life is canceled when the client is replaced. Messages not sent by then are never sent.
	life context.Context
	end  context.CancelFunc
	// started tracks the messages passed to Start.
	started asyncSends
}

var _ mq.AsyncSender = (*sender)(nil)

// Send implements mq.Broker.
func (b *broker) Send(ctx context.Context, to mq.Target) (mq.Sender, error) {
	c, err := b.client(ctx, to.Queue)
	if err != nil {
		return nil, err
	}
	limit := largest(ctx, c, to.Queue)
	c.Close()
	s := &sender{topic: to.Queue, largest: limit, timeout: b.cfg.Servers.Timeout}
	s.life, s.end = context.WithCancel(context.WithoutCancel(ctx))
	more := []kgo.Opt{kgo.WithContext(s.life), kgo.ProducerLinger(0), kgo.RecordDeliveryTimeout(b.cfg.Servers.Timeout)}
	if b.cfg.Split != "" {
		more = append(more, transactional(b.cfg.Transactions, b.cfg.Servers.Timeout)...)
	}
	if limit > 0 {
		more = append(more, kgo.ProducerBatchMaxBytes(int32(min(limit, 100<<20))))
	}
	if s.c, err = b.client(ctx, to.Queue, more...); err != nil {
		s.end()
		return nil, err
	}
	if b.cfg.Split != "" {
		if _, _, err := s.c.ProducerID(ctx); err != nil { // ends any transaction left open by the previous process
			s.Close()
			return nil, fmt.Errorf("transactional ID %q: %w", b.cfg.Transactions, err)
		}
		return newSplitter(s, b.cfg.Split), nil
	}
	s.started.wg.Go(func() { s.started.watch(s.life, s.end, s.timeout) })
	return s, nil
}

// largest returns the topic's message size limit, or 0 if unknown.
func largest(ctx context.Context, c *kgo.Client, topic string) int64 {
	const name = "max.message.bytes"
	r := kmsg.NewPtrDescribeConfigsRequest()
	t := kmsg.NewDescribeConfigsRequestResource()
	t.ResourceType, t.ResourceName, t.ConfigNames = kmsg.ConfigResourceTypeTopic, topic, []string{name}
	r.Resources = append(r.Resources, t)
	answer, err := r.RequestWith(ctx, c)
	if err != nil {
		return 0
	}
	for _, t := range answer.Resources {
		for _, one := range t.Configs {
			if one.Name == name && one.Value != nil {
				limit, _ := strconv.ParseInt(*one.Value, 10, 32)
				return limit
			}
		}
	}
	return 0
}

// Largest implements mq.Sender.
func (s *sender) Largest() int64 { return max(0, s.largest-batchBytes) }

// Lost implements mq.Sender.
func (s *sender) Lost() <-chan struct{} { return s.life.Done() }

// Close implements mq.Sender.
func (s *sender) Close() {
	s.end()
	s.started.wg.Wait()
	s.c.Close()
}

// produce sends a record and waits for the confirmation. It watches ctx itself, because the
// client ignores the context once a record may have reached the broker.
func (s *sender) produce(ctx context.Context, r *kgo.Record) error {
	doneCh := make(chan error, 1)
	s.c.Produce(ctx, r, func(_ *kgo.Record, err error) { doneCh <- err })
	select {
	case err := <-doneCh:
		return err
	case <-s.life.Done():
		return errAbandoned
	case <-ctx.Done():
		return fmt.Errorf("no confirmation from the broker: %w", ctx.Err())
	}
}

// Publish implements mq.Sender.
func (s *sender) Publish(ctx context.Context, m *mq.Message) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	return s.result(m, s.produce(ctx, toRecord(m, s.topic)))
}

// Start implements mq.AsyncSender.
func (s *sender) Start(m *mq.Message, done func(error)) bool {
	one := s.started.add(done)
	if one == nil {
		return false
	}
	s.c.Produce(s.life, toRecord(m, s.topic), func(_ *kgo.Record, err error) { one.end(s.result(m, err)) })
	return true
}

// result classifies a produce error. After most errors, the next message uses a new client,
// which checks that a broker is reachable.
func (s *sender) result(m *mq.Message, err error) error {
	if err == nil {
		return nil
	}
	wrapped := fmt.Errorf("message to topic %q: %w", s.topic, err)
	if errors.Is(err, kerr.MessageTooLarge) {
		if s.largest > 0 {
			return mq.TooLarge(int64(len(m.Body)), m.HeaderBytes(), s.Largest())
		}
		return sdk.TooLarge(fmt.Errorf("%w; raise max.message.bytes on the topic, or add a claim_check to the port", wrapped), 0)
	}
	s.end()
	for _, refused := range []error{
		kerr.UnknownTopicOrPartition, kerr.NotEnoughReplicas, kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.PolicyViolation,
	} {
		if errors.Is(err, refused) {
			return sdk.Disconnected(wrapped)
		}
	}
	return wrapped
}
