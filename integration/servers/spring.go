package servers

import "testing"

// Spring runs Spring and Camel applications with their default settings against one broker.
type Spring struct {
	application *Server
	broker      string
}

// SpringRequest is a request that waits for its reply.
type SpringRequest struct {
	To, Body string
	// ReplyTo is a Kafka topic, or optionally EXCHANGE/KEY on RabbitMQ.
	ReplyTo string
	// Key and Partition apply to Kafka. The requester reads only that partition of ReplyTo.
	Key       string
	Partition int
}

type springCall struct {
	SpringRequest
	Broker, From string
}

// StartSpring starts the applications for a Kafka, RabbitMQ or Artemis broker.
func StartSpring(t testing.TB, broker *Server) *Spring {
	t.Helper()
	return &Spring{Start(t, "spring"), broker.Address(0)}
}

// Request returns the reply's body. client is kafka, rabbit or jms.
func (s *Spring) Request(t testing.TB, client string, r SpringRequest) (reply string) {
	t.Helper()
	s.application.command(t, client+"-request", springCall{SpringRequest: r, Broker: s.broker}, &reply)
	return reply
}

// Declare creates a RabbitMQ queue.
func (s *Spring) Declare(t testing.TB, queue string) {
	t.Helper()
	s.call(t, "rabbit-declare", "", queue)
}

// Copy forwards a JMS text message by setting each of its properties on a new one.
func (s *Spring) Copy(t testing.TB, from, to string) {
	t.Helper()
	s.call(t, "jms-copy", from, to)
}

// ParseXML receives a JMS text message, and returns the text of its root element.
func (s *Spring) ParseXML(t testing.TB, from string) string {
	t.Helper()
	return s.call(t, "jms-parse", from, "")
}

// StartSplitter starts a Camel route that forwards each line of a JMS message.
func (s *Spring) StartSplitter(t testing.TB, from, to string) {
	t.Helper()
	s.call(t, "camel-split", from, to)
}

func (s *Spring) call(t testing.TB, name, from, to string) (result string) {
	t.Helper()
	s.application.command(t, name, springCall{SpringRequest{To: to}, s.broker, from}, &result)
	return result
}
