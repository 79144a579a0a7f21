package amqp10

import (
	"bytes"
	"fmt"
	"maps"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
)

// defaultPriority is the protocol's default priority.
const defaultPriority = 4

// sequenceNumber is an Azure Service Bus annotation.
const sequenceNumber = "x-opt-sequence-number"

func fromAMQP(m *amqp.Message, queue string) *mq.Message {
	out := &mq.Message{Destination: queue, Headers: mq.UnescapeRouting(m.ApplicationProperties), Raw: m}
	out.Number, _ = m.Annotations[sequenceNumber].(int64)
	if h := m.Header; h != nil {
		out.TimeToLive, out.Deliveries = h.TTL, int64(h.DeliveryCount)
		out.Fresh = h.FirstAcquirer
		if h.Priority != defaultPriority {
			out.Priority = &h.Priority
		}
	}
	if p := m.Properties; p != nil {
		out.ID, out.CorrelationID = mq.Text(p.MessageID), mq.Text(p.CorrelationID)
		out.ReplyTo, out.ContentType = text(p.ReplyTo), text(p.ContentType)
		out.GroupID, out.GroupSequence, out.ReplyToGroupID = text(p.GroupID), p.GroupSequence, text(p.ReplyToGroupID)
	}
	switch body := m.Value.(type) {
	case nil:
		if out.Body = bytes.Join(m.Data, nil); len(m.Sequence) > 0 {
			out.Unfit = fmt.Errorf("message body is an AMQP sequence, not text or binary data")
		}
	case string:
		out.Body = []byte(body)
	case []byte:
		out.Body = body
	default:
		out.Unfit = fmt.Errorf("message body is a value of type %T, not text or binary data", body)
	}
	return out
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

// toAMQP converts m to a durable AMQP message.
func toAMQP(m *mq.Message) *amqp.Message {
	out := &amqp.Message{
		Header: &amqp.MessageHeader{Durable: true, Priority: defaultPriority, TTL: m.TimeToLive.Truncate(time.Millisecond)},
		Properties: &amqp.MessageProperties{
			MessageID: m.ID, ReplyTo: pointer(m.ReplyTo), ContentType: pointer(m.ContentType),
			GroupID: pointer(m.GroupID), GroupSequence: m.GroupSequence, ReplyToGroupID: pointer(m.ReplyToGroupID),
		},
		ApplicationProperties: m.Headers,
		Data:                  [][]byte{m.Body},
	}
	if m.Priority != nil {
		out.Header.Priority = *m.Priority
	}
	if m.CorrelationID != "" {
		out.Properties.CorrelationID = m.CorrelationID
	}
	if was, ok := m.Raw.(*amqp.Message); ok { // a copy of a received message; keep the fields that mq.Message lacks
		out.Data, out.Value, out.Sequence, out.Annotations = was.Data, was.Value, was.Sequence, withoutRouting(was.Annotations)
		if p := was.Properties; p != nil {
			out.Properties.Subject, out.Properties.ContentEncoding = p.Subject, p.ContentEncoding
		}
	}
	return out
}

// withoutRouting renames the annotation x-cc, which is RabbitMQ's CC header in this protocol.
// Application properties do not route.
func withoutRouting(annotations amqp.Annotations) amqp.Annotations {
	keys, ok := annotations["x-cc"]
	if !ok {
		return annotations
	}
	annotations = maps.Clone(annotations)
	delete(annotations, "x-cc")
	annotations["x-opt-fairlead-original-cc"] = keys
	return annotations
}
