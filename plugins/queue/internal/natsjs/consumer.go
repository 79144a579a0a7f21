package natsjs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// openConsumer finds or creates the consumer.
func (b *Broker) openConsumer(ctx context.Context, c *conn, stream jetstream.Stream) (jetstream.Consumer, error) {
	consumer, err := c.consumer(ctx, b.cfg)
	if errors.Is(err, jetstream.ErrConsumerNotFound) {
		if consumer, err = b.createConsumer(ctx, stream); !errors.Is(err, jetstream.ErrConsumerExists) {
			return consumer, err
		}
		consumer, err = c.consumer(ctx, b.cfg) // another location has created it first
	}
	switch {
	case errors.Is(err, jetstream.ErrNotPullConsumer):
		return nil, errors.New("is a push consumer; use a durable pull consumer")
	case err != nil:
		return nil, err
	}
	if consumer, err = b.syncOrdering(ctx, stream, consumer); err != nil {
		return nil, err
	}
	if consumer, err = b.syncSubject(ctx, stream, consumer); err != nil {
		return nil, err
	}
	if err := b.checkConsumer(consumer.CachedInfo().Config); err != nil {
		return nil, err
	}
	return b.makeConsumerDurable(ctx, stream, consumer)
}

// createConsumer creates the consumer, starting at the stream's first message. It does not
// recreate a consumer that was deleted while in use, because that would deliver old messages
// again. A new process cannot know that a consumer existed, since neither the broker nor the
// ledger stores its position, so in that case the create property decides.
func (b *Broker) createConsumer(ctx context.Context, stream jetstream.Stream) (jetstream.Consumer, error) {
	in := stream.CachedInfo()
	if b.streamSeen.Equal(in.Created) {
		return nil, errors.New("was deleted while in use; recreate it at the position where the location should continue (if the location restarts first, it may start again from the stream's first message)")
	}
	if err := checkDurability(in.Config, b.cfg.AllowLoss); err != nil {
		return nil, err
	}
	if !b.cfg.Create {
		return nil, errors.New("does not exist; create it at the position where the location should start, or set create: true to start from the stream's first message")
	}
	if limit := in.Config.ConsumerLimits.InactiveThreshold; limit > 0 && in.Config.Retention != jetstream.WorkQueuePolicy {
		return nil, inactiveThresholdError(limit)
	}
	consumer, err := stream.CreateConsumer(ctx, b.consumerConfig())
	if err == nil && in.State.Msgs > 0 {
		b.env.Log.Warn("created missing consumer, starting from the stream's first message", "stream", b.cfg.Stream, "consumer", b.cfg.Consumer, "messages", in.State.Msgs)
	}
	return consumer, err
}

// inactiveThresholdError returns the error for a stream that deletes inactive consumers. The
// broker applies the stream's limit to every consumer that has no inactive_threshold of its own.
func inactiveThresholdError(limit time.Duration) error {
	return fmt.Errorf("would be deleted after %s of inactivity, and all messages would be redelivered; remove consumer_limits.inactive_threshold from the stream", limit)
}

func memoryConsumerError(info *jetstream.ConsumerInfo) error {
	return fmt.Errorf("uses memory storage (mem_storage), so all messages would be redelivered after a broker restart; recreate it with file storage, starting at message %d", info.AckFloor.Stream+1)
}

// makeConsumerDurable makes sure that the consumer survives a stopped host or a broker restart, because
// a new consumer would redeliver everything. Work queues are exempt, since they delete
// acknowledged messages.
func (b *Broker) makeConsumerDurable(ctx context.Context, stream jetstream.Stream, consumer jetstream.Consumer) (jetstream.Consumer, error) {
	b.streamSeen = stream.CachedInfo().Created // even a consumer that we reject may have delivered messages
	in, info := stream.CachedInfo().Config, consumer.CachedInfo()
	cfg := info.Config
	threshold := cfg.InactiveThreshold
	switch {
	case in.Retention == jetstream.WorkQueuePolicy:
		return consumer, nil
	case cfg.MemoryStorage && in.Storage != jetstream.MemoryStorage:
		return nil, memoryConsumerError(info)
	case threshold == 0:
		return consumer, nil
	case in.ConsumerLimits.InactiveThreshold > 0:
		return nil, inactiveThresholdError(threshold)
	}
	cfg.InactiveThreshold = 0
	kept, err := stream.UpdateConsumer(ctx, cfg)
	if err != nil {
		return nil, fmt.Errorf("is deleted after %s of inactivity, which would redeliver all messages; set its inactive_threshold to 0 (the automatic update failed): %w", threshold, err)
	}
	b.env.Log.Warn("removed the consumer's inactive_threshold so that the broker does not delete it when idle", "stream", b.cfg.Stream, "consumer", b.cfg.Consumer, "inactive_threshold", threshold)
	return kept, nil
}

func (b *Broker) consumerConfig() jetstream.ConsumerConfig {
	cfg := jetstream.ConsumerConfig{
		Durable:       b.cfg.Consumer,
		FilterSubject: b.cfg.Subject,
		DeliverPolicy: jetstream.DeliverAllPolicy,
		AckPolicy:     jetstream.AckExplicitPolicy,
		AckWait:       b.cfg.AckWait,
		MaxDeliver:    -1,
	}
	if !b.cfg.Embedded {
		cfg.Metadata = b.ownMetadata(nil)
	}
	if b.cfg.OneAtATime || b.env.Ordered {
		cfg.MaxAckPending = 1
	}
	return cfg
}

// checkConsumer returns an error if an existing consumer could lose messages or does not match
// the location's settings.
func (b *Broker) checkConsumer(cfg jetstream.ConsumerConfig) error {
	filters := filtersOf(cfg)
	switch {
	case cfg.Durable == "":
		return errors.New("is not durable, so the broker would forget which messages were delivered; use a durable consumer")
	case cfg.AckPolicy != jetstream.AckExplicitPolicy:
		return fmt.Errorf("has ack policy %s; it must be explicit", cfg.AckPolicy)
	case cfg.MaxDeliver > 0:
		return fmt.Errorf("stops redelivering a message after %d attempts, even if it is not settled; set max_deliver to -1", cfg.MaxDeliver)
	case cfg.HeadersOnly:
		return errors.New("delivers headers only; disable headers_only")
	case b.env.Ordered && cfg.MaxAckPending != 1:
		return fmt.Errorf("allows %s messages in flight (max_ack_pending), which breaks ordering; run `nats consumer edit %s %s --max-pending=1`, or set ordered: false on the location", pendingText(cfg.MaxAckPending), b.cfg.Stream, b.cfg.Consumer)
	case b.cfg.Subject != "" && (len(filters) != 1 || filters[0] != b.cfg.Subject):
		return fmt.Errorf("has subject filter %q, but the location's subject is %q; change one of them, for example with `nats consumer edit %s %s --filter=%q`", filters, b.cfg.Subject, b.cfg.Stream, b.cfg.Consumer, b.cfg.Subject)
	}
	return nil
}

// filtersOf returns the consumer's subject filters.
func filtersOf(cfg jetstream.ConsumerConfig) []string {
	if cfg.FilterSubject != "" {
		return []string{cfg.FilterSubject} // the broker allows only one of the two fields
	}
	return cfg.FilterSubjects
}

func pendingText(maxAckPending int) string {
	if maxAckPending <= 0 {
		return "any number of"
	}
	return fmt.Sprintf("up to %d", maxAckPending)
}
