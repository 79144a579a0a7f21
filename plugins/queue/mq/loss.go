package mq

import "fmt"

// Transient returns the error for a non-durable queue.
func Transient(queue string) error {
	return fmt.Errorf("queue %q is transient and loses its messages when the broker restarts; use a durable queue, or set allow_loss: true", queue)
}

// AutoDeleted returns the error for an auto-delete queue.
func AutoDeleted(queue string) error {
	return fmt.Errorf("queue %q is auto-delete and loses its messages when the last consumer disconnects; recreate it without auto-delete, or set allow_loss: true", queue)
}
