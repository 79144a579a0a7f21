// Package natsjs is the queue adapter's driver for NATS JetStream, including the embedded queue
// server.
//
// JetStream messages have their own keys, headers and dead letters, which predate package mq.
// Streams and ledgers store them, so they must not change.
package natsjs

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Config holds the settings of one endpoint. Most fields are the properties of the same names.
type Config struct {
	// Servers are URLs separated by commas. They are ignored if Embedded is set.
	Servers  string
	Embedded bool

	Client     netconf.Client
	RequireTLS bool

	User, CredentialsFile string
	Password, Token       sdk.Secret

	// Stream is also the name of an embedded queue. Subject is a port's target or a location's filter.
	Stream, Subject   string
	Create, AllowLoss bool
	Timeout           time.Duration
	// Warn sets the endpoint's alert about streams that can lose messages. It may be nil.
	Warn func(text string)

	// DuplicateWindow applies to send ports.
	DuplicateWindow time.Duration
	// Templated means that Subject is a template, and each message has its own subject.
	Templated bool

	// The remaining fields apply to receive locations.
	Consumer, DeadLetterSubject string
	AckWait, RetryDelay         time.Duration
	// OneAtATime creates a consumer that allows one message in flight across all nodes.
	OneAtATime bool
}

// Broker serves one endpoint over one connection.
type Broker struct {
	cfg   *Config
	env   sdk.Env
	link  *link
	dedup *deduper
	// paused means that the status shows the consumer as paused.
	paused atomic.Bool

	// streamSeen is the creation time of the stream on which the consumer was last seen. Only
	// Receive uses it.
	streamSeen time.Time

	// capacity is the stream's max_bytes at its last check. It is not positive if there is no limit.
	capacity atomic.Int64

	// accepted is set by each check of the stream, if the subject is templated.
	accepted atomic.Pointer[acceptedSubjects]

	// checking is a semaphore held while a send checks the stream.
	checking chan struct{}

	mu sync.Mutex
	// checked is the connection on which the stream last passed its check, and until is when
	// that result expires.
	checked *conn
	until   time.Time

	searches searches
	losses   lossMonitor
}

var (
	_ mq.Broker  = (*Broker)(nil)
	_ mq.Log     = (*Broker)(nil)
	_ mq.Encoder = (*Broker)(nil)
	_ mq.Checker = (*Broker)(nil)
)

// New returns a broker that connects on first use. ctx is the context in which the endpoint is
// opened.
func New(ctx context.Context, cfg Config, env sdk.Env) *Broker {
	return &Broker{cfg: &cfg, env: env, link: newLink(ctx, &cfg, env.Log), dedup: newDeduper(), checking: make(chan struct{}, 1)}
}

// Close closes the connection.
func (b *Broker) Close() error {
	b.losses.stop()
	b.link.close()
	return nil
}

// Look implements mq.Broker. It returns the name of the stream that stores a subject.
func (b *Broker) Look(ctx context.Context, at mq.Target) (string, error) {
	c, err := b.link.connect(ctx)
	if err != nil {
		return "", err
	}
	ctx, done := c.whileUp(ctx)
	defer done()
	name, err := query(ctx, c, func(ctx context.Context) (string, error) { return c.js.StreamNameBySubject(ctx, at.Queue) })
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return "", fmt.Errorf("no stream includes the subject %q; create one", at.Queue)
	}
	if err != nil {
		return "", fmt.Errorf("find stream for subject %q: %w", at.Queue, requestError(ctx, err))
	}
	return name, nil
}

// lookUp finds a stream within the timeout.
func (b *Broker) lookUp(ctx context.Context, name string) (*conn, jetstream.Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, b.cfg.Timeout)
	defer cancel()
	c, err := b.link.connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	ctx, done := c.whileUp(ctx)
	defer done()
	stream, err := c.stream(ctx, name)
	if err != nil {
		return nil, nil, sdk.Disconnected(c.explain(streamError(name, requestError(ctx, err))))
	}
	return c, stream, nil
}
