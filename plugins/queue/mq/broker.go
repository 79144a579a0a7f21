// Package mq carries messages between Fairlead and brokers that have queues, whatever
// protocol they speak.
//
// The package decides when a message is removed from its queue, how messages are identified, where
// suspended messages are stored and how they are resumed, and which errors prove that a message has
// not arrived. A driver implements [Broker] for one protocol.
package mq

import (
	"context"
	"time"
)

// Broker is implemented by the drivers. A context bounds the call only, not the life of the result.
// The errors appear in the endpoint's status and name the remedy.
type Broker interface {
	// Receive starts to receive from the location's queue, with at most `most` unsettled messages.
	// If ordered is set, no other consumer may get the next message before the current message is
	// settled; Receive fails if the broker cannot guarantee this.
	Receive(ctx context.Context, most int, ordered bool) (Receiver, error)
	// Send opens a connection for messages to one target.
	Send(ctx context.Context, to Target) (Sender, error)
	// Shelf opens a queue for a search.
	Shelf(ctx context.Context, queue string) (Shelf, error)
	// Look describes the target without changing anything.
	Look(ctx context.Context, at Target) (string, error)
}

// Target is the destination of messages.
type Target struct {
	// Queue is a queue, or an address of AMQP 1.0.
	Queue string
	// Exchange and RoutingKey are set instead of Queue if an exchange routes the messages.
	Exchange, RoutingKey string
}

// Receiver is a connection to a queue. Its messages are held until they are accepted, rejected or
// returned. If the connection ends, the broker delivers the held messages again.
type Receiver interface {
	// Next waits for a message. An error says that the receiver is lost, unless ctx ended.
	Next(ctx context.Context) (*Message, error)
	// Accept removes a message from the queue. It returns nil only after the broker's confirmation.
	// After an error the receiver is lost, and the broker may deliver the message again.
	Accept(ctx context.Context, m *Message) error
	// Reject removes a message and applies the broker's rules for rejected messages.
	Reject(ctx context.Context, m *Message) error
	// Return gives a message back to the queue.
	Return(m *Message)
	// Stop ends the receiving. Messages that Next has not returned go back to the queue.
	Stop(ctx context.Context)
	// Lost is closed when the connection has ended.
	Lost() <-chan struct{}
	// Close ends the connection, within a few seconds.
	Close()
}

// Sender is a connection for sending. It is safe for concurrent use.
type Sender interface {
	// Publish returns nil only after the broker has confirmed that the message is stored for a
	// consumer. Errors are marked like the errors of sdk.Sink.Send. The driver bounds the call by
	// Servers.Timeout, but waits longer for a broker that has the message and takes none at the
	// moment.
	Publish(ctx context.Context, m *Message) error
	// Largest is the broker's limit for the size of a message in bytes; 0: unknown.
	Largest() int64
	// Lost is closed when the connection cannot be used any more.
	Lost() <-chan struct{}
	// Close ends the connection, within a few seconds.
	Close()
}

// Shelf is a search through a queue. Other consumers do not see a message that Next has returned,
// until the message is returned or the search ends.
type Shelf interface {
	// Next returns the next message, nil if there is none now.
	Next(ctx context.Context) (*Message, error)
	// Accept removes a message from the queue, as Receiver does.
	Accept(ctx context.Context, m *Message) error
	// Return puts a message back: Next returns it again.
	Return(ctx context.Context, m *Message) error
	// Lost is closed when the connection has ended; all messages are in the queue again.
	Lost() <-chan struct{}
	// Close ends the search, within a few seconds.
	Close()
}

// Store is a Broker that keeps messages after they were acknowledged.
type Store interface {
	// Fetch returns the message with this Place, or nil if the broker has deleted the message.
	Fetch(ctx context.Context, place string) (*Message, error)
}

// Message is a message with the properties that all brokers have in common.
type Message struct {
	// ID is the message ID that the sender has set, if any.
	ID string
	// Place identifies the message by its position in the broker's storage, if messages have one.
	Place string

	CorrelationID, ReplyTo, ContentType string
	// Destination is the queue, topic or routing key that the message was published to.
	Destination string
	// Priority is nil if the sender has set none.
	Priority *uint8
	// TimeToLive is the time after which the broker drops the message; 0: never.
	TimeToLive time.Duration
	// GroupID, GroupSequence and ReplyToGroupID are the message's place in a session of AMQP 1.0.
	GroupID, ReplyToGroupID string
	GroupSequence           *uint32
	// Headers have values of the protocol's types.
	Headers map[string]any
	// Properties are context properties that the driver sets.
	Properties map[string]string
	Body       []byte
	// Unfit is set if the body cannot be delivered, and says why.
	Unfit error
	// Number is the broker's own number of the message, 0 if messages have none. It tells the same
	// message, handed out again, from a copy.
	Number int64
	// Deliveries is how often the broker has handed the message out before, if it counts that.
	Deliveries int64
	// Held ends when the broker delivers the message to another consumer although the connection is
	// up; nil: this cannot happen.
	Held context.Context
	// Raw belongs to the driver.
	Raw any
}
