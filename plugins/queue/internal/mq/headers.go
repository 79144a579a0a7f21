package mq

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/sdk"
)

// Headers that this adapter writes and reads.
const (
	headerOwn         = "Fairlead-" // common prefix
	headerRedelivered = "Fairlead-Redelivered"
	headerMessageID   = "Fairlead-Message-Id"
	headerPartName    = "Fairlead-Part-Name"
	headerContext     = "Fairlead-Context-"  // followed by the property's name
	headerProperty    = "Fairlead-Property-" // followed by the name of a standard property

	// Dead-letter headers, used to restore the original message.
	headerDead     = "Fairlead-Dead-Letter-"
	headerDeadKey  = headerDead + "Key"
	headerDeadFrom = headerDead + "Queue"
	headerDeadWhy  = headerDead + "Reason"
	headerDeadID   = headerDead + "Message-Id"
	headerDeadTTL  = headerDead + "Time-To-Live"
)

// Context properties of a queue message. The standard properties are listed in fields.
const (
	propPrefix         = "queue."
	propMessageID      = "queue.message_id"
	propMessageIDType  = "queue.message_id_type"
	propDestination    = "queue.destination"
	propCorrelationID  = "queue.correlation_id"
	propReplyTo        = "queue.reply_to"
	propReplyToGroupID = "queue.reply_to_group_id"
	propTimeToLive     = "queue.time_to_live"
	propExpiresAt      = "queue.expires_at"
	propBodyKind       = "queue.body_kind"
	// propContentType stands for the body's content type in a [Value].
	propContentType = "queue.content_type"

	// These prefixes are followed by a name. A type property holds the value's [TypeOf].
	propHeader         = "queue.header."
	propHeaderType     = "queue.header_type."
	propAnnotation     = "queue.annotation."
	propAnnotationType = "queue.annotation_type."
)

// propResendOf is set by the runtime on a message that an operator has resent.
const propResendOf = "fairlead.resend_of"

// encode returns the outgoing message without its body. include selects the context properties
// to send as headers.
func encode(m *sdk.Message, include func(name string) bool) (*Message, error) {
	out := &Message{ID: m.DeliveryID(), ContentType: m.Body().ContentType, Headers: map[string]any{}, origin: m, include: include}
	if id := m.Context[propMessageID]; id != "" {
		out.SourceID = Typed(id, m.Context[propMessageIDType])
	}
	for _, f := range fields {
		if text := m.Context[propPrefix+f.name]; text != "" {
			if err := f.set(out, text); err != nil {
				return nil, fmt.Errorf("%s%s is %q; it must be %w", propPrefix, f.name, text, err)
			}
		}
	}
	for name := range m.Context {
		if include(name) || IsAlwaysSent(name) {
			out.addProperty(name, m.Context)
		}
	}
	SetTraceHeaders(m.Context, include, func(header, value string) { out.Headers[header] = value })
	if out.ID != m.ID {
		out.Headers[headerMessageID] = m.ID
	}
	// A location with message_id_header ignores the message ID, and would take further deliveries
	// and resends for redeliveries. Its keys include the headers.
	if out.ID != m.ID || m.Context[propResendOf] != "" {
		out.Headers[HeaderFairleadID] = out.ID
	}
	if m.Redelivered {
		out.Headers[headerRedelivered] = "true"
	}
	if name := m.Body().Name; name != "" {
		out.Headers[headerPartName] = name
	}
	return out, nil
}

// Includes reports whether the port's headers setting selects a context property.
func (m *Message) Includes(property string) bool { return m.include == nil || m.include(property) }

// addProperty adds a context property to an outgoing message as a header or an annotation.
func (m *Message) addProperty(name string, context map[string]string) {
	const noHistory = "a forwarded message does not inherit RabbitMQ's dead-letter history"
	header, isHeader := strings.CutPrefix(name, propHeader)
	annotation, isAnnotation := strings.CutPrefix(name, propAnnotation)
	switch {
	case name == propDuplicateID:
		m.Headers[headerDuplicateID] = context[name]
	case isHeader && describesHop(header):
	case isHeader && isBrokerHeader(header):
		m.Drop("header "+header, noHistory)
	case isHeader:
		m.Headers[header] = Typed(context[name], context[propHeaderType+header])
	case isAnnotation && isBrokerHeader(annotation):
		m.Drop("annotation "+annotation, noHistory)
	case isAnnotation:
		if m.Annotations == nil {
			m.Annotations = map[string]any{}
		}
		m.Annotations[annotation] = Typed(context[name], context[propAnnotationType+annotation])
	case !isReserved(name) && !IsTraceProperty(name), receivedAs[name] != "":
		m.Headers[headerContext+name] = context[name]
	}
}

// describesHop reports whether a header belongs to the previous hop rather than to the message.
// Nats- headers are instructions for JetStream; the ID in Nats-Msg-Id is kept as the source ID.
func describesHop(header string) bool {
	return strings.HasPrefix(header, headerOwn) || strings.HasPrefix(header, "Nats-") || countsDeliveries(header) || header == "x-stream-offset"
}

// isReserved reports whether a context property belongs to the runtime, this adapter or the registry step.
func isReserved(property string) bool {
	return strings.HasPrefix(property, propPrefix) || strings.HasPrefix(property, runtimePrefix) || itemcontext.IsRegistryResult(property)
}

// isBrokerHeader reports whether RabbitMQ uses the header to count deliveries or to record
// dead-lettering. A forwarded message is a new message and must not inherit that history.
func isBrokerHeader(header string) bool {
	header = strings.ToLower(header)
	return header == "x-death" || header == "x-opt-deaths" || countsDeliveries(header) ||
		strings.HasPrefix(header, "x-first-death-") || strings.HasPrefix(header, "x-last-death-")
}

func countsDeliveries(header string) bool {
	return header == "x-delivery-count" || header == "x-acquired-count"
}

// decode returns the context of a received message. Fairlead-Context- and Fairlead-Property-
// headers are restored to their original properties, and all others become queue.header.NAME.
// Fairlead-Context- headers set reserved properties only through [RestoreOrigin].
func decode(m *Message) map[string]string {
	context := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(m.Headers)) {
		value := m.Headers[name]
		property, ours := strings.CutPrefix(name, headerContext)
		switch {
		case ours && isReserved(property):
			RestoreOrigin(context, property, Text(value))
		case ours:
			context[validUTF8(property)] = Text(value)
		case !restoreField(context, name, value):
			m.putTyped(context, propHeader, propHeaderType, name, value)
		}
	}
	for name, value := range m.Annotations {
		m.putTyped(context, propAnnotation, propAnnotationType, name, value)
	}
	for name, value := range map[string]string{
		propMessageID: cmp.Or(m.ID, m.Place), propMessageIDType: m.IDType, propDestination: m.Destination,
	} {
		if value != "" {
			context[name] = validUTF8(value)
		}
	}
	for _, f := range fields {
		if text := f.get(m); text != "" {
			context[propPrefix+f.name] = text
		}
	}
	return context
}

// restoreField sets a standard property from its Fairlead-Property- header. It returns false for
// any other header, and for an invalid value.
func restoreField(context map[string]string, header string, value any) bool {
	name, ok := strings.CutPrefix(header, headerProperty)
	if !ok {
		return false
	}
	i := slices.IndexFunc(fields, func(f field) bool { return f.name == name })
	if i < 0 || fields[i].set(&Message{}, Text(value)) != nil {
		return false
	}
	context[propPrefix+name] = Text(value)
	return true
}

// putTyped adds a value's text and, unless it is a string, its type to the context.
func (m *Message) putTyped(context map[string]string, prefix, typePrefix, name string, value any) {
	name = validUTF8(name)
	context[prefix+name] = Text(value)
	if isBrokerHeader(name) { // never forwarded
		return
	}
	if description, ok := TypeOf(value); !ok {
		m.Drop("type of "+prefix+name, "the value is nested too deeply or has an unsupported type, so only its text is kept")
	} else if description != "" {
		context[typePrefix+name] = description
	}
}

// HeaderBytes estimates the encoded size of the message's headers.
func (m *Message) HeaderBytes() int {
	n := len(m.ID) + len(m.CorrelationID) + len(m.ReplyTo) + len(m.ContentType) +
		len(m.ContentEncoding) + len(m.Type) + len(m.Subject) + len(m.To) + len(m.AppID) + len(m.UserID)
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
