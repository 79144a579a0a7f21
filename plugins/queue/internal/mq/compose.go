package mq

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/sdk"
)

// Composition is what a port sets on its messages, in place of what they came with.
type Composition struct {
	Values []Value
	// Body is the kind of every body, or nil to keep each message's own.
	Body *BodyKind
}

// Value is a header or a standard property that comes from a template.
type Value struct {
	// Setting names the port's property, for errors.
	Setting string
	// Property is the context property that represents the value, such as queue.header.NAME.
	Property string
	Template sdk.Template
	// Type is a header's [TypeOf]. By default, a lone placeholder keeps its property's type.
	Type string
}

// Check returns an error if the value cannot be this text. The error completes "the value ...", and
// does not quote the text, which may be a secret.
func (v Value) Check(text string) error {
	if _, ok := parseScalar(v.Type, text); v.Type != "" && !ok {
		return fmt.Errorf("must be of the type %s", v.Type)
	}
	for _, f := range fields {
		if propPrefix+f.name != v.Property {
			continue
		}
		if err := f.set(&Message{}, text); err != nil {
			return fmt.Errorf("must be %w", err)
		}
	}
	return nil
}

// IsReservedHeader reports whether a header belongs to Fairlead or to a broker, and is never forwarded.
func IsReservedHeader(name string) bool {
	lower := strings.ToLower(name)
	return strings.HasPrefix(lower, "fairlead-") || strings.HasPrefix(lower, "nats-") || describesHop(name) || isBrokerHeader(name)
}

// sets reports whether the composition sets a context property.
func (c Composition) sets(property string) bool {
	if property == propBodyKind {
		return c.Body != nil
	}
	return slices.ContainsFunc(c.Values, func(v Value) bool { return property == v.Property || property == typeProperty(v.Property) })
}

// compose applies a composition. Templates see the message as it reached the port.
func (d *draft) compose(c Composition) error {
	for _, v := range c.Values {
		text, err := v.expand(d.origin)
		if err != nil {
			return fmt.Errorf("%s: %w", v.Setting, err)
		}
		switch v.Property {
		case propContentType:
			if d.origin.Body().ContentType != claimType {
				d.edit().Body().ContentType = text
				d.remove(propHeader + "Content-Type")
			}
			continue
		case propReplyTo:
			d.remove(itemcontext.JMSReplyKind)
		case propCorrelationID:
			d.remove(itemcontext.KafkaCorrelation)
		case itemcontext.SpringReplyTopic:
			if !c.sets(itemcontext.SpringReplyPartition) {
				d.remove(itemcontext.SpringReplyPartition) // it belongs to the other topic
			}
		case propTimeToLive:
			d.remove(propExpiresAt) // it would take precedence
		}
		d.setTyped(v.Property, text, v.typeIn(d.origin))
	}
	if c.Body != nil {
		return d.setBodyKind(*c.Body)
	}
	return nil
}

func (v Value) expand(m *sdk.Message) (string, error) {
	id, _ := uuid.Parse(m.ID)
	made := time.Unix(id.Time().UnixTime()) // the same on every attempt
	text, err := v.Template.ExpandFunc(m, made, func(_, _, value string) (string, error) { return value, nil })
	if err != nil {
		return "", err
	}
	if err := v.Check(text); err != nil {
		return "", fmt.Errorf("the value %w", err)
	}
	return text, nil
}

func (v Value) typeIn(m *sdk.Message) string {
	names := v.Template.Properties()
	if v.Type == "" && len(names) == 1 && slices.Equal(v.Template.Literals(), []string{"", ""}) {
		return m.Context[typeProperty(names[0])]
	}
	return v.Type
}

func (d *draft) setBodyKind(kind BodyKind) error {
	body := d.origin.Body()
	received := BodyKind(d.origin.Context[propBodyKind])
	if received == BodyNull && body.Size == 0 {
		return nil // a tombstone must stay one
	}
	if kind == BodyText && !canHaveEncoding(body, "utf-8") {
		if received == BodyValue || received == BodySequence {
			return errors.New("the port has body: text, but the message is a map or list; set body: json on its location")
		}
		return errors.New("the port has body: text, but the content is not UTF-8; convert it with the charset step, or set body: bytes")
	}
	d.remove(propBodyKind)
	d.remove(propAnnotation + "x-opt-jms-msg-type")
	if kind != BodyBytes {
		d.set(propBodyKind, string(kind))
	}
	return nil
}
