package servers

import (
	"testing"
	"time"
)

// JMSProvider is a JMS client library.
type JMSProvider string

// The providers. Qpid speaks AMQP 1.0 to both brokers.
const (
	Core     JMSProvider = "core"     // Artemis only
	OpenWire JMSProvider = "openwire" // Classic only
	Qpid     JMSProvider = "qpid"
)

const jmsReceiveTimeout = 2 * time.Minute

// ActiveMQ is a broker with a JMS application beside it. Both take seconds to start, so share
// them among subtests, which may run in parallel.
type ActiveMQ struct {
	*Server
	// Native is the broker's own client library.
	Native JMSProvider

	application *Server
}

// StartArtemis starts ActiveMQ Artemis with the settings of start-artemis.
func StartArtemis(t testing.TB, settings ...string) *ActiveMQ {
	t.Helper()
	return &ActiveMQ{Server: Start(t, "artemis", settings...), Native: Core, application: Start(t, "jms")}
}

// StartClassic starts ActiveMQ Classic with the settings of start-classic.
func StartClassic(t testing.TB, settings ...string) *ActiveMQ {
	t.Helper()
	return &ActiveMQ{Server: Start(t, "classic", settings...), Native: OpenWire, application: Start(t, "jms")}
}

// Properties returns the queue adapter's properties for connecting to the broker.
func (b *ActiveMQ) Properties() map[string]any {
	return map[string]any{"broker": "amqp1://" + b.Address(0), "user": b.Info["user"], "password": b.Info["password"]}
}

// JMSOptions are the optional settings of a connection.
type JMSOptions struct {
	// Query is added to the connection's URL, as in compressLargeMessage=true.
	Query string
	// ClientID lets a later connection resume a durable subscription.
	ClientID string
}

// JMS is a connection of the JMS application. It does not survive a restart of the broker.
// A destination is the name of a queue, or topic://NAME. A JMS exception fails the test.
type JMS struct {
	application *Server
	id          string
}

type jmsCall struct {
	Connection, Destination, Subscription string

	Messages   []JMSMessage
	Count      int
	WaitMillis int64
}

// Connect opens a connection, and closes it when the test ends.
func (b *ActiveMQ) Connect(t testing.TB, provider JMSProvider) *JMS {
	t.Helper()
	return b.ConnectWith(t, provider, JMSOptions{})
}

// ConnectWith is like Connect, with options.
func (b *ActiveMQ) ConnectWith(t testing.TB, provider JMSProvider, options JMSOptions) *JMS {
	t.Helper()
	address := b.Address(0)
	if provider == OpenWire {
		address = b.Address(1)
	}
	if options.Query != "" {
		address += "?" + options.Query
	}
	j := &JMS{application: b.application}
	j.application.command(t, "connect", map[string]any{
		"Provider": provider,
		"Address":  address,
		"User":     b.Info["user"],
		"Password": b.Info["password"],
		"Client":   options.ClientID,
	}, &j.id)
	t.Cleanup(func() { j.Close(t) })
	return j
}

// Close closes the connection. It may be called twice.
func (j *JMS) Close(t testing.TB) {
	t.Helper()
	j.call(t, "close", jmsCall{}, nil)
}

// Send sends persistent messages in one transaction, and returns their IDs.
func (j *JMS) Send(t testing.TB, destination string, messages ...JMSMessage) (ids []string) {
	t.Helper()
	j.call(t, "send", jmsCall{Destination: destination, Messages: messages}, &ids)
	return ids
}

// Receive waits for count messages and removes them. For a topic, call Subscribe first.
func (j *JMS) Receive(t testing.TB, destination string, count int) (messages []JMSMessage) {
	t.Helper()
	j.call(t, "receive", jmsCall{Destination: destination, Count: count, WaitMillis: jmsReceiveTimeout.Milliseconds()}, &messages)
	if len(messages) < count {
		t.Fatalf("received %d messages from %s within %v, want %d", len(messages), destination, jmsReceiveTimeout, count)
	}
	return messages
}

// Browse returns a queue's messages without removing them. Artemis omits those that a consumer holds.
func (j *JMS) Browse(t testing.TB, queue string) (messages []JMSMessage) {
	t.Helper()
	j.call(t, "browse", jmsCall{Destination: queue}, &messages)
	return messages
}

// Subscribe subscribes to topic://NAME. The subscription is durable unless its name is empty.
func (j *JMS) Subscribe(t testing.TB, topic, subscription string) {
	t.Helper()
	j.call(t, "subscribe", jmsCall{Destination: topic, Subscription: subscription}, nil)
}

// TemporaryQueue creates a queue that lasts as long as the connection, for use as a ReplyTo.
func (j *JMS) TemporaryQueue(t testing.TB) (name string) {
	t.Helper()
	j.call(t, "temporary-queue", jmsCall{}, &name)
	return name
}

func (j *JMS) call(t testing.TB, name string, call jmsCall, result any) {
	t.Helper()
	call.Connection = j.id
	j.application.command(t, name, call, result)
}
