package mq

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// deadQueue is a dead-letter queue that redelivers a message when its lock is lost.
type deadQueue struct {
	Broker
	waiting, deleted []*Message
}

func dead(key string, number int64) *Message {
	return &Message{Number: number, Headers: map[string]any{headerDeadKey: key}}
}

func (q *deadQueue) Shelf(context.Context, string) (Browser, error) { return q, nil }
func (q *deadQueue) Return(context.Context, *Message) error         { return nil }
func (q *deadQueue) Lost() <-chan struct{}                          { return nil }
func (q *deadQueue) Close()                                         {}

func (q *deadQueue) Next(context.Context) (*Message, error) {
	if len(q.waiting) == 0 {
		return nil, nil
	}
	m := q.waiting[0]
	q.waiting = q.waiting[1:]
	return m, nil
}

func (q *deadQueue) Accept(_ context.Context, m *Message) error {
	q.deleted = append(q.deleted, m)
	return nil
}

// A search can outlast the locks on the dead letters it holds. A redelivered dead letter is not
// a copy and must not be deleted.
func TestSearchDeletesOnlyCopies(t *testing.T) {
	copied := dead("b", 4)
	q := &deadQueue{waiting: []*Message{dead("a", 1), dead("b", 2), dead("a", 1), copied, dead("c", 5)}}
	s := NewSource(q, SourceConfig{DeadLetters: "dead", Timeout: time.Minute}, sdk.Env{})
	if _, err := s.Recall(t.Context(), "c"); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(q.deleted, []*Message{copied}) {
		t.Errorf("%d messages were deleted, want only the copy", len(q.deleted))
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
