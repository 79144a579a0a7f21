package mq

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// Encoder is a Broker whose outgoing messages have a layout of their own.
type Encoder interface {
	// Encode returns the outgoing message without its body. include selects the context
	// properties to send as headers. An error is permanent.
	Encode(m *sdk.Message, include func(name string) bool) (*Message, error)
}

// Decoder is a Broker whose messages may need converting before the runtime gets them. Item keys
// and dead letters are made from the original.
type Decoder interface {
	// Decode returns a converted copy of m, with Unfit set if the conversion fails.
	Decode(m *Message) *Message
}

func (s *Source) decoded(m *Message) *Message {
	if d, ok := s.broker.(Decoder); ok {
		return d.Decode(m)
	}
	return m
}

// SizeChecker is a Sender that knows the exact size of a message.
type SizeChecker interface {
	// CheckSize returns an sdk.TooLarge error if m cannot have a body of this size.
	CheckSize(m *Message, bodySize int64) error
}

// Checker is a Broker that checks an endpoint's settings itself. Its methods are used instead of
// Look, so Receive must verify the dead-letter queue.
type Checker interface {
	ExamineSource(ctx context.Context, x *sdk.Examination) error
	ExamineSink(ctx context.Context, x *sdk.Examination) error
}

// DryRunner is a Broker whose Receive or Send can fail after Look has succeeded. Its methods take those
// further steps for an examination. They must not move a message or disturb a running endpoint.
type DryRunner interface {
	DryRunReceive(ctx context.Context, ordered bool) error
	DryRunSend(ctx context.Context, to Target) error
}

// closeBroker closes a Broker that shares one connection among its receivers, senders and browsers.
func closeBroker(b Broker) error {
	if c, ok := b.(io.Closer); ok {
		return c.Close()
	}
	return nil
}

// disconnected marks err as sdk.Disconnected without hiding an existing mark's details.
func disconnected(err error) error {
	if sdk.IsDisconnected(err) {
		return err
	}
	return sdk.Disconnected(err)
}

// IsStandardProperty reports whether a context property is a standard message property, such as
// queue.reply_to, and has a valid value.
func IsStandardProperty(name, value string) bool {
	name, ok := strings.CutPrefix(name, propPrefix)
	i := slices.IndexFunc(fields, func(f field) bool { return f.name == name })
	return ok && i >= 0 && fields[i].set(&Message{}, value) == nil
}
