package mq

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/sdk"
)

// Headers that this adapter writes and reads.
const (
	headerOwn         = "Fairlead-" // common prefix
	headerRedelivered = "Fairlead-Redelivered"
	headerPartName    = "Fairlead-Part-Name"
	headerContext     = "Fairlead-Context-" // followed by the property's name

	// Dead-letter headers, used to restore the original message.
	headerDead     = "Fairlead-Dead-Letter-"
	headerDeadKey  = headerDead + "Key"
	headerDeadFrom = headerDead + "Queue"
	headerDeadWhy  = headerDead + "Reason"
	headerDeadID   = headerDead + "Message-Id"
	headerDeadTTL  = headerDead + "Time-To-Live"
)

// Context properties that map to message properties in both directions.
const (
	propMessageID   = "queue.message_id"
	propDestination = "queue.destination"
	propCorrelation = "queue.correlation_id"
	propReplyTo     = "queue.reply_to"
	propPriority    = "queue.priority"
	propTimeToLive  = "queue.time_to_live"
	propGroup       = "queue.group_id"
	propSequence    = "queue.group_sequence"
	propReplyGroup  = "queue.reply_to_group_id"
	propHeader      = "queue.header." // followed by the header's name
)

// encode returns the outgoing message without its body. include selects the context properties
// to send as headers.
func encode(m *sdk.Message, include func(name string) bool) (*Message, error) {
	out := &Message{
		ID: m.ID, ContentType: m.Body().ContentType, Headers: map[string]any{},
		CorrelationID: m.Context[propCorrelation], ReplyTo: m.Context[propReplyTo],
		GroupID: m.Context[propGroup], ReplyToGroupID: m.Context[propReplyGroup],
	}
	if v := m.Context[propSequence]; v != "" {
		n, err := strconv.ParseUint(v, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("%s is %q; it must be a non-negative integer", propSequence, v)
		}
		sequence := uint32(n)
		out.GroupSequence = &sequence
	}
	if v := m.Context[propPriority]; v != "" {
		n, err := strconv.ParseUint(v, 10, 8)
		if err != nil {
			return nil, fmt.Errorf("%s is %q; it must be between 0 and 255", propPriority, v)
		}
		priority := uint8(n)
		out.Priority = &priority
	}
	if v := m.Context[propTimeToLive]; v != "" {
		d, err := time.ParseDuration(v)
		if err != nil || d < time.Millisecond {
			return nil, fmt.Errorf("%s is %q; it must be a duration such as 30s", propTimeToLive, v)
		}
		out.TimeToLive = d
	}
	for name, value := range m.Context {
		if !include(name) {
			continue
		}
		header, native := strings.CutPrefix(name, propHeader)
		switch {
		case native && !strings.HasPrefix(header, headerOwn) && !isBrokerHeader(header):
			out.Headers[header] = value
		case !strings.HasPrefix(name, "queue.") && !strings.HasPrefix(name, "fairlead."):
			out.Headers[headerContext+name] = value
		}
	}
	if m.Redelivered {
		out.Headers[headerRedelivered] = "true"
	}
	if name := m.Body().Name; name != "" {
		out.Headers[headerPartName] = name
	}
	return out, nil
}

// isBrokerHeader reports whether RabbitMQ uses the header to count deliveries or to record
// dead-lettering. A forwarded message is a new message and must not inherit that history.
func isBrokerHeader(header string) bool {
	header = strings.ToLower(header)
	return header == "x-death" || countsDeliveries(header) ||
		strings.HasPrefix(header, "x-first-death-") || strings.HasPrefix(header, "x-last-death-")
}

func countsDeliveries(header string) bool {
	return header == "x-delivery-count" || header == "x-acquired-count"
}

// decode returns the context of a received message. Fairlead-Context- headers are restored to
// their original properties, and all others become queue.header.NAME. Headers cannot set the
// reserved fairlead.* and queue.* properties.
func decode(m *Message) map[string]string {
	context := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(m.Headers)) {
		value := Text(m.Headers[name])
		property, ours := strings.CutPrefix(name, headerContext)
		if !ours {
			context[propHeader+validUTF8(name)] = value
		} else if !strings.HasPrefix(property, "fairlead.") && !strings.HasPrefix(property, "queue.") {
			context[validUTF8(property)] = value
		}
	}
	for name, value := range map[string]string{
		propMessageID: cmp.Or(m.ID, m.Place), propDestination: m.Destination, propCorrelation: m.CorrelationID, propReplyTo: m.ReplyTo,
		propGroup: m.GroupID, propReplyGroup: m.ReplyToGroupID,
	} {
		if value != "" {
			context[name] = validUTF8(value)
		}
	}
	if m.Priority != nil {
		context[propPriority] = strconv.Itoa(int(*m.Priority))
	}
	if m.GroupSequence != nil {
		context[propSequence] = strconv.FormatUint(uint64(*m.GroupSequence), 10)
	}
	if m.TimeToLive > 0 {
		context[propTimeToLive] = m.TimeToLive.String()
	}
	return context
}

// Text formats a header value as a string.
func Text(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case string:
		return validUTF8(v)
	case []byte:
		if utf8.Valid(v) {
			return string(v)
		}
		return base64.StdEncoding.EncodeToString(v)
	case time.Time:
		return v.UTC().Format(time.RFC3339Nano)
	}
	switch reflect.ValueOf(value).Kind() {
	case reflect.Map, reflect.Slice: // such as x-death
		if text, err := json.Marshal(value); err == nil {
			return string(text)
		}
	}
	return validUTF8(fmt.Sprint(value))
}

func validUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// HeaderBytes estimates the encoded size of the message's headers.
func (m *Message) HeaderBytes() int {
	n := len(m.ID) + len(m.CorrelationID) + len(m.ReplyTo) + len(m.ContentType)
	for name, value := range m.Headers {
		n += len(name) + 16
		switch v := value.(type) {
		case string:
			n += len(v)
		case []byte:
			n += len(v)
		default:
			n += len(fmt.Sprint(v))
		}
	}
	return n
}
