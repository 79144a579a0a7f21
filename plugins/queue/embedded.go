package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// embedded is the driver for the embedded queue server, which speaks JetStream. It creates
// missing queues.
type embedded struct{}

var _ driver = embedded{}

// embeddedConsumer is the default consumer name.
const embeddedConsumer = "fairlead"

// deadSuffix is appended to a queue's name to name its dead-letter stream. Queue names cannot
// contain it.
const deadSuffix = "~dead"

// embeddedWindow is a queue's duplicate window. Messages that all readers have settled are
// retained for longer than this.
const embeddedWindow = 2 * time.Minute

const (
	// defaultAckWait is the default of ack_wait, chosen for remote brokers.
	defaultAckWait = time.Minute
	// embeddedAckWait is longer than the queue servers need to elect a new leader for a queue.
	embeddedAckWait = 15 * time.Second
)

func queueSubject(queue string) string { return "queue." + queue }
func deadSubject(queue string) string  { return "dead." + queue }

// openSource implements driver.
func (embedded) openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
	p.Stream, p.DeadLetterSubject, p.Create = p.Queue, deadSubject(p.Queue), true
	p.AckWait = sdk.Duration(embeddedAckWait)
	if p.Consumer == "" {
		p.Consumer = embeddedConsumer
	}
	return jetStream{}.openSource(ctx, p, env)
}

// openSink implements driver.
func (embedded) openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	p.Stream, p.Subject = p.Queue, queueSubject(p.Queue)
	return jetStream{}.openSink(ctx, p, env)
}

// checkSend implements driver.
func (embedded) checkSend(p *sendProperties) []error {
	return append(p.queueProblems(), unsupported(p.Broker, map[string]string{"exchange": p.Exchange, "routing_key": p.RoutingKey, "subject": p.Subject})...)
}

// checkReceive implements driver.
func (embedded) checkReceive(p *receiveProperties) []error {
	errs := append(p.queueProblems(), unsupported(p.Broker, map[string]string{
		"subject": p.Subject, "dead_letter_queue": p.DeadLetterQueue, "dead_letter_subject": p.DeadLetterSubject, "message_id_header": p.MessageIDHeader,
	})...)
	if p.AckWait.D() != defaultAckWait {
		errs = append(errs, problem("ack_wait", "is not supported by %s, which always uses %s; remove it", p.Broker, embeddedAckWait))
	}
	return append(errs, checkName("consumer", p.Consumer))
}

var validQueue = regexp.MustCompile(`^[A-Za-z0-9_-]{1,100}$`)

func (c connection) queueProblems() []error {
	errs := unsupported(c.Broker, map[string]string{
		"stream": c.Stream, "topic": c.Topic, "virtual_host": c.VirtualHost, "user": c.User, "password": c.Password.Reveal(),
		"token": c.Token.Reveal(), "credentials_file": c.CredentialsFile, "ca_file": c.CAFile,
	})
	switch {
	case c.Queue == "":
		errs = append(errs, problem("queue", "is required"))
	case !validQueue.MatchString(c.Queue):
		errs = append(errs, problem("queue", "%q is invalid: use up to 100 letters, digits, dashes and underscores", c.Queue))
	}
	return errs
}

// markUnreached marks connection errors from the embedded queue server as sdk.Unreached, since
// it is safe to retry often.
func (c connection) markUnreached(err error) error {
	if c.isEmbedded() && sdk.IsDisconnected(err) {
		return sdk.Unreached(err)
	}
	return err
}

// isEmbedded reports whether the endpoint uses the embedded queue server.
func (c connection) isEmbedded() bool { return c.Broker == protocol.EmbeddedQueue }

// embeddedOptions returns the options for connecting to the embedded queue server. The address
// and password change when the server restarts, so they are read on every attempt.
func (d *dialer) embeddedOptions() []nats.Option {
	d.address = func() (string, error) {
		a, err := protocol.ReadQueueAccess()
		return a.Address, err
	}
	return []nats.Option{nats.UserInfoHandler(func() (string, string) {
		a, _ := protocol.ReadQueueAccess() // if this fails, the dial has failed too
		return a.User, a.Password
	})}
}

// findStream returns the endpoint's stream. On the embedded queue server, it creates the queue
// and its dead-letter stream if they are missing.
func findStream(ctx context.Context, c *conn, p connection) (jetstream.Stream, error) {
	stream, err := getStream(ctx, c, p)
	if !errors.Is(err, jetstream.ErrStreamNotFound) || !p.isEmbedded() {
		return stream, err
	}
	a, err := protocol.ReadQueueAccess()
	if err != nil {
		return nil, err
	}
	if _, err := c.js.CreateStream(ctx, jetstream.StreamConfig{
		Name: p.Queue + deadSuffix, Subjects: []string{deadSubject(p.Queue)}, Replicas: a.Replicas, Discard: jetstream.DiscardNew,
	}); err != nil && !errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) {
		return nil, fmt.Errorf("create dead-letter stream for queue %s: %w", p.Queue, err)
	}
	stream, err = c.js.CreateStream(ctx, jetstream.StreamConfig{
		Name: p.Queue, Subjects: []string{queueSubject(p.Queue)}, Replicas: a.Replicas, Discard: jetstream.DiscardNew,
		Duplicates: embeddedWindow, Metadata: map[string]string{protocol.QueueKindKey: protocol.QueueKind},
	})
	if errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) { // another endpoint created it first
		return c.js.Stream(ctx, p.Stream)
	}
	return stream, err
}

// embeddedRequestTimeout is how long to wait for the embedded queue server before retrying a
// request.
const embeddedRequestTimeout = 2 * time.Second

// getStream looks up the endpoint's stream. Embedded queue servers silently drop the request
// while the queue has no leader, so it is retried until ctx is done. The endpoint then continues
// as soon as a leader is elected.
func getStream(ctx context.Context, c *conn, p connection) (jetstream.Stream, error) {
	if !p.isEmbedded() {
		return c.js.Stream(ctx, p.Stream)
	}
	for {
		attempt, cancel := context.WithTimeout(ctx, embeddedRequestTimeout)
		stream, err := c.js.Stream(attempt, p.Stream)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return stream, err
		}
	}
}

// syncOrdering updates an embedded queue's consumer to allow one message in flight if the
// location is ordered, and many otherwise. Consumers on other brokers are not modified.
func (s *source) syncOrdering(ctx context.Context, stream jetstream.Stream, consumer jetstream.Consumer) (jetstream.Consumer, error) {
	cfg, want := consumer.CachedInfo().Config, s.consumerConfig().MaxAckPending
	if !s.p.isEmbedded() || (cfg.MaxAckPending == 1) == (want == 1) {
		return consumer, nil
	}
	if cfg.MaxAckPending = want; want == 0 {
		cfg.MaxAckPending = -1
	}
	return stream.UpdateConsumer(ctx, cfg)
}
