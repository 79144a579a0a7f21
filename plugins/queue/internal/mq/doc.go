// Package mq implements the protocol-independent part of the queue adapter.
//
// The package decides when a message is removed from its queue, how messages are identified, where
// suspended messages are stored and how they are resumed, and which errors prove that a message has
// not arrived. A driver implements [Broker] for one protocol.
//
// # Headers
//
// A message's ID at the broker is its delivery ID. Fairlead's message ID is in Fairlead-Id on JetStream.
// AMQP and Kafka ports send it as Fairlead-Message-Id if the two differ. In that case, for a resend and
// with keep_message_id, they also send the delivery ID as Fairlead-Id.
//
// A dead letter gains Fairlead-Dead-Letter-Message-Id. With the same prefix, JetStream adds Stream,
// Subject and Sequence, and the other brokers add Reason, Key, Location and Queue.
//
// Kafka's headers are sorted by name, and repeated ones keep their order. The records of a split message
// have their number appended to message-id, as in ID/7.
package mq
