package amqp10

import (
	"math"
	"strings"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

const (
	// defaultPriority is the protocol's default priority.
	defaultPriority = 4
	// maxTimeToLive and maxYear are the limits of the protocol's fields.
	maxTimeToLive = math.MaxUint32 * time.Millisecond
	maxYear       = 290_000_000
)

func fromAMQP(m *amqp.Message, queue string) *mq.Message {
	headers, _ := fromValue(m.ApplicationProperties).(map[string]any)
	renameAll(headers, fromJMSName)
	out := &mq.Message{Destination: queue, Headers: mq.UnescapeRouting(unescapeArtemis(headers)), Raw: m}
	readAnnotations(out, m.Annotations)
	if h := m.Header; h != nil {
		out.TimeToLive, out.Deliveries = h.TTL, int64(h.DeliveryCount)
		// A count of 0 proves nothing by itself, because only failed deliveries count.
		out.Fresh = h.FirstAcquirer && h.DeliveryCount == 0
		if m.Annotations[annotationDeaths] != nil {
			out.TimeToLive = 0 // RabbitMQ voids it when it dead-letters a message, but still sends it
		}
		if h.Priority != defaultPriority {
			out.Priority = &h.Priority
		}
	}
	if p := m.Properties; p != nil {
		out.ID, out.IDType = fromID(p.MessageID)
		out.CorrelationID, out.CorrelationType = fromID(p.CorrelationID)
		out.ReplyTo, out.ContentType, out.ContentEncoding = text(p.ReplyTo), text(p.ContentType), text(p.ContentEncoding)
		out.Subject, out.To, out.UserID = text(p.Subject), text(p.To), mq.Text(p.UserID)
		out.Timestamp, out.ExpiresAt = fromTime(p.CreationTime), fromTime(p.AbsoluteExpiryTime)
		out.GroupID, out.GroupSequence, out.ReplyToGroupID = text(p.GroupID), p.GroupSequence, text(p.ReplyToGroupID)
	}
	if len(m.Footer) > 0 {
		out.Drop("footer", "an AMQP 1.0 footer signs or hashes the original message, and is not valid for a forwarded one")
	}
	out.BodyKind, out.Body, out.Unfit = bodyOf(m)
	return out
}

func fromID(id any) (text, kind string) {
	if id == nil {
		return "", ""
	}
	kind, _ = mq.TypeOf(fromValue(id))
	return mq.Text(id), kind
}

// toID returns an ID as one of the four types that the protocol allows.
func toID(text, kind string) any {
	switch id, _ := toValue(mq.Typed(text, kind)); id.(type) {
	case string, uint64, amqp.UUID, []byte:
		return id
	}
	return text
}

// fromTime treats 0 as unset, as some clients do.
func fromTime(t *time.Time) time.Time {
	if t == nil || t.UnixMilli() == 0 {
		return time.Time{}
	}
	return t.UTC()
}

func toTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func pointer(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// encode converts an outgoing message.
func (b *broker) encode(m *mq.Message, c *conn) *amqp.Message {
	out := toAMQP(b.fit(m, c))
	if c.rabbit == 0 { // RabbitMQ's consumers may use AMQP 0-9-1
		renameAll(out.ApplicationProperties, toJMSName)
	}
	return out
}

// fit returns a copy of m that the broker can accept.
func (b *broker) fit(m *mq.Message, c *conn) *mq.Message {
	native := ^mq.Features(0)
	for feature, fits := range map[mq.Features]bool{
		mq.HasType | mq.HasAppID: c.rabbit >= 4,
		mq.HasTimeToLive:         m.TimeToLive <= maxTimeToLive,
		mq.HasTimestamp:          m.Timestamp.Year() <= maxYear,
		mq.HasUserID:             m.UserID == b.cfg.User, // brokers refuse any other user
	} {
		if !fits {
			native &^= feature
		}
	}
	out := m.Fit(native)
	// Brokers other than RabbitMQ may drop parts that share an ID.
	out.CarrySourceID(b.cfg.KeepMessageID && (c.rabbit != 0 || !m.IsPart()))
	if m.Raw == nil { // a dead letter is already valid for this broker
		fitHeaders(out, c.rabbit)
	}
	if out.BodyKind == mq.BodyText {
		out.BytesToText()
	}
	if c.product != notActiveMQ {
		b.fitActiveMQ(out, c.product, m.ID)
	}
	return out
}

// fitHeaders applies two rules of the protocol: application properties are scalars, and a broker
// may refuse any annotation whose name does not start with x-opt-.
func fitHeaders(m *mq.Message, rabbit int) {
	annotations := make(map[string]any, len(m.Annotations))
	for name, value := range m.Annotations {
		_, taken := m.Headers[name]
		switch {
		case strings.HasPrefix(name, "x-opt-") || rabbit != 0 && strings.HasPrefix(name, "x-") || name == annotationCC:
			annotations[name] = value
		case taken:
			m.Drop("annotation "+name, "the broker may refuse the annotation, and a header has the same name")
		default:
			m.Headers[name] = value
		}
	}
	m.Annotations = annotations
	for name, value := range m.Headers {
		_, exact := toValue(value)
		if isCompound(value) {
			m.Headers[name], exact = mq.Text(value), false
		}
		if !exact {
			m.Drop("type of header "+name, "AMQP 1.0 application properties lack the type, so the value is sent as text or bytes")
		}
	}
}

// toAMQP converts the result of fit to a durable AMQP message.
func toAMQP(m *mq.Message) *amqp.Message {
	out := &amqp.Message{
		Header:      &amqp.MessageHeader{Durable: true, Priority: defaultPriority, TTL: m.TimeToLive.Truncate(time.Millisecond)},
		Annotations: annotationsOf(m),
		Properties: &amqp.MessageProperties{
			MessageID: toID(m.ID, m.IDType), ReplyTo: pointer(m.ReplyTo), ContentType: pointer(m.ContentType),
			ContentEncoding: pointer(m.ContentEncoding), Subject: pointer(m.Subject), To: pointer(m.To), UserID: []byte(m.UserID),
			CreationTime: toTime(m.Timestamp), AbsoluteExpiryTime: toTime(m.ExpiresAt),
			GroupID: pointer(m.GroupID), GroupSequence: m.GroupSequence, ReplyToGroupID: pointer(m.ReplyToGroupID),
		},
	}
	headers, _ := toValue(m.Headers)
	out.ApplicationProperties, _ = headers.(map[string]any)
	escapeArtemis(out.ApplicationProperties, m.Raw != nil)
	if m.Priority != nil {
		out.Header.Priority = *m.Priority
	}
	if m.CorrelationID != "" {
		out.Properties.CorrelationID = toID(m.CorrelationID, m.CorrelationType)
	}
	setBody(out, m)
	correctJMSType(out)
	return out
}
