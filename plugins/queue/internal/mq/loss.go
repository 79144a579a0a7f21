package mq

import (
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
)

// Transient returns the error for a non-durable queue.
func Transient(queue string) error {
	return fmt.Errorf("queue %q is transient and loses its messages when the broker restarts; use a durable queue, or set allow_loss: true", queue)
}

// AutoDeleted returns the error for an auto-delete queue.
func AutoDeleted(queue string) error {
	return fmt.Errorf("queue %q is auto-delete and loses its messages when the last consumer disconnects; recreate it without auto-delete, or set allow_loss: true", queue)
}

// Stream returns the error for a location that reads a RabbitMQ stream.
func Stream(queue string) error {
	return fmt.Errorf("queue %q is a stream, so the location would skip every message published while it is not connected; use a quorum queue, or set allow_loss: true", queue)
}

// QueueArguments are the arguments that a RabbitMQ queue was declared with. RabbitMQ does not
// reveal policies to AMQP clients.
type QueueArguments map[string]any

// IsStream reports whether the queue is a stream.
func (a QueueArguments) IsStream() bool { return a["x-queue-type"] == "stream" }

// Capacity returns the queue's size limit in bytes, or 0.
func (a QueueArguments) Capacity() int64 {
	limit, _ := strconv.ParseInt(Text(a["x-max-length-bytes"]), 10, 64)
	return limit
}

// CheckRetention returns an error if a port must not send to the queue, because it discards unread
// messages.
func (a QueueArguments) CheckRetention(queue string) error {
	unread := maps.Clone(a)
	delete(unread, "x-delivery-limit") // it applies to messages that a consumer has refused
	if text := unread.Warning(queue, false); text != "" {
		return errors.New(text)
	}
	return nil
}

// Warning describes the arguments that make the broker discard messages, or returns "". They do not
// stop a location, which would only lose more. deadLetters is true for its dead_letter_queue.
func (a QueueArguments) Warning(queue string, deadLetters bool) string {
	if a.IsStream() {
		if deadLetters {
			return fmt.Sprintf("dead_letter_queue %q is a stream, from which messages cannot be resumed; use a quorum queue", queue)
		}
		return "" // a stream is meant to expire its messages
	}
	names := []string{"x-expires"} // deletes the queue without dead-lettering
	if _, caught := a["x-dead-letter-exchange"]; !caught {
		names = append(names, "x-message-ttl")
		if !strings.HasPrefix(Text(a["x-overflow"]), "reject-publish") {
			names = append(names, "x-max-length", "x-max-length-bytes")
		}
		// Dead letters are renewed before they reach a limit above renewAfter.
		if limit, err := strconv.Atoi(Text(a["x-delivery-limit"])); err == nil && limit >= 0 && (!deadLetters || limit <= renewAfter) {
			names = append(names, "x-delivery-limit")
		}
	}
	var found []string
	for _, name := range names {
		if value, set := a[name]; set {
			found = append(found, name+"="+Text(value))
		}
	}
	if len(found) == 0 {
		return ""
	}
	return fmt.Sprintf("queue %q can discard messages because of %s; remove the setting, add a dead-letter exchange (except for x-expires), or set allow_loss: true",
		queue, strings.Join(found, " and "))
}
