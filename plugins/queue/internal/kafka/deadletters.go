package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// maxIndexed limits the dead-letter index. Each entry takes about 200 bytes.
const maxIndexed = 100_000

// deadLetterIndex holds the places of dead letters, so that resuming many messages reads their
// topic only once.
type deadLetterIndex struct {
	// token is held during a search, and guards places.
	token  chan struct{}
	places map[string]string
}

// FetchDeadLetter implements mq.DeadLetterStore.
func (b *broker) FetchDeadLetter(ctx context.Context, topic, header, key string) (*mq.Message, error) {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout+b.cfg.Servers.Timeout)
	defer cancel()
	index := &b.deadLetters
	select {
	case index.token <- struct{}{}:
		defer func() { <-index.token }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if place, ok := index.places[key]; ok {
		if m, err := b.Fetch(ctx, place); m != nil || err != nil {
			return m, err
		}
	}
	index.places = map[string]string{}
	var found *mq.Message
	err := b.scan(ctx, topic, func(r *kgo.Record) (more bool) {
		for _, h := range r.Headers {
			if h.Key != header {
				continue
			}
			if found == nil && string(h.Value) == key {
				found = fromRecord(r)
			}
			if len(index.places) < maxIndexed {
				index.places[string(h.Value)] = placeOf(r)
			}
		}
		return found == nil || len(index.places) < maxIndexed
	})
	if found == nil && err != nil {
		return nil, fmt.Errorf("search topic %q: %w", topic, err)
	}
	return found, nil
}
