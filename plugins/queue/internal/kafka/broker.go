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
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// Config configures New.
type Config struct {
	Servers        mq.Servers
	User, Password string
	// Mechanism is the SASL mechanism for User. If empty, the strongest one that works is used.
	Mechanism string
	// Tokens, if set, selects OAUTHBEARER, which also sends Extensions.
	Tokens     TokenSource
	Extensions map[string]string
	// Compression is none, gzip, snappy, lz4 or zstd. The default is snappy.
	Compression string
	// ReportError, if set, is called with an error that stalls a receiver, and with nil afterward.
	ReportError func(error)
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
	// SplitFormat is FormatRecords, or empty for values with separators.
	SplitFormat string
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

type broker struct {
	cfg Config
	// login is the index of the last login that worked.
	login       atomic.Int64
	deadLetters deadLetterIndex
}

// New returns a broker that connects on first use.
func New(cfg Config) mq.Broker { return newBroker(cfg) }

func newBroker(cfg Config) *broker {
	return &broker{cfg: cfg, deadLetters: deadLetterIndex{token: make(chan struct{}, 1)}}
}

var (
	_ mq.Store           = (*broker)(nil)
	_ mq.DeadLetterStore = (*broker)(nil)
)

// client connects, and checks that a broker answers and has the topic.
func (b *broker) client(ctx context.Context, topic string, more ...kgo.Opt) (*kgo.Client, error) {
	return b.connect(ctx, context.WithoutCancel(ctx), b.newMonitor(), topic, more...)
}

// connect is like client, with a monitor and a context that limits the client's lifetime. life must
// carry the lease, which is checked on every write.
func (b *broker) connect(ctx, life context.Context, m *monitor, topic string, more ...kgo.Opt) (*kgo.Client, error) {
	account := b.cfg.Servers.Account(b.cfg.User, b.cfg.Password)
	account.Method = b.cfg.Mechanism
	return sdk.LogIn(ctx, account, func(ctx context.Context) (*kgo.Client, error) {
		return b.tryLogins(ctx, life, m, topic, more)
	})
}

// tryLogins tries each mechanism, starting with the one that worked last.
func (b *broker) tryLogins(ctx, life context.Context, m *monitor, topic string, more []kgo.Opt) (*kgo.Client, error) {
	logins, first := b.logins(), int(b.login.Load())
	var failed []*loginError
	for i := range logins {
		n := (first + i) % len(logins)
		c, err := b.tryLogin(ctx, m, topic, append(b.options(life, m, logins[n]), more...))
		refused, ok := errors.AsType[*loginError](err)
		switch {
		case err == nil:
			b.login.Store(int64(n))
			m.relogins.Store(&relogins{life: life, cfg: &b.cfg})
			return c, nil
		case ok && !slices.ContainsFunc(failed, func(e *loginError) bool { return e.mechanism == refused.mechanism }):
			failed = append(failed, refused)
		case !ok && (len(failed) == 0 || !errors.Is(err, kerr.UnsupportedSaslMechanism)):
			b.login.Store(0)
			return nil, withRemedy(err)
		}
	}
	return nil, b.loginFailed(failed)
}

func (b *broker) options(life context.Context, m *monitor, login []sasl.Mechanism) []kgo.Opt {
	opts := []kgo.Opt{
		kgo.WithContext(life), kgo.WithHooks(m), kgo.SeedBrokers(b.cfg.Servers.Addresses...), kgo.ClientID(b.cfg.Name),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			if err := m.relogins.Load().paused(address); err != nil {
				return nil, err
			}
			// A request's own context may lack the lease or a deadline.
			dialing, cancel := context.WithTimeout(life, b.cfg.Servers.Timeout)
			defer cancel()
			defer context.AfterFunc(ctx, cancel)()
			c, err := b.cfg.Servers.DialOne(dialing, network, address)
			if err != nil {
				return nil, err
			}
			return countingConn{&slidingConn{Conn: c}, m, life.Done()}, nil
		}),
	}
	for _, mechanism := range login {
		opts = append(opts, kgo.SASL(observedMechanism{mechanism, m}))
	}
	return opts
}

// tryLogin creates a client and checks the topic. It stops at the first failed login, which the
// client would repeat if the broker just closes the connection.
func (b *broker) tryLogin(ctx context.Context, m *monitor, topic string, opts []kgo.Opt) (*kgo.Client, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	m.restart(cancel)
	c, err := kgo.NewClient(opts...)
	if err != nil {
		return nil, err
	}
	if err = b.verify(ctx, c, topic); err == nil {
		return c, nil
	}
	if refused, ok := errors.AsType[*loginError](context.Cause(ctx)); ok {
		err = refused
	} else {
		err = m.explain(err)
	}
	c.Close()
	return nil, err
}

// verify checks a topic, or only the connection if topic is empty.
func (b *broker) verify(ctx context.Context, c *kgo.Client, topic string) error {
	if topic == "" {
		return c.Ping(ctx)
	}
	if _, err := partitions(ctx, c, topic); err != nil || b.cfg.AllowLoss {
		return err
	}
	return checkTopic(ctx, c, topic)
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
	if topic == "" && !at.Templated {
		topic = b.cfg.Topic
	}
	c, err := b.client(ctx, topic)
	if err != nil {
		return "", err
	}
	defer c.Close()
	if topic == "" {
		return "connected", nil
	}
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
