package mq

import (
	"context"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Broker is implemented by each driver. A context applies only to the call, not to the lifetime
// of the result. Errors appear in the endpoint's status, so they should suggest a fix.
type Broker interface {
	// Receive starts consuming the location's queue, with at most limit unsettled messages. If
	// ordered is set, no other consumer may get the next message until the current one is
	// settled. Receive fails if the broker cannot guarantee this.
	Receive(ctx context.Context, limit int, ordered bool) (Receiver, error)
	// Send opens a connection for publishing to one target.
	Send(ctx context.Context, to Target) (Sender, error)
	// Shelf opens a Browser on a queue.
	Shelf(ctx context.Context, queue string) (Browser, error)
	// Look describes the target without changing anything.
	Look(ctx context.Context, at Target) (string, error)
}

// Target is a destination for messages.
type Target struct {
	// Queue is a queue name or an AMQP 1.0 address.
	Queue string
	// Exchange and RoutingKey are set instead of Queue if an exchange routes the messages.
	Exchange, RoutingKey string
	// Topic means that an AMQP 1.0 address is a topic.
	Topic bool
	// Reply means that a request has named the target, which may be temporary; see [Target.Refused].
	// If its address can also mean EXCHANGE/KEY, then Queue, Exchange and RoutingKey are all set.
	Reply bool
	// Templated means that each message chooses the topic, subject or routing key; see [Destinations].
	// For Broker.Look, such a target without a queue or an exchange stands for the broker itself.
	Templated bool
	// Partition is the Kafka partition that a requester reads, if HasPartition is set.
	Partition    int32
	HasPartition bool
}

// IsPerMessage reports whether a message has chosen the target, so that a refusal concerns only that message.
func (t Target) IsPerMessage() bool { return t.Reply || t.Templated }

// Refused classifies the error for a target that the broker does not have, or denies to the user. A
// port waits for its own target. Any other concerns one message, and may be gone for good.
func (t Target) Refused(err error) error {
	switch {
	case t.Reply:
		return sdk.Permanent(fmt.Errorf("the broker refused the reply-to address: %w", err))
	case t.Templated:
		return sdk.Permanent(err)
	}
	return sdk.Disconnected(err)
}

// Receiver is a connection to a queue. Its messages are held until they are accepted, rejected or
// returned. If the connection ends, the broker delivers the held messages again.
type Receiver interface {
	// Next waits for a message. Unless ctx is done, an error means that the receiver is lost.
	Next(ctx context.Context) (*Message, error)
	// Accept removes a message from the queue. It returns nil only after the broker's confirmation.
	// After an error the receiver is lost, and the broker may deliver the message again.
	Accept(ctx context.Context, m *Message) error
	// Reject removes a message and applies the broker's rules for rejected messages.
	Reject(ctx context.Context, m *Message) error
	// Return requeues a message.
	Return(m *Message)
	// Stop stops consuming. Messages that Next has not returned are requeued.
	Stop(ctx context.Context)
	// Lost is closed when the connection has ended.
	Lost() <-chan struct{}
	// Close closes the connection. It returns within a few seconds.
	Close()
}

// Sender is a connection for sending. It is safe for concurrent use.
type Sender interface {
	// Publish returns nil only after the broker confirms that the message is stored for a
	// consumer. Errors are classified as for sdk.Sink.Send. The call is limited by
	// Servers.Timeout, unless the message was already written to a broker that is blocking
	// publishers.
	Publish(ctx context.Context, m *Message) error
	// Largest returns the broker's message size limit in bytes, or 0 if unknown.
	Largest() int64
	// Lost is closed when the connection is no longer usable.
	Lost() <-chan struct{}
	// Close closes the connection. It returns within a few seconds.
	Close()
}

// Browser scans a queue. A message returned by Next is hidden from other consumers until it is
// requeued or the browser is closed.
type Browser interface {
	// Next returns the next message, or nil if none is available.
	Next(ctx context.Context) (*Message, error)
	// Accept removes a message from the queue, as Receiver does.
	Accept(ctx context.Context, m *Message) error
	// Return requeues a message, so that Next returns it again.
	Return(ctx context.Context, m *Message) error
	// Lost is closed when the connection has ended, which requeues all messages.
	Lost() <-chan struct{}
	// Close closes the browser. It returns within a few seconds.
	Close()
}

// Store is a Broker that retains acknowledged messages.
type Store interface {
	// Fetch returns the message with this Place, or nil if the broker has deleted the message.
	Fetch(ctx context.Context, place string) (*Message, error)
}

// DeadLetterStore is a Store that can search its dead letters without consuming them.
type DeadLetterStore interface {
	// FetchDeadLetter returns a message in queue whose header has the value key, or nil. It applies
	// its own timeout.
	FetchDeadLetter(ctx context.Context, queue, header, key string) (*Message, error)
}

// Message is a message with the properties that all brokers have in common.
type Message struct {
	// ID is the message ID set by the sender, if any.
	ID string
	// Place is the message's position in the broker's storage, if the broker has stable positions.
	Place string

	CorrelationID, ReplyTo, ContentType string
	// Destination is the queue, topic or routing key that the message was published to. An outgoing
	// message has it if its target is templated.
	Destination string
	// Priority is nil if the sender did not set one.
	Priority *uint8
	// TimeToLive is how long the broker keeps the message. Zero means forever.
	TimeToLive time.Duration
	// GroupID, GroupSequence and ReplyToGroupID are the AMQP 1.0 session fields.
	GroupID, ReplyToGroupID string
	GroupSequence           *uint32
	// ContentEncoding, Type, Subject, To, AppID and UserID are the AMQP properties of the same names.
	ContentEncoding, Type, Subject, To, AppID, UserID string
	// Timestamp is the sender's creation time, and ExpiresAt an absolute expiry. Both may be zero.
	Timestamp, ExpiresAt time.Time
	// IDType and CorrelationType are the [TypeOf] of IDs that are not strings.
	IDType, CorrelationType string
	// SourceID is the ID that an outgoing message had at the broker it came from, or nil.
	SourceID any
	// Headers and Annotations hold broker-neutral values; see values.go. Only AMQP 1.0 has
	// annotations.
	Headers, Annotations map[string]any
	// BodyKind is the form of Body.
	BodyKind BodyKind
	// Key, Context and PartName are set by a driver whose messages have a layout of their own. They
	// replace the values that this package derives from the other fields.
	Key, PartName string
	Context       map[string]string
	// Record names the record that the message is a version of. The default is GroupID.
	Record string
	// Arrived, Rewound, StableID and Restored are as in [sdk.Item].
	Arrived, Rewound   time.Time
	StableID, Restored bool
	// Properties are context properties that the driver sets.
	Properties map[string]string
	Body       []byte
	// Unfit, if set, is the reason why the body cannot be delivered.
	Unfit error
	// Truncated means that only the broker has the whole body. A suspension then rejects the message,
	// so that the broker dead-letters the original.
	Truncated bool
	// Number is the broker's sequence number for the message, or 0. It distinguishes a
	// redelivery from a copy.
	Number int64
	// Deliveries is the number of previous deliveries, if the broker counts them.
	Deliveries int64
	// Uncounted means that the broker has delivered the message before, and hides how often.
	Uncounted bool
	// Fresh means that the broker has never delivered the message before. False means unknown.
	Fresh bool
	// Held is canceled if the broker reassigns the message to another consumer while the
	// connection is up. It is nil if that cannot happen.
	Held context.Context
	// Answer is the broker's confirmation of an outgoing message, for the history. The driver sets it
	// before it reports success.
	Answer string
	// Raw is private to the driver.
	Raw any

	// origin and include are the arguments of encode, for an outgoing message.
	origin  *sdk.Message
	include func(name string) bool
	// composition is what the port has set.
	composition Composition
	// dropped is the result of Drop, for a received message.
	dropped []sdk.Dropped
}
