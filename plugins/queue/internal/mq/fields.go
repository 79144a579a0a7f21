package mq

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/sdk"
)

// BodyKind is the form of a message's body. It is the value of queue.body_kind.
type BodyKind string

// The kinds of body.
const (
	// BodyBytes is an opaque body, the default.
	BodyBytes BodyKind = ""
	// BodyText is UTF-8 that was sent as a string, such as a JMS TextMessage.
	BodyText BodyKind = "text"
	// BodyNull is an absent body, as opposed to an empty one: a Kafka tombstone or an AMQP null.
	BodyNull BodyKind = "null"
	// BodyBinaryValue is bytes that were sent as an AMQP 1.0 value instead of a data section.
	BodyBinaryValue BodyKind = "amqp_binary"
	// BodyValue is any other AMQP 1.0 value. Body holds the encoded section.
	BodyValue BodyKind = "amqp_value"
	// BodySequence is an AMQP 1.0 sequence. Body holds the encoded sections.
	BodySequence BodyKind = "amqp_sequence"
)

var bodyKinds = []BodyKind{BodyBytes, BodyText, BodyNull, BodyBinaryValue, BodyValue, BodySequence}

// Features is a set of message properties that a protocol supports natively; see [Message.Fit].
type Features uint32

// Most features are named after the fields of [Message].
const (
	HasCorrelationID Features = 1 << iota
	HasCorrelationType
	HasReplyTo
	HasPriority
	HasTimeToLive
	HasExpiresAt
	HasTimestamp
	HasContentEncoding
	HasType
	HasSubject
	HasTo
	HasAppID
	HasUserID
	HasGroups     // GroupID, GroupSequence and ReplyToGroupID
	HasNullBody   // BodyNull
	HasAMQPBodies // all other kinds of body
	HasAnnotations
	HasTypedHeaders // header values other than string, []byte, nil and Repeated
)

// field is a standard property, which maps to a context property in both directions.
type field struct {
	name    string // without the prefix "queue."
	feature Features
	get     func(m *Message) string
	// set clears the property if the text is empty. Its error describes valid values.
	set func(m *Message, text string) error
}

var fields = []field{
	textField("correlation_id", HasCorrelationID, func(m *Message) *string { return &m.CorrelationID }),
	textField("correlation_id_type", HasCorrelationType, func(m *Message) *string { return &m.CorrelationType }),
	textField("reply_to", HasReplyTo, func(m *Message) *string { return &m.ReplyTo }),
	textField("content_encoding", HasContentEncoding, func(m *Message) *string { return &m.ContentEncoding }),
	textField("type", HasType, func(m *Message) *string { return &m.Type }),
	textField("subject", HasSubject, func(m *Message) *string { return &m.Subject }),
	textField("to", HasTo, func(m *Message) *string { return &m.To }),
	textField("app_id", HasAppID, func(m *Message) *string { return &m.AppID }),
	textField("user_id", HasUserID, func(m *Message) *string { return &m.UserID }),
	textField("group_id", HasGroups, func(m *Message) *string { return &m.GroupID }),
	textField("reply_to_group_id", HasGroups, func(m *Message) *string { return &m.ReplyToGroupID }),
	numberField("group_sequence", HasGroups, "a non-negative integer", func(m *Message) **uint32 { return &m.GroupSequence }),
	numberField("priority", HasPriority, "between 0 and 255", func(m *Message) **uint8 { return &m.Priority }),
	timeField("timestamp", HasTimestamp, func(m *Message) *time.Time { return &m.Timestamp }),
	timeField("expires_at", HasExpiresAt, func(m *Message) *time.Time { return &m.ExpiresAt }),
	{"time_to_live", HasTimeToLive, timeToLive, setTimeToLive},
	{"body_kind", HasAMQPBodies, func(m *Message) string { return string(m.BodyKind) }, setBodyKind},
}

func textField(name string, feature Features, at func(*Message) *string) field {
	get := func(m *Message) string { return validUTF8(*at(m)) }
	return field{name, feature, get, func(m *Message, text string) error {
		*at(m) = text
		return nil
	}}
}

func numberField[T uint8 | uint32](name string, feature Features, valid string, at func(*Message) **T) field {
	get := func(m *Message) string {
		if *at(m) == nil {
			return ""
		}
		return strconv.FormatUint(uint64(**at(m)), 10)
	}
	return field{name, feature, get, func(m *Message, text string) error {
		if *at(m) = nil; text == "" {
			return nil
		}
		value, err := parseUint[T](text)
		n, ok := value.(T)
		if err != nil || !ok {
			return errors.New(valid)
		}
		*at(m) = &n
		return nil
	}}
}

func timeField(name string, feature Features, at func(*Message) *time.Time) field {
	get := func(m *Message) string {
		if at(m).IsZero() {
			return ""
		}
		return Text(*at(m))
	}
	return field{name, feature, get, func(m *Message, text string) (err error) {
		if *at(m) = (time.Time{}); text == "" {
			return nil
		}
		if *at(m), err = parseTime(text); err != nil {
			return errors.New("a time such as 2026-01-31T12:00:00Z")
		}
		return nil
	}}
}

func timeToLive(m *Message) string {
	if m.TimeToLive <= 0 {
		return ""
	}
	return m.TimeToLive.String()
}

func setTimeToLive(m *Message, text string) (err error) {
	if m.TimeToLive = 0; text == "" {
		return nil
	}
	if m.TimeToLive, err = time.ParseDuration(text); err != nil || m.TimeToLive < time.Millisecond {
		return errors.New("a duration such as 30s")
	}
	return nil
}

func setBodyKind(m *Message, text string) error {
	if m.BodyKind = BodyKind(text); !slices.Contains(bodyKinds, m.BodyKind) {
		return errors.New("text, null, amqp_binary, amqp_value or amqp_sequence")
	}
	return nil
}

// claimType is the content type of a claim check, which stands in for the real body.
const claimType = "application/vnd.fairlead.claim+json"

// Fit returns a copy of an outgoing message that uses only the given features. Drivers call it
// before they encode a message. Other standard properties move to Fairlead-Property-NAME headers,
// from which a receive location restores them. Anything else is reported with [Message.Drop].
func (m *Message) Fit(native Features) *Message {
	out := *m
	out.Headers = make(map[string]any, len(m.Headers))
	maps.Copy(out.Headers, m.Headers)
	if m.ContentType == claimType { // these describe the real body
		native &^= HasContentEncoding | HasNullBody | HasAMQPBodies
	} else if m.BodyKind == BodyNull && len(m.Body) > 0 || m.BodyKind == BodyText && !utf8.Valid(m.Body) {
		m.Drop("queue.body_kind", "the content does not match the kind of body, so it is sent as bytes")
		out.BodyKind = BodyBytes
	}
	for _, f := range fields {
		feature := f.feature
		if feature == HasAMQPBodies && out.BodyKind == BodyNull {
			feature = HasNullBody
		}
		if native&feature != 0 {
			continue
		}
		if text := f.get(&out); text != "" {
			if property := propPrefix + f.name; m.Includes(property) || IsAlwaysSent(property) {
				out.Headers[headerProperty+f.name] = text
			}
			_ = f.set(&out, "") // clearing cannot fail
		}
	}
	if native&HasAnnotations == 0 {
		for _, name := range slices.Sorted(maps.Keys(m.Annotations)) {
			m.Drop("annotation "+name, "only AMQP 1.0 has message annotations")
		}
		out.Annotations = nil
	}
	if native&HasTypedHeaders == 0 {
		out.untypeHeaders()
	}
	return &out
}

// untypeHeaders converts typed header values to text.
func (m *Message) untypeHeaders() {
	var changed []string
	for name, value := range m.Headers {
		switch value.(type) {
		case nil, string, []byte, Repeated:
		default:
			m.Headers[name] = Text(value)
			changed = append(changed, name)
		}
	}
	slices.Sort(changed)
	for _, name := range changed {
		m.Drop("type of header "+name, "the broker's headers have no types, so the value is sent as text")
	}
}

// Drop records that a part or property is not forwarded. A driver calls it on a received message
// before returning it, or on an outgoing message before Publish or Start returns.
func (m *Message) Drop(name, reason string) {
	if m.origin == nil {
		m.dropped = append(m.dropped, sdk.Dropped{Name: name, Reason: reason})
	} else {
		reportDropped(m.origin, name, reason)
	}
}

func reportDropped(m *sdk.Message, name, reason string) {
	if !slices.Contains(m.Dropped(), sdk.Dropped{Name: name, Reason: reason}) { // Send may repeat the work of Start
		m.ReportDropped(name, reason)
	}
}

// Headers that hold the ID that is not used as the message ID; see [Message.CarrySourceID].
const (
	HeaderFairleadID = headerOwn + "Id"
	headerSourceID   = headerOwn + "Original-Message-Id"
)

// CarrySourceID adds SourceID to the result of [Message.Fit]: as the message ID if keep is set, and
// otherwise as a header.
func (m *Message) CarrySourceID(keep bool) {
	switch {
	case m.SourceID == nil:
	case keep:
		m.Headers[HeaderFairleadID] = m.ID
		m.ID = Text(m.SourceID)
		m.IDType, _ = TypeOf(m.SourceID)
	case m.Includes(propMessageID):
		m.Headers[headerSourceID] = Text(m.SourceID)
	}
}
