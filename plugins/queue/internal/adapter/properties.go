package adapter

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// connection holds the properties common to receive locations and send ports.
type connection struct {
	Broker          string       `json:"broker" reach:"4222" jsonschema:"required,minLength=1" jsonschema_description:"Comma-separated server URLs of one broker, without credentials. The scheme selects the protocol: nats://host:4222 or tls://host:4222 (NATS JetStream), amqp://host:5672 or amqps://host:5671 (AMQP 0-9-1, RabbitMQ), amqp1://host:5672 or amqps1://host:5671 (AMQP 1.0), kafka://host:9092 or kafkas://host:9093 (Kafka, without and with TLS). The value embedded: selects the node's built-in queue server."`
	Stream          string       `json:"stream,omitempty" in_flight:"384" destination:"true" source:"true" jsonschema:"minLength=1" jsonschema_description:"Name of the JetStream stream that stores the messages. Required for JetStream."`
	Queue           string       `json:"queue,omitempty" destination:"true" source:"true" jsonschema:"minLength=1" jsonschema_description:"Queue to receive from or send to. Required for AMQP (unless exchange or topic is set) and for embedded:. An AMQP queue must already exist, and AMQP 1.0 also accepts a broker-specific address. An embedded queue is created on first use."`
	Topic           string       `json:"topic,omitempty" destination:"true" source:"true" jsonschema:"minLength=1" jsonschema_description:"Topic to receive from or send to. Required for Kafka, where it must already exist. With AMQP 1.0, an alternative to queue. On a port with destinations, a template."`
	VirtualHost     string       `json:"virtual_host,omitempty" destination:"true" source:"true" jsonschema_description:"RabbitMQ virtual host. Default: /."`
	User            string       `json:"user,omitempty" jsonschema_description:"User name for the broker. For Kafka, see also sasl_mechanism."`
	Password        sdk.Secret   `json:"password,omitempty" jsonschema_description:"Password for the broker. Requires user."`
	Token           sdk.Secret   `json:"token,omitempty" jsonschema_description:"Authentication token, as an alternative to user and password. JetStream only."`
	CredentialsFile string       `json:"credentials_file,omitempty" local:"true" jsonschema_description:"Path to a NATS credentials file (.creds) with a user JWT and its seed, as an alternative to user and password or token. JetStream only."`
	TLS             string       `json:"tls,omitempty" jsonschema:"enum=auto,enum=required,enum=none" jsonschema_description:"Encryption: required, none (only if the scheme in broker asks for it), or auto (also if a TLS property is set). With auto, a password or token never leaves this machine unencrypted. Default: auto."`
	Timeout         sdk.Duration `json:"timeout" jsonschema:"default=10s" jsonschema_description:"Timeout for connecting, publishing and acknowledging."`
	AllowLoss       bool         `json:"allow_loss,omitempty" jsonschema_description:"Accept broker configurations that can lose messages silently, such as a non-durable queue, an in-memory stream or a compacted topic. Without it, a port waits, and a location stops or raises an alert."`
	netconf.Client
	kafkaLogin
}

// requiresTLS reports whether TLS applies whatever the scheme.
func (c connection) requiresTLS() bool {
	return c.TLS == netconf.TLSRequired || len(c.TLSProperties()) > 0
}

// sendsSecret is false for a NATS credentials file, whose key only signs a challenge.
func (c connection) sendsSecret() bool { return c.Password != "" || c.Token != "" || c.UsesToken() }

func (c connection) addresses() []string {
	return strings.Split(strings.ReplaceAll(c.Broker, " ", ""), ",")
}

// loginRequiresTLS is for NATS, which negotiates TLS on its plain port.
func (c connection) loginRequiresTLS() bool {
	return c.TLS != netconf.TLSNone && slices.ContainsFunc(c.addresses(), func(address string) bool {
		u, err := url.Parse(address)
		return err == nil && c.AutoTLS(u.Hostname(), c.sendsSecret()) == netconf.TLSRequired
	})
}

func (c connection) tlsProblems() []error {
	if c.TLS == netconf.TLSNone {
		return c.ProblemsWithoutTLS()
	}
	servers, _ := mq.ParseServers(c.Broker, "", 0) // checkBroker reports an error
	if !c.sendsSecret() || c.requiresTLS() || servers.TLS {
		return nil
	}
	for _, address := range c.addresses() {
		if err := c.CleartextProblem("broker", address, c.TLS); err != nil {
			return []error{err}
		}
	}
	return nil
}

// servers returns the addresses of an AMQP or Kafka broker, with their dialer.
func (c connection) servers(ctx context.Context) (mq.Servers, error) {
	s, err := mq.ParseServers(c.Broker, c.CAFile, c.Timeout.D())
	s.TLS, s.Dialer = s.TLS || c.requiresTLS(), netconf.NewDialer(ctx, c.Client, c.Timeout.D())
	return s, err
}

// sendProperties are the endpoint properties of a send port.
type sendProperties struct {
	connection
	composing
	Subject         string       `json:"subject,omitempty" destination:"true" jsonschema:"minLength=1" jsonschema_description:"Subject to publish to. It must match one of the stream's subjects. Required for JetStream. With destinations, a template."`
	Exchange        string       `json:"exchange,omitempty" destination:"true" jsonschema_description:"RabbitMQ exchange to publish to, as an alternative to queue. The exchange must already exist. AMQP 0-9-1 only."`
	RoutingKey      string       `json:"routing_key,omitempty" destination:"true" jsonschema_description:"Routing key for messages published to exchange. With destinations, a template. AMQP 0-9-1 only."`
	Destinations    []string     `json:"destinations,omitempty" jsonschema:"minItems=1" jsonschema_description:"Makes routing_key, subject or topic a template, whose result must match one of these patterns; * matches any text. A message with any other result, or one that the broker cannot route, is suspended."`
	GroupID         sdk.Template `json:"group_id,omitzero" jsonschema_description:"Template for the session ID of each message, such as {{fairlead.location}}, for queues that use sessions. If unset, the message's queue.group_id property is used. AMQP 1.0 only."`
	KeepMessageID   bool         `json:"keep_message_id,omitempty" jsonschema_description:"Send a message that came from a broker with its original message ID instead of Fairlead's, for example for request and reply. A broker that detects duplicates drops messages that share an ID. AMQP only."`
	Deduplicate     bool         `json:"deduplicate" jsonschema:"default=false" jsonschema_description:"Send the delivery ID as _AMQ_DUPL_ID, so that ActiveMQ Artemis drops a message that is sent again after a failure. Consumers must not copy that property to the messages that they send, or Artemis drops those as repeats too. It has no effect on other brokers."`
	Create          bool         `json:"create" jsonschema:"default=false" jsonschema_description:"Create the stream if it does not exist, with file storage and subject as its only subject. An existing stream is never modified. JetStream only."`
	DuplicateWindow sdk.Duration `json:"duplicate_window" jsonschema:"default=2m" jsonschema_description:"How long the stream remembers message IDs in order to drop duplicates. Applies only to a stream created by create: true. JetStream only."`
	Split           *split       `json:"split,omitempty" jsonschema_description:"Split each message into several records, which are sent in one transaction. Use {} for one record per line. Kafka only."`
	Compression     string       `json:"compression,omitempty" jsonschema:"enum=none,enum=gzip,enum=snappy,enum=lz4,enum=zstd" jsonschema_description:"Compression of record batches. Use none for Azure Event Hubs. Kafka only. Default: snappy."`
	Headers         *[]string    `json:"headers,omitempty" jsonschema_description:"Context properties to send as headers, given by name (mail.subject) or by prefix (ftp.*). A message's key, reply address and correlation are sent even if the list is empty. Default: all."`
}

// Writes declares where a port writes its messages.
func (sendProperties) Writes() sdk.Writes { return sdk.Writes{Topic: "subject"} }

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	connection
	Consumer          string       `json:"consumer,omitempty" jsonschema:"minLength=1" jsonschema_description:"Name of the durable pull consumer (JetStream) or the consumer group (Kafka). Required for both; defaults to fairlead for embedded:. With an AMQP 1.0 topic, the name of the durable subscription. A JetStream consumer that you create is not modified, except that its inactive_threshold is removed. Members of a Kafka group share the partitions."`
	Create            bool         `json:"create" jsonschema:"default=true" jsonschema_description:"Start at the oldest message if the JetStream consumer does not exist or the Kafka group has no offsets. If false, the location waits until you create the consumer or set the offsets, so that a deleted consumer never causes old messages to be delivered again."`
	Subject           string       `json:"subject,omitempty" jsonschema_description:"Receive only messages published to this subject. The wildcards * and > are allowed. JetStream only. Default: the whole stream."`
	AckWait           sdk.Duration `json:"ack_wait" jsonschema:"default=60s" jsonschema_description:"How long the broker waits for a heartbeat before it redelivers a message. If the consumer is shared or you created it, this is how long a failed node's in-flight messages take to reach another node. Applies only when the consumer is created. JetStream only."`
	Prefetch          int          `json:"prefetch" jsonschema:"default=0,minimum=0,maximum=1024" jsonschema_description:"Maximum number of messages held in memory. 0 means 1.5 times the location's max_in_flight, clamped to between 16 and 1024. JetStream does not go beyond 384 or max_in_flight, whichever is larger. Messages that wait for a port or a retry raise the default to at most 1024. A JetStream consumer created with prefetch: 1 allows only one message in flight across all nodes."`
	RetryDelay        sdk.Duration `json:"retry_delay" jsonschema:"default=5s" jsonschema_description:"Delay before a message that could not be delivered is retried."`
	DeadLetterSubject string       `json:"dead_letter_subject,omitempty" jsonschema_description:"Subject to which a suspended message is published before it is acknowledged. It must belong to a stream. If unset, a suspended message stays in its stream and is not redelivered, which requires a stream with limits retention. JetStream only."`
	DeadLetterQueue   string       `json:"dead_letter_queue,omitempty" jsonschema_description:"Queue (AMQP) or topic (Kafka) that receives a copy of each suspended message, with the reason. Required for AMQP unless allow_loss is true; without it, a suspended message is rejected, and is lost unless the broker dead-letters it. Optional for Kafka."`
	Partitions        partitions   `json:"partitions,omitzero" jsonschema_description:"Partitions to read without joining the consumer group: a list such as [0, 3], or all. Offsets are stored under the name in consumer, which no other client may use. Kafka only."`
	Batch             *batch       `json:"batch,omitempty" jsonschema_description:"Combine consecutive records of a partition into one message, for example {messages: 500, wait: 1s}. Kafka only."`
	Sessions          int          `json:"sessions,omitempty" jsonschema:"minimum=1,maximum=1024" jsonschema_description:"Number of sessions to receive from concurrently. Order is preserved within each session. Required for Azure Service Bus queues that use sessions, and rejected for other queues. AMQP 1.0 only."`
	SessionIdle       sdk.Duration `json:"session_idle" jsonschema:"default=10s" jsonschema_description:"How long to hold a session that has no messages before moving on to the next one. AMQP 1.0 only."`
	Body              string       `json:"body,omitempty" jsonschema:"enum=json" jsonschema_description:"With json, a map or list, such as a JMS MapMessage or StreamMessage, is received as JSON. Text and bytes are unchanged. AMQP 1.0 only. Default: AMQP's encoding, which an AMQP 1.0 port restores."`
	MessageIDHeader   string       `json:"message_id_header,omitempty" jsonschema_description:"Header that uniquely identifies a message, for senders that do not set a message ID. AMQP only."`
}

// Reads declares which messages a location reads. A broker divides the messages among locations with
// the same consumer, unless they choose their partitions themselves.
func (receiveProperties) Reads() sdk.Reads {
	return sdk.Reads{
		Cursor: "consumer", Topic: "subject", Wildcards: "*>",
		Members: []string{"partitions"}, All: "all", Member: "partition",
		Requires: "partitions", Refuse: true, Solitary: []string{"partitions"},
		Problem: "reads {{shared}}, which {{other}} also reads with the same consumer, so its messages would be delivered twice",
		Remedy:  "assign each partition to only one location, or use a different consumer",
	}
}

func (p *receiveProperties) sourceConfig(env sdk.Env) mq.SourceConfig {
	return mq.SourceConfig{
		DeadLetters: p.DeadLetterQueue, IDHeader: p.MessageIDHeader,
		Most: p.maxHeld(env), Fixed: p.Prefetch > 0, RetryDelay: p.RetryDelay.D(), Timeout: p.Timeout.D(),
	}
}

// maxHeld returns the maximum number of messages to hold. By default it exceeds the location's
// max_in_flight, so that the runtime does not wait for the broker.
func (p *receiveProperties) maxHeld(env sdk.Env) int {
	if p.Prefetch > 0 {
		return p.Prefetch
	}
	n := env.MaxInFlight + env.MaxInFlight/2
	if p.Stream != "" {
		n = max(env.MaxInFlight, min(n, streamWindow))
	}
	return min(max(minPrefetch, n), maxPrefetch)
}

var (
	_ sdk.Properties = sendProperties{}
	_ sdk.Properties = receiveProperties{}
)

const (
	// minPrefetch and maxPrefetch clamp the default prefetch.
	minPrefetch, maxPrefetch = 16, mq.MaxHeld
	// streamWindow is JetStream's default max_in_flight, which needs no reserve of messages. With one, every
	// message of a backlog waits for a slot, and that doubles the adapter's CPU time.
	streamWindow = 384
	// minAckWait leaves time for three heartbeats.
	minAckWait = time.Second
)

// Validate returns the errors that the schema cannot express.
func (p sendProperties) Validate() error {
	errs := append(p.connection.problems(), p.selected().check())
	if d := driverOf(p.Broker); d != nil {
		errs = append(errs, d.checkSend(&p)...)
		errs = append(errs, p.compositionProblems()...)
		errs = append(errs, p.checkDestinations(), p.timeToLiveWarning())
		errs = append(errs, p.headerNameWarnings()...)
		if d != driver(amqp10Driver) {
			errs = append(errs, unsupported(p.Broker, map[string]string{"group_id": p.GroupID.String()})...)
		}
		if d != driver(kafkaDriver{}) {
			errs = append(errs, unsupported(p.Broker, map[string]string{"compression": p.Compression})...)
		}
		if _, amqp := d.(*amqpDriver); !amqp && p.KeepMessageID {
			errs = append(errs, sdk.PropertyErrorf("keep_message_id", "is not supported by %s; remove it", schemeText(schemeOf(p.Broker))))
		}
		if d != driver(kafkaDriver{}) && p.Split != nil {
			errs = append(errs, sdk.PropertyErrorf("split", "is not supported by %s; remove it", schemeText(schemeOf(p.Broker))))
		}
	}
	return errors.Join(errs...)
}

// Validate returns the errors that the schema cannot express.
func (p receiveProperties) Validate() error {
	errs := append(p.connection.problems(), p.Partitions.check())
	if d := driverOf(p.Broker); d != nil {
		errs = append(errs, d.checkReceive(&p)...)
		if d != driver(kafkaDriver{}) && !p.Partitions.IsZero() {
			errs = append(errs, sdk.PropertyErrorf("partitions", "is not supported by %s; remove it", schemeText(schemeOf(p.Broker))))
		}
		if d != driver(kafkaDriver{}) && p.Batch != nil {
			errs = append(errs, sdk.PropertyErrorf("batch", "is not supported by %s; remove it", schemeText(schemeOf(p.Broker))))
		}
		if d != driver(amqp10Driver) {
			errs = append(errs, unsupported(p.Broker, map[string]string{"body": p.Body})...)
		}
		if d != driver(amqp10Driver) && p.Sessions != 0 {
			errs = append(errs, sdk.PropertyErrorf("sessions", "is not supported by %s; remove it", schemeText(schemeOf(p.Broker))))
		}
	}
	if p.Prefetch < 0 || p.Prefetch > maxPrefetch {
		errs = append(errs, sdk.PropertyErrorf("prefetch", "is %d; it must be between 0 and %d", p.Prefetch, maxPrefetch))
	}
	return errors.Join(errs...)
}

func (c connection) problems() []error {
	errs := append(c.Client.Problems(), checkBroker(c.Broker))
	errs = append(errs, c.tlsProblems()...)
	if d := driverOf(c.Broker); d != nil && d != driver(kafkaDriver{}) {
		errs = append(errs, unsupported(c.Broker, c.given())...)
	}
	if c.Password != "" && c.User == "" {
		errs = append(errs, sdk.PropertyErrorf("user", "is required when password is set"))
	}
	if c.Timeout.D() <= 0 {
		errs = append(errs, sdk.PropertyErrorf("timeout", "must be greater than 0s"))
	}
	return errs
}

// checkBroker validates the addresses. Errors never quote a whole address, because it may
// contain a password.
func checkBroker(broker string) error {
	if broker == protocol.EmbeddedQueue {
		return nil
	}
	if strings.EqualFold(strings.TrimRight(broker, ":/")+":", protocol.EmbeddedQueue) {
		return sdk.PropertyErrorf("broker", "for the embedded queues, use %q, with the colon and the quotes", protocol.EmbeddedQueue)
	}
	for one := range strings.SplitSeq(broker, ",") {
		one = strings.TrimSpace(one)
		scheme, _, found := strings.Cut(one, "://")
		if !found {
			return sdk.PropertyErrorf("broker", "has no scheme; use a URL such as nats://host:4222 or tls://host:4222")
		}
		if drivers[scheme] == nil {
			return sdk.PropertyErrorf("broker", "scheme %s:// is not supported; the supported schemes are %s", scheme, schemes())
		}
		if drivers[scheme] != driverOf(broker) {
			return sdk.PropertyErrorf("broker", "%s://... uses a different protocol than the first address; all addresses must belong to one broker", scheme)
		}
		u, err := url.Parse(one)
		switch {
		case err != nil || u.Hostname() == "":
			return sdk.PropertyErrorf("broker", "%s://... is not a valid address; use the form %s://host:4222", scheme, scheme)
		case u.User != nil:
			return sdk.PropertyErrorf("broker", "must not contain credentials; use user and password, or token")
		case u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "":
			return sdk.PropertyErrorf("broker", "%s: the address must contain only a host and a port", u.Host)
		case u.Port() == "" && drivers[scheme] != driver(jetStream{}):
			return sdk.PropertyErrorf("broker", "%s: the port is missing", u.Host)
		}
	}
	return nil
}

// checkName validates a stream or consumer name.
func checkName(property, name string) error {
	if i := strings.IndexFunc(name, badInName); i >= 0 {
		return sdk.PropertyErrorf(property, "%q is invalid: names must not contain spaces, control characters or any of . * > / \\", name)
	}
	return nil
}

func badInName(r rune) bool {
	return r <= ' ' || r == 0x7f || strings.ContainsRune(`.*>/\`, r)
}

// checkSubject validates a subject, which consists of tokens separated by dots.
func checkSubject(property, subject string, wildcards bool) error {
	tokens := strings.Split(subject, ".")
	for i, token := range tokens {
		switch {
		case token == "":
			return sdk.PropertyErrorf(property, "%q has an empty token; separate tokens with single dots", subject)
		case strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r == 0x7f }):
			return sdk.PropertyErrorf(property, "%q contains a space or control character", subject)
		case strings.ContainsAny(token, "*>") && !wildcards:
			return sdk.PropertyErrorf(property, "%q contains a wildcard; use a literal subject", subject)
		case token == ">" && i != len(tokens)-1:
			return sdk.PropertyErrorf(property, "%q is invalid: > is only allowed as the last token", subject)
		}
	}
	return nil
}

// address names the broker and the target for the history. Validation keeps credentials out of both.
func (p *sendProperties) address() string {
	address := p.Broker
	if address == protocol.EmbeddedQueue {
		address = "embedded queue"
	}
	for _, part := range [][2]string{
		{"virtual host", p.VirtualHost}, {"subject", p.Subject}, {"topic", p.Topic},
		{"queue", p.Queue}, {"exchange", p.Exchange}, {"routing key", p.RoutingKey},
	} {
		if part[1] != "" {
			address += ", " + part[0] + " " + part[1]
		}
	}
	return address
}
