// Package brokers runs nodes between real brokers, whose own Java clients send and count the messages.
package brokers
