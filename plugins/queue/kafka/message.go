package kafka

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
)

// Conventional header names for properties that Kafka records lack.
const (
	headerID          = "message-id"
	headerCorrelation = "correlation-id"
	headerReplyTo     = "reply-to"
	headerContentType = "content-type"
	// headerKey carries the record's key, which determines its partition.
	headerKey = "Kafka-Key"
)

func fromRecord(r *kgo.Record) *mq.Message {
	m := &mq.Message{Place: placeOf(r), Destination: r.Topic, Headers: map[string]any{}, Body: r.Value}
	for _, h := range r.Headers {
		switch value := mq.Text(h.Value); strings.ToLower(h.Key) {
		case headerID:
			m.ID = value
		case headerCorrelation:
			m.CorrelationID = value
		case headerReplyTo:
			m.ReplyTo = value
		case headerContentType:
			m.ContentType = value
		default:
			m.Headers[h.Key] = h.Value
		}
	}
	if len(r.Key) > 0 {
		m.Headers[headerKey] = r.Key
	}
	return m
}

// Context properties set on messages when batching is on.
const (
	propPartition = "queue.partition"
	propFirst     = "queue.first_offset"
	propLast      = "queue.last_offset"
	propRecords   = "queue.records"
)

// build returns the mq.Message for Next. inBatches is true if the location has batching on.
func (m *message) build(inBatches bool) *mq.Message {
	out := m.content()
	out.Raw, out.Held, out.Unfit = m, m.part.ctx, m.refused
	if inBatches || m.separator != "" {
		out.Properties = map[string]string{
			propPartition: strconv.Itoa(int(m.records[0].Partition)),
			propFirst:     strconv.FormatInt(m.first, 10),
			propLast:      strconv.FormatInt(m.last, 10),
			propRecords:   strconv.Itoa(len(m.records)),
		}
	}
	m.records = nil // out now holds the content
	return out
}

// content joins the records' values into one message. It keeps the key and headers that all
// records share.
func (p *recordGroup) content() *mq.Message {
	first := *p.records[0]
	if p.separator == "" {
		return fromRecord(&first)
	}
	first.Headers = slices.Clone(first.Headers)
	for _, r := range p.records[1:] {
		if !bytes.Equal(r.Key, first.Key) {
			first.Key = nil
		}
		first.Headers = slices.DeleteFunc(first.Headers, func(h kgo.RecordHeader) bool {
			return !slices.ContainsFunc(r.Headers, func(other kgo.RecordHeader) bool { return other.Key == h.Key && bytes.Equal(other.Value, h.Value) })
		})
	}
	first.Value = join(p.records, p.separator)
	m := fromRecord(&first)
	m.Place = placeOfBatch(first.Topic, first.Partition, p.batch)
	return m
}

func toRecord(m *mq.Message, topic string) *kgo.Record {
	r := &kgo.Record{Topic: topic, Value: m.Body}
	add := func(name string, value []byte) {
		if len(value) > 0 {
			r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: value})
		}
	}
	add(headerID, []byte(m.ID))
	add(headerCorrelation, []byte(m.CorrelationID))
	add(headerReplyTo, []byte(m.ReplyTo))
	add(headerContentType, []byte(m.ContentType))
	for name, value := range m.Headers {
		text, raw := value.([]byte)
		if !raw {
			text = []byte(mq.Text(value))
		}
		if name == headerKey {
			r.Key = text
			continue
		}
		add(name, text)
	}
	return r
}
