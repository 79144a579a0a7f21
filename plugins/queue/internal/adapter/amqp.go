package adapter

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/amqp091"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/amqp10"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// amqpDriver is the driver for AMQP 0-9-1 and AMQP 1.0.
type amqpDriver struct {
	// connect returns a broker that connects on first use.
	connect func(c connection, servers mq.Servers, u brokerOptions) mq.Broker
	// exchanges is true if the protocol supports exchanges. Otherwise it supports topics.
	exchanges bool
}

var _ driver = (*amqpDriver)(nil)

// amqp091Driver is the driver for AMQP 0-9-1.
var amqp091Driver = &amqpDriver{exchanges: true, connect: func(c connection, servers mq.Servers, u brokerOptions) mq.Broker {
	host := c.VirtualHost
	if host == "" {
		host = "/"
	}
	return amqp091.New(amqp091.Config{
		Servers: servers, VirtualHost: host, User: c.User, Password: c.Password.Reveal(),
		Name: u.name, Queue: c.Queue, AllowLoss: c.AllowLoss, Note: u.note, Warn: u.warn,
		DeadLetters: u.deadLetters, KeepMessageID: u.keepID,
	})
}}

// amqp10Driver is the driver for AMQP 1.0.
var amqp10Driver = &amqpDriver{connect: func(c connection, servers mq.Servers, u brokerOptions) mq.Broker {
	return amqp10.New(amqp10.Config{
		Servers: servers, VirtualHost: c.VirtualHost, User: c.User, Password: c.Password.Reveal(),
		Name: u.name, Queue: cmp.Or(c.Queue, c.Topic), Topic: c.Topic != "", AllowLoss: c.AllowLoss, Note: u.note, Warn: u.warn,
		DeadLetters: u.deadLetters, KeepMessageID: u.keepID, Sessions: u.sessions, SessionIdle: u.idle,
		Subscription: u.subscription, JSON: u.body == "json", AlwaysBytes: u.body == "bytes", Deduplicate: u.deduplicate,
	})
}}

// brokerOptions holds the broker settings that depend on the endpoint.
type brokerOptions struct {
	// name identifies the connections in the broker's tools.
	name string
	// note reports that the broker blocks publishers. It is a no-op for a receive location.
	note func(text string)
	warn func(subject, text string)
	// deadLetters and keepID are the properties dead_letter_queue and keep_message_id.
	deadLetters string
	keepID      bool
	// sessions is the number of sessions to receive from concurrently. idle is how long to hold
	// a session that has no messages.
	sessions int
	idle     time.Duration
	// subscription, body and deduplicate are the properties consumer, body and deduplicate.
	subscription, body string
	deduplicate        bool
}

// checkReceive implements driver.
func (q *amqpDriver) checkReceive(p *receiveProperties) []error {
	errs := append(q.problems(p.connection), unsupported(p.Broker, map[string]string{
		"subject": p.Subject, "dead_letter_subject": p.DeadLetterSubject,
	})...)
	if p.Queue == "" && p.Topic == "" {
		errs = append(errs, sdk.PropertyErrorf("queue", "is required"))
	}
	errs = append(errs, q.subscriptionProblems(p)...)
	if p.SessionIdle.D() <= 0 {
		errs = append(errs, sdk.PropertyErrorf("session_idle", "must be greater than 0s"))
	}
	switch {
	case p.DeadLetterQueue == "" && !p.AllowLoss:
		errs = append(errs, sdk.PropertyErrorf("dead_letter_queue", "is required, because suspended messages are lost unless the broker dead-letters them; to rely on the broker, set allow_loss: true"))
	case p.DeadLetterQueue != "" && p.DeadLetterQueue == p.Queue:
		errs = append(errs, sdk.PropertyErrorf("dead_letter_queue", "is the queue that this location reads; use a different queue"))
	}
	return errs
}

func (q *amqpDriver) subscriptionProblems(p *receiveProperties) []error {
	if q.exchanges {
		return unsupported(p.Broker, map[string]string{"consumer": p.Consumer})
	}
	var err error
	switch isTopic := p.Topic != "" || strings.HasPrefix(p.Queue, amqp10.TopicPrefix); {
	case p.Consumer != "" && !isTopic:
		err = sdk.PropertyErrorf("consumer", "is not supported with queue, because it names a subscription to a topic; remove it, or set topic instead")
	case strings.Contains(p.Consumer, "|"): // Artemis ignores the rest of the name
		err = sdk.PropertyErrorf("consumer", "must not contain |")
	case p.Topic != "" && p.Sessions > 0:
		err = sdk.PropertyErrorf("sessions", "is not supported with topic; on Azure Service Bus, set queue: TOPIC/Subscriptions/NAME")
	case isTopic && p.Consumer == "" && !p.AllowLoss && !amqp10.IsQualified(p.Queue):
		err = sdk.PropertyErrorf("consumer", "is required, because only a durable subscription gets the messages published while the location is not connected; choose a name for it, or set allow_loss: true")
	}
	return []error{err}
}

// checkSend implements driver.
func (q *amqpDriver) checkSend(p *sendProperties) []error {
	errs := append(q.problems(p.connection), unsupported(p.Broker, map[string]string{"subject": p.Subject})...)
	if p.Create {
		errs = append(errs, sdk.PropertyErrorf("create", "is only supported by JetStream; create the queue on the broker, where you can choose its type"))
	}
	if !q.exchanges {
		errs = append(errs, unsupported(p.Broker, map[string]string{"exchange": p.Exchange, "routing_key": p.RoutingKey})...)
	}
	switch {
	case p.Exchange != "" && p.Queue != "":
		errs = append(errs, sdk.PropertyErrorf("exchange", "cannot be combined with queue; set either queue, or exchange and routing_key"))
	case p.Exchange == "" && p.Queue == "" && p.Topic == "":
		errs = append(errs, sdk.PropertyErrorf("queue", "is required"))
	case p.Exchange == "" && p.RoutingKey != "":
		errs = append(errs, sdk.PropertyErrorf("exchange", "is required when routing_key is set"))
	}
	return errs
}

func (q *amqpDriver) problems(c connection) []error {
	errs := unsupported(c.Broker, map[string]string{"stream": c.Stream, "token": c.Token.Reveal(), "credentials_file": c.CredentialsFile})
	switch {
	case q.exchanges:
		errs = append(errs, unsupported(c.Broker, map[string]string{"topic": c.Topic})...)
	case c.Topic != "" && c.Queue != "":
		errs = append(errs, sdk.PropertyErrorf("topic", "cannot be combined with queue; remove one of them"))
	}
	return errs
}

// broker returns the broker of an endpoint.
func (q *amqpDriver) broker(ctx context.Context, c connection, env sdk.Env, u brokerOptions) (mq.Broker, error) {
	servers, err := c.servers(ctx)
	u.name = "fairlead " + env.Endpoint + " on " + env.Node
	u.warn = func(subject, text string) { env.WarnAbout("queue:"+subject, text) }
	return q.connect(c, servers, u), err
}

// openSource implements driver.
func (q *amqpDriver) openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
	b, err := q.broker(ctx, p.connection, env, brokerOptions{
		note: func(string) {}, deadLetters: p.DeadLetterQueue, sessions: p.Sessions, idle: p.SessionIdle.D(),
		subscription: p.Consumer, body: p.Body,
	})
	if err != nil {
		return nil, err
	}
	return mq.NewSource(b, p.sourceConfig(env), env), nil
}

// openSink implements driver.
func (q *amqpDriver) openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	_, setsOwnID := p.SetHeaders[mq.HeaderArtemisID]
	b, err := q.broker(ctx, p.connection, env, brokerOptions{
		note:   func(text string) { env.WarnAbout("publishers-blocked", text) },
		keepID: p.KeepMessageID, body: p.Body, deduplicate: p.Deduplicate && !setsOwnID,
	})
	if err != nil {
		return nil, err
	}
	to := mq.Target{Queue: cmp.Or(p.Queue, p.Topic), Topic: p.Topic != "", Exchange: p.Exchange, RoutingKey: p.RoutingKey}
	return mq.NewSink(b, p.sinkConfig(to)), nil
}

// unsupported returns an error for each of the given properties that is set.
func unsupported(broker string, given map[string]string) []error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if given[name] != "" {
			errs = append(errs, sdk.PropertyErrorf(name, "is not supported by %s; remove it", schemeText(schemeOf(broker))))
		}
	}
	return errs
}
