package mq

import "fmt"

// Transient returns the refusal of a queue that the broker keeps in memory only.
func Transient(queue string) error {
	return fmt.Errorf("queue %q is transient, so its messages are lost when the broker restarts: make it durable, or set allow_loss: true", queue)
}

// AutoDeleted returns the refusal of a queue that deletes itself.
func AutoDeleted(queue string) error {
	return fmt.Errorf("queue %q is deleted with its messages when the last consumer leaves (auto-delete): make one that stays, or set allow_loss: true", queue)
}
