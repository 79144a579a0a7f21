package amqp091

import (
	"strconv"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
)

// raw holds the properties of a received message that mq.Message lacks.
type raw struct {
	tag                   uint64
	encoding, kind, appID string
	timestamp             time.Time
}

func received(d *amqp.Delivery) *mq.Message {
	m := &mq.Message{
		ID: d.MessageId, CorrelationID: d.CorrelationId, ReplyTo: d.ReplyTo, ContentType: d.ContentType,
		Destination: d.RoutingKey, Headers: mq.UnescapeRouting(d.Headers), Body: d.Body,
		Raw: raw{d.DeliveryTag, d.ContentEncoding, d.Type, d.AppId, d.Timestamp},
	}
	m.Fresh = !d.Redelivered
	m.Deliveries, _ = d.Headers["x-delivery-count"].(int64) // set by quorum queues
	if d.Priority > 0 {
		m.Priority = &d.Priority
	}
	if ms, err := strconv.ParseInt(d.Expiration, 10, 64); err == nil {
		m.TimeToLive = time.Duration(ms) * time.Millisecond
	}
	return m
}

// publishing converts m to a persistent AMQP message.
func publishing(m *mq.Message) amqp.Publishing {
	p := amqp.Publishing{
		MessageId: m.ID, CorrelationId: m.CorrelationID, ReplyTo: m.ReplyTo, ContentType: m.ContentType,
		Headers: mq.EscapeRouting(m.Headers), Body: m.Body, DeliveryMode: amqp.Persistent,
	}
	if m.Priority != nil {
		p.Priority = *m.Priority
	}
	if m.TimeToLive > 0 {
		p.Expiration = strconv.FormatInt(m.TimeToLive.Milliseconds(), 10)
	}
	if r, ok := m.Raw.(raw); ok {
		p.ContentEncoding, p.Type, p.AppId, p.Timestamp = r.encoding, r.kind, r.appID, r.timestamp
	}
	return p
}
