package main

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// connection has the common properties of receive locations and send ports.
type connection struct {
	Broker          string       `json:"broker" reach:"4222" jsonschema:"required,minLength=1" jsonschema_description:"Servers of one broker, as nats://host:4222 or tls://host:4222 (NATS JetStream), amqp://host:5672 or amqps://host:5671 (AMQP 0-9-1, RabbitMQ), amqp1://host:5672 or amqps1://host:5671 (AMQP 1.0), kafka://host:9092 or, with TLS, kafkas://host:9093; several are separated by commas. embedded: is the queue server of the node itself."`
	Stream          string       `json:"stream,omitempty" destination:"true" source:"true" jsonschema:"minLength=1" jsonschema_description:"JetStream stream that holds the messages. Required there."`
	Queue           string       `json:"queue,omitempty" destination:"true" source:"true" jsonschema:"minLength=1" jsonschema_description:"Queue to receive from or to send to, for AMQP and embedded:, where it is made if it is missing."`
	Topic           string       `json:"topic,omitempty" destination:"true" source:"true" jsonschema:"minLength=1" jsonschema_description:"Kafka's topic to receive from or to send to. Required there."`
	VirtualHost     string       `json:"virtual_host,omitempty" destination:"true" source:"true" jsonschema_description:"RabbitMQ's virtual host. Default: /."`
	User            string       `json:"user,omitempty" jsonschema_description:"Name to log in with."`
	Password        sdk.Secret   `json:"password,omitempty" jsonschema_description:"Password to log in with."`
	Token           sdk.Secret   `json:"token,omitempty" jsonschema_description:"Token to log in with, instead of user and password. JetStream only."`
	CredentialsFile string       `json:"credentials_file,omitempty" jsonschema_description:"File with a NATS user JWT and its seed (.creds), instead of the others."`
	CAFile          string       `json:"ca_file,omitempty" jsonschema_description:"PEM file with the certificates to trust instead of the system's. Makes every connection use TLS."`
	Timeout         sdk.Duration `json:"timeout" jsonschema:"default=10s" jsonschema_description:"How long a connect, a publish or an acknowledgement waits for the broker."`
	AllowLoss       bool         `json:"allow_loss,omitempty" jsonschema_description:"Take what would be refused because messages may get lost silently, such as a queue that is not durable."`
}

// sendProperties are the endpoint properties of a send port.
type sendProperties struct {
	connection
	Subject         string       `json:"subject,omitempty" destination:"true" jsonschema:"minLength=1" jsonschema_description:"Subject to publish to; the stream must take it. Required for JetStream."`
	Exchange        string       `json:"exchange,omitempty" destination:"true" jsonschema_description:"RabbitMQ's exchange to publish to, instead of a queue."`
	RoutingKey      string       `json:"routing_key,omitempty" destination:"true" jsonschema_description:"By which the exchange finds the queues."`
	GroupID         sdk.Template `json:"group_id,omitzero" jsonschema_description:"Session that a message belongs to, such as {{fairlead.location}}, for queues with sessions. Default: the message's queue.group_id. AMQP 1.0 only."`
	Create          bool         `json:"create" jsonschema:"default=false" jsonschema_description:"Create the stream, with this subject alone and on disk, if it does not exist. An existing one is never changed."`
	DuplicateWindow sdk.Duration `json:"duplicate_window" jsonschema:"default=2m" jsonschema_description:"How long a stream made by create: true remembers message IDs to drop what is sent again."`
	Split           *split       `json:"split,omitempty" jsonschema_description:"Make several records of each message, such as {} for one of each line. All of them arrive, or none. Kafka only."`
	Headers         *[]string    `json:"headers,omitempty" jsonschema_description:"Context properties that travel as headers, such as mail.subject, or ftp.* for all that begin so. Default: all. An empty list: none."`
}

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	connection
	Consumer          string       `json:"consumer,omitempty" jsonschema:"minLength=1" jsonschema_description:"Durable pull consumer of JetStream, or group of consumers of Kafka; required there. Of an existing one nothing is changed but an inactive_threshold, which is removed."`
	Create            bool         `json:"create" jsonschema:"default=true" jsonschema_description:"Make the consumer if it does not exist, from the stream's or topic's first message on. false: wait until somebody has made it where it should start, so that a lost consumer never leads to a second delivery."`
	Subject           string       `json:"subject,omitempty" jsonschema_description:"Take only what was published to this subject; may contain the wildcards * and >. Default: all of the stream."`
	AckWait           sdk.Duration `json:"ack_wait" jsonschema:"default=60s" jsonschema_description:"How long the broker waits for a sign of life before it offers a message again: the time until another node gets what a dead one was working on. Used when the consumer is made."`
	Prefetch          int          `json:"prefetch" jsonschema:"default=0,minimum=0,maximum=1024" jsonschema_description:"Most messages held in memory at once. 0: one and a half times the location's max_in_flight, 16 to 1024. 1: a consumer made with it has one message under way in all, on whatever node."`
	RetryDelay        sdk.Duration `json:"retry_delay" jsonschema:"default=5s" jsonschema_description:"How long the broker waits before it offers a message again that was given back."`
	DeadLetterSubject string       `json:"dead_letter_subject,omitempty" jsonschema_description:"Subject that a suspended message is published to before it is acknowledged; a stream must take it. Without it a suspended message stays in the stream and is not offered again, which needs a stream with limits retention."`
	DeadLetterQueue   string       `json:"dead_letter_queue,omitempty" jsonschema_description:"Queue that a suspended message is sent to before it is acknowledged, for AMQP; required there, unless allow_loss leaves it to the broker. For Kafka a topic that gets a copy."`
	Partitions        partitions   `json:"partitions,omitzero" jsonschema_description:"Partitions to read without joining the group consumer, such as [0, 3], or all. Their offsets are kept under its name. Kafka only."`
	Batch             *batch       `json:"batch,omitempty" jsonschema_description:"Make one message of consecutive records of a partition, such as {messages: 500, wait: 1s}. Kafka only."`
	Sessions          int          `json:"sessions,omitempty" jsonschema:"minimum=1,maximum=1024" jsonschema_description:"How many sessions of the queue are received from at a time, each in its order. Needed for queues with sessions, of Azure Service Bus. AMQP 1.0 only."`
	SessionIdle       sdk.Duration `json:"session_idle" jsonschema:"default=10s" jsonschema_description:"How long a session without messages is kept before the next one is taken."`
	MessageIDHeader   string       `json:"message_id_header,omitempty" jsonschema_description:"Header that identifies a message, for senders who set no message ID. AMQP only."`
}

// Reads declares which messages a location reads. A broker divides the messages among locations with
// the same consumer, unless they choose their partitions themselves.
func (receiveProperties) Reads() sdk.Reads {
	return sdk.Reads{
		Cursor: "consumer", Topic: "subject", Wildcards: "*>",
		Members: []string{"partitions"}, All: "all", Member: "partition",
		Requires: "partitions", Refuse: true,
		Problem: "reads {{shared}}, as {{other}} does for the same consumer: both would deliver its messages",
		Remedy:  "give each partition to one location, or name another consumer",
	}
}

// most returns the limit for messages held at once. It exceeds the location's max_in_flight, so
// that the runtime need not wait for the broker.
func (p *receiveProperties) most(env sdk.Env) int {
	if p.Prefetch > 0 {
		return p.Prefetch
	}
	return min(max(minPrefetch, env.MaxInFlight+env.MaxInFlight/2), maxPrefetch)
}

var (
	_ sdk.Properties = sendProperties{}
	_ sdk.Properties = receiveProperties{}
)

const (
	// minPrefetch and maxPrefetch bound the messages that are held when prefetch is 0.
	minPrefetch, maxPrefetch = 16, 1024
	// minAckWait leaves time for three progress messages.
	minAckWait = time.Second
)

func problem(property, format string, args ...any) error {
	return &sdk.PropertyError{Property: property, Problem: fmt.Sprintf(format, args...)}
}

// Validate returns the errors that the schema cannot express.
func (p sendProperties) Validate() error {
	errs := append(p.connection.problems(), p.selected().check())
	if d := driverOf(p.Broker); d != nil {
		errs = append(errs, d.checkSend(&p)...)
		if d != driver(anyAMQP) {
			errs = append(errs, unfit(p.Broker, map[string]string{"group_id": p.GroupID.String()})...)
		}
		if d != driver(kafkaTopics{}) && p.Split != nil {
			errs = append(errs, problem("split", "means nothing to %s; remove it", schemeText(schemeOf(p.Broker))))
		}
	}
	return errors.Join(errs...)
}

// Validate finds what the schema cannot say.
func (p receiveProperties) Validate() error {
	errs := append(p.connection.problems(), p.Partitions.check())
	if d := driverOf(p.Broker); d != nil {
		errs = append(errs, d.checkReceive(&p)...)
		if d != driver(kafkaTopics{}) && !p.Partitions.IsZero() {
			errs = append(errs, problem("partitions", "means nothing to %s; remove it", schemeText(schemeOf(p.Broker))))
		}
		if d != driver(kafkaTopics{}) && p.Batch != nil {
			errs = append(errs, problem("batch", "means nothing to %s; remove it", schemeText(schemeOf(p.Broker))))
		}
		if d != driver(anyAMQP) && p.Sessions != 0 {
			errs = append(errs, problem("sessions", "means nothing to %s; remove it", schemeText(schemeOf(p.Broker))))
		}
	}
	if p.Prefetch < 0 || p.Prefetch > maxPrefetch {
		errs = append(errs, problem("prefetch", "is %d, want 0 to %d", p.Prefetch, maxPrefetch))
	}
	return errors.Join(errs...)
}

func (c connection) problems() []error {
	errs := []error{checkBroker(c.Broker)}
	if c.Password != "" && c.User == "" {
		errs = append(errs, problem("user", "is missing; a password needs one"))
	}
	if c.Timeout.D() <= 0 {
		errs = append(errs, problem("timeout", "must be more than 0s"))
	}
	return errs
}

// checkBroker checks the addresses. Errors contain only the scheme of a wrong address, because the
// rest may contain a password.
func checkBroker(broker string) error {
	if broker == protocol.EmbeddedQueue {
		return nil
	}
	for one := range strings.SplitSeq(broker, ",") {
		one = strings.TrimSpace(one)
		scheme, _, found := strings.Cut(one, "://")
		if !found {
			return problem("broker", "has no scheme; write it as nats://host:4222 or tls://host:4222")
		}
		if drivers[scheme] == nil {
			return problem("broker", "%s://...: not served yet; this version speaks %s", scheme, schemes())
		}
		if drivers[scheme] != driverOf(broker) {
			return problem("broker", "%s://... is another kind of broker than the first address; name servers of one broker", scheme)
		}
		u, err := url.Parse(one)
		switch {
		case err != nil || u.Hostname() == "":
			return problem("broker", "%s://... is not an address; write it as %s://host:4222", scheme, scheme)
		case u.User != nil:
			return problem("broker", "contains credentials; they belong into user and password, or token")
		case u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "":
			return problem("broker", "%s: has more than host and port", u.Host)
		case u.Port() == "" && drivers[scheme] != driver(jetStream{}):
			return problem("broker", "%s: has no port", u.Host)
		}
	}
	return nil
}

// checkName accepts names of streams and consumers.
func checkName(property, name string) error {
	if i := strings.IndexFunc(name, badInName); i >= 0 {
		return problem(property, "%q: names contain no spaces, control characters or any of . * > / \\", name)
	}
	return nil
}

func badInName(r rune) bool {
	return r <= ' ' || r == 0x7f || strings.ContainsRune(`.*>/\`, r)
}

// checkSubject accepts subjects: tokens separated by dots.
func checkSubject(property, subject string, wildcards bool) error {
	tokens := strings.Split(subject, ".")
	for i, token := range tokens {
		switch {
		case token == "":
			return problem(property, "%q has an empty part; parts are separated by single dots", subject)
		case strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r == 0x7f }):
			return problem(property, "%q contains a space or control character", subject)
		case strings.ContainsAny(token, "*>") && !wildcards:
			return problem(property, "%q contains a wildcard; name one subject", subject)
		case token == ">" && i != len(tokens)-1:
			return problem(property, "%q: > stands only at the end", subject)
		}
	}
	return nil
}

// subjectCovers reports whether every subject of inner is also one of outer. Both
// may contain wildcards.
func subjectCovers(outer, inner string) bool {
	o, in := strings.Split(outer, "."), strings.Split(inner, ".")
	for i, token := range o {
		if token == ">" {
			return len(in) > i
		}
		if i >= len(in) || in[i] == ">" || token != "*" && token != in[i] {
			return false
		}
	}
	return len(o) == len(in)
}
