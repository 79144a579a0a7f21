// Package queues tests embedded queues, and the content that `keep: cluster` stores in them, with the
// built programs. Tests against external brokers are in integration/adapters.
package queues
