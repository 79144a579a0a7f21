package kafka

import (
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// Conventional header names for properties that Kafka records lack.
const (
	headerID          = "message-id"
	headerCorrelation = "correlation-id"
	headerReplyTo     = "reply-to"
	headerContentType = "content-type"
)

const (
	// headerKey carries the record's key, which determines its partition.
	headerKey = "Kafka-Key"
	// headerTimestamp is where mq.Message.Fit puts a timestamp that the record cannot have.
	headerTimestamp = "Fairlead-Property-timestamp"
)

// recordFeatures are the properties that every record can have.
const recordFeatures = mq.HasCorrelationID | mq.HasReplyTo | mq.HasNullBody

func fromRecord(r *kgo.Record) *mq.Message {
	m := &mq.Message{Place: placeOf(r), Destination: r.Topic, Headers: make(map[string]any, len(r.Headers)+1), Body: r.Value}
	if r.Value == nil {
		m.BodyKind = mq.BodyNull
	}
	for _, h := range r.Headers {
		addHeader(m, h)
	}
	// A property represents its header fully, unless that is repeated, binary, empty or capitalized.
	for _, h := range conventionalHeaders(m) {
		if text, ok := m.Headers[h.name].(string); ok && text != "" {
			delete(m.Headers, h.name)
		}
	}
	if _, moved := m.Headers[headerTimestamp]; !moved && r.Timestamp.UnixMilli() >= 0 { // -1 means none
		m.Timestamp = r.Timestamp.UTC()
	}
	if r.Key != nil {
		m.Headers[headerKey] = headerValue(r.Key)
		m.Record = string(r.Key)
	}
	return m
}

// addHeader adds a record's header to a received message.
func addHeader(m *mq.Message, h kgo.RecordHeader) {
	switch strings.ToLower(h.Key) {
	case headerID:
		if m.ID != "" {
			m.Drop("header "+h.Key, "the record has several message IDs, and only the last one is kept")
		}
		m.ID = mq.Text(h.Value)
		return
	case headerCorrelation:
		m.CorrelationID = mq.Text(h.Value)
	case headerReplyTo:
		m.ReplyTo = mq.Text(h.Value)
	case headerContentType:
		m.ContentType = mq.Text(h.Value)
	}
	if h.Key == headerKey {
		m.Drop("header "+h.Key, "the name is reserved for the record's key")
		return
	}
	if !utf8.ValidString(h.Key) {
		m.Drop("name of header "+h.Key, "it is not valid UTF-8, so the invalid bytes are replaced")
	}
	value := headerValue(h.Value)
	earlier, repeated := m.Headers[h.Key]
	if repeated {
		value = append(valuesOf(earlier), value)
	}
	m.Headers[h.Key] = value
}

// headerValue returns the broker-neutral form of a header or key.
func headerValue(raw []byte) any {
	switch {
	case raw == nil:
		return nil
	case utf8.Valid(raw):
		return string(raw)
	}
	return raw
}

// rawValue reverses headerValue.
func rawValue(value any) []byte {
	switch v := value.(type) {
	case nil:
		return nil
	case []byte:
		return notNull(v)
	case string:
		return notNull([]byte(v))
	}
	return notNull([]byte(mq.Text(value)))
}

// notNull keeps an empty value from being encoded as null.
func notNull(value []byte) []byte {
	if value == nil {
		return []byte{}
	}
	return value
}

func valuesOf(header any) mq.Repeated {
	if all, ok := header.(mq.Repeated); ok {
		return all
	}
	return mq.Repeated{header}
}

type textHeader struct{ name, text string }

func conventionalHeaders(m *mq.Message) [3]textHeader {
	return [3]textHeader{{headerCorrelation, m.CorrelationID}, {headerReplyTo, m.ReplyTo}, {headerContentType, m.ContentType}}
}

// toRecord encodes a message. Without mq.HasTimestamp in features, the record gets the current time.
func toRecord(m *mq.Message, topic string, features mq.Features) *kgo.Record {
	m = m.Fit(features)
	if !isPlace(mq.Text(m.SourceID)) {
		m.CarrySourceID(false) // probes search for Fairlead's ID
	}
	r := &kgo.Record{Topic: topic, Timestamp: m.Timestamp, Headers: make([]kgo.RecordHeader, 0, len(m.Headers)+2)}
	if m.BodyKind != mq.BodyNull {
		r.Value = notNull(m.Body)
	}
	add := func(name string, value any) {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: rawValue(value)})
	}
	if m.ID != "" {
		add(headerID, m.ID)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Headers)) {
		if name == headerKey {
			r.Key = rawValue(m.Headers[name])
			continue
		}
		for _, value := range valuesOf(m.Headers[name]) {
			add(name, value)
		}
	}
	for _, h := range conventionalHeaders(m) {
		present := func(other kgo.RecordHeader) bool {
			return strings.EqualFold(other.Key, h.name) && mq.Text(other.Value) == h.text
		}
		if h.text != "" && !slices.ContainsFunc(r.Headers, present) {
			add(h.name, h.text)
		}
	}
	return r
}

// isPlace reports whether an ID only stands in for a record that had none.
func isPlace(id string) bool {
	_, _, _, err := parsePlace(id)
	return err == nil
}
