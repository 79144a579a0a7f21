package mq

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/sdk"
)

// Log is a Store that sets [Message].Key itself and fetches messages by that key. Its Shelf
// returns a [Scanner].
type Log interface {
	Store
	// CheckKey returns an error if the location cannot resume the message with this key.
	CheckKey(key string) error
}

// Scanner is a Browser that reads a dead-letter queue without hiding its messages. Next returns
// the original messages, with their Key. Other programs' messages have no Key.
type Scanner interface {
	Browser
	// Refresh is called before each search. It closes Lost if the queue has been replaced.
	Refresh(ctx context.Context) error
	// Reread returns the message with the Number of m, or nil if it has been deleted.
	Reread(ctx context.Context, m *Message) (*Message, error)
}

// recallFromLog looks for a dead letter and then for the original, because the message may have
// been suspended before the location had a dead-letter queue.
func (s *Source) recallFromLog(ctx context.Context, log Log, key string) (sdk.Delivery, error) {
	if err := log.CheckKey(key); err != nil {
		return sdk.Delivery{}, sdk.Permanent(err)
	}
	if s.cfg.DeadLetters != "" {
		m, err := s.deadLetters.find(ctx, key)
		if err != nil {
			return sdk.Delivery{}, disconnected(fmt.Errorf("find dead letter for message %s: %w", key, err))
		}
		if m != nil {
			return s.resumed(idOf(m), m), nil
		}
	}
	return s.recallStored(ctx, log, keyPlace+key)
}
