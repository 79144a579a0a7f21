// Package kafka is the Kafka driver for package mq.
//
// A topic retains messages after they are read, and a consumer group stores one offset per
// partition. A message is therefore acknowledged only when all earlier messages in its partition
// are also settled and the offset is committed. Suspended messages are reread from the topic.
//
// A message is either one record or a batch of records. See batchLayout for how batch boundaries
// stay stable across consumers.
package kafka

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
)

// Config configures New.
type Config struct {
	Servers        mq.Servers
	User, Password string
	// Name is the Kafka client ID.
	Name string
	// Topic and Group are the topic and the consumer group of a receive location.
	Topic, Group string
	// Alone reads Partitions, or all partitions if that is empty, without joining the group.
	// Offsets are still stored under the group's name.
	Alone      bool
	Partitions []int32
	// Batch combines several records into one message. If nil, each record is a message.
	Batch *Batch
	// Split is the separator at which messages are split into records. If empty, each message is
	// one record. Split messages are sent in transactions with the transactional ID
	// Transactions, which only one process may use at a time.
	Split, Transactions string
	// FromStart starts at the oldest message if the group has no offset yet.
	FromStart bool
	// AllowLoss skips messages that were deleted before they were read, and accepts topics whose
	// settings may lose messages.
	AllowLoss bool
}

const (
	// sessionTimeout is how long a member can miss heartbeats before its partitions are
	// reassigned. It is close to the minimum that brokers accept.
	sessionTimeout    = 10 * time.Second
	heartbeatInterval = 2 * time.Second
	// pingEvery is the interval between broker health checks. They are needed because the client
	// retries forever without reporting an error.
	pingEvery = 3 * time.Second
	// closeTimeout limits the time spent leaving the group.
	closeTimeout = 2 * time.Second
)

type broker struct{ cfg Config }

// New returns a broker that connects on first use.
func New(cfg Config) mq.Broker { return &broker{cfg} }

var _ mq.Store = (*broker)(nil)

// client connects, and checks that a broker answers and has the topic.
func (b *broker) client(ctx context.Context, topic string, more ...kgo.Opt) (*kgo.Client, error) {
	opts := []kgo.Opt{
		// ctx carries the lease, which is checked on every write, even after ctx is done.
		kgo.WithContext(context.WithoutCancel(ctx)),
		kgo.SeedBrokers(b.cfg.Servers.Addresses...), kgo.ClientID(b.cfg.Name),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			return b.cfg.Servers.DialOne(ctx, network, address)
		}),
	}
	if b.cfg.User != "" { // the client uses the first mechanism that the broker supports
		login := scram.Auth{User: b.cfg.User, Pass: b.cfg.Password}
		opts = append(opts, kgo.SASL(login.AsSha512Mechanism(), login.AsSha256Mechanism(),
			plain.Auth{User: b.cfg.User, Pass: b.cfg.Password}.AsMechanism()))
	}
	c, err := kgo.NewClient(append(opts, more...)...)
	if err != nil {
		return nil, err
	}
	_, err = partitions(ctx, c, topic)
	if err == nil && !b.cfg.AllowLoss {
		err = checkTopic(ctx, c, topic)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// partitions returns the topic's partition count.
func partitions(ctx context.Context, c *kgo.Client, topic string) (int, error) {
	t, err := describe(ctx, c, topic)
	return len(t.Partitions), err
}

// describe returns the topic's metadata.
func describe(ctx context.Context, c *kgo.Client, topic string) (found kmsg.MetadataResponseTopic, err error) {
	r := kmsg.NewPtrMetadataRequest()
	t := kmsg.NewMetadataRequestTopic()
	t.Topic = kmsg.StringPtr(topic)
	r.Topics = append(r.Topics, t)
	answer, err := r.RequestWith(ctx, c)
	if err != nil {
		return found, fmt.Errorf("connect to broker: %w", err)
	}
	if len(answer.Topics) != 1 {
		return found, fmt.Errorf("topic %q: missing from the broker's metadata response", topic)
	}
	if err := kerr.ErrorForCode(answer.Topics[0].ErrorCode); err != nil {
		return found, fmt.Errorf("topic %q: %w", topic, err)
	}
	return answer.Topics[0], nil
}

// Look implements mq.Broker. An empty target means the location's topic.
func (b *broker) Look(ctx context.Context, at mq.Target) (string, error) {
	topic := at.Queue
	if topic == "" {
		topic = b.cfg.Topic
	}
	c, err := b.client(ctx, topic)
	if err != nil {
		return "", err
	}
	defer c.Close()
	n, err := partitions(ctx, c, topic)
	if err == nil && topic == b.cfg.Topic {
		err = checkPartitions(topic, b.cfg.Partitions, n)
	}
	return fmt.Sprintf("topic %q has %d partitions", topic, n), err
}

// Shelf implements mq.Broker. It always fails, because suspended messages are read with Fetch.
func (b *broker) Shelf(context.Context, string) (mq.Browser, error) {
	return nil, errors.New("Kafka topics cannot be browsed")
}
