package amqp091

import (
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// maxTimeToLive is RabbitMQ's limit. A longer expiration closes the channel.
const maxTimeToLive = 10 * 365 * 24 * time.Hour

// binaryID is the mq.TypeOf of an ID that is not valid UTF-8.
const binaryID = "base64"

// raw identifies a received message on its channel.
type raw struct {
	tag  uint64
	from *consumer // nil for a browser's message
}

func received(d *amqp.Delivery) *mq.Message {
	m := &mq.Message{
		ID: d.MessageId, CorrelationID: d.CorrelationId, ReplyTo: d.ReplyTo, ContentType: d.ContentType,
		ContentEncoding: d.ContentEncoding, Type: d.Type, AppID: d.AppId, UserID: d.UserId, Timestamp: d.Timestamp,
		Destination: d.RoutingKey, Headers: mq.UnescapeRouting(fromTable(d.Headers)), Body: d.Body,
		Raw: raw{tag: d.DeliveryTag}, Fresh: !d.Redelivered,
	}
	if !utf8.ValidString(d.CorrelationId) {
		m.CorrelationID, m.CorrelationType = mq.Text([]byte(d.CorrelationId)), binaryID
	}
	m.Deliveries, _ = d.Headers["x-delivery-count"].(int64) // set by quorum queues
	if d.Priority > 0 {
		m.Priority = &d.Priority
	}
	if ms, err := strconv.ParseInt(d.Expiration, 10, 64); err == nil {
		m.TimeToLive = time.Duration(max(ms, 1)) * time.Millisecond // 0 would mean forever
	}
	return m
}

// fit returns a copy of m that the protocol can encode.
func (b *broker) fit(m *mq.Message) *mq.Message {
	native := mq.HasCorrelationID | mq.HasReplyTo | mq.HasPriority | mq.HasTimestamp | mq.HasTypedHeaders | mq.HasAnnotations
	for feature, fits := range map[mq.Features]bool{
		mq.HasContentEncoding: len(m.ContentEncoding) <= maxShort,
		mq.HasType:            len(m.Type) <= maxShort,
		mq.HasAppID:           len(m.AppID) <= maxShort,
		mq.HasTimeToLive:      m.TimeToLive <= maxTimeToLive,
		mq.HasCorrelationType: m.CorrelationType == binaryID,
		mq.HasUserID:          m.UserID == b.cfg.User, // RabbitMQ closes the channel for any other user
	} {
		if fits {
			native |= feature
		}
	}
	out := m.Fit(native)
	out.CarrySourceID(b.cfg.KeepMessageID)
	for name, value := range out.Annotations { // RabbitMQ maps annotations to headers in the same way
		if _, taken := out.Headers[name]; taken || !strings.HasPrefix(name, "x-") {
			out.Drop("annotation "+name, "AMQP 0-9-1 has no annotations, and the name cannot be used for a header")
		} else {
			out.Headers[name] = value
		}
	}
	for name, value := range out.Headers {
		var exact bool
		if out.Headers[name], exact = toField(value); !exact {
			out.Drop("type of header "+name, "AMQP 0-9-1 lacks the type, so the value is sent as the closest one")
		}
	}
	if out.Timestamp.Nanosecond() != 0 {
		out.Drop("milliseconds of queue.timestamp", "AMQP 0-9-1 timestamps are whole seconds")
	}
	return out
}

// publishing converts the result of fit to a persistent AMQP message.
func publishing(m *mq.Message) amqp.Publishing {
	p := amqp.Publishing{
		MessageId: m.ID, CorrelationId: m.CorrelationID, ReplyTo: m.ReplyTo, ContentType: m.ContentType,
		ContentEncoding: m.ContentEncoding, Type: m.Type, AppId: m.AppID, UserId: m.UserID, Timestamp: m.Timestamp,
		Headers: mq.EscapeRouting(m.Headers), Body: m.Body, DeliveryMode: amqp.Persistent,
	}
	if id, binary := mq.Typed(m.CorrelationID, m.CorrelationType).([]byte); binary {
		p.CorrelationId = string(id)
	}
	if m.Priority != nil {
		p.Priority = *m.Priority
	}
	if m.TimeToLive > 0 {
		p.Expiration = strconv.FormatInt(m.TimeToLive.Milliseconds(), 10)
	}
	return p
}
