package queuetest

import (
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// AMQPLocation lets tests refer to an item by its key without the digest, such as "id:17".
type AMQPLocation struct {
	*adaptertest.Handler
	t    testing.TB
	keys sync.Map // full keys by short key
}

// StartAMQPLocation starts a handler with one receive location.
func StartAMQPLocation(t testing.TB, e adaptertest.Endpoint) *AMQPLocation {
	t.Helper()
	return &AMQPLocation{Handler: adaptertest.Start(t, Adapter(), e), t: t}
}

// WithoutDigest returns the short form of an item's key.
func WithoutDigest(key string) string {
	key, _, _ = strings.Cut(key, "#")
	return key
}

// find returns an item that is being offered.
func (l *AMQPLocation) find(location, key string) (item adaptertest.Item, ok bool) {
	for _, item := range l.Items(location) {
		if item.Key == key || WithoutDigest(item.Key) == key {
			l.keys.Store(key, item.Key)
			return item, true
		}
	}
	return item, false
}

// fullKey also knows the items that are no longer offered.
func (l *AMQPLocation) fullKey(location, key string) string {
	l.find(location, key)
	if full, ok := l.keys.Load(key); ok {
		return full.(string)
	}
	return key
}

// WaitItem waits until the item with a short or full key is offered.
func (l *AMQPLocation) WaitItem(location, key string) (item adaptertest.Item) {
	l.t.Helper()
	await.Until(l.t, "item "+key+" is offered", func() (ok bool) {
		item, ok = l.find(location, key)
		return ok
	})
	return item
}

// Take is like Handler.Take, but also accepts a short key.
func (l *AMQPLocation) Take(location, key string) (*adaptertest.Content, error) {
	return l.Handler.Take(location, l.fullKey(location, key))
}

// Settle is like Handler.Settle, but also accepts a short key.
func (l *AMQPLocation) Settle(location, key string, v sdk.Verdict) error {
	return l.Handler.Settle(location, l.fullKey(location, key), v)
}

// Suspend is like Handler.Suspend, but also accepts a short key.
func (l *AMQPLocation) Suspend(location, key, reason string) error {
	return l.Handler.Suspend(location, l.fullKey(location, key), reason)
}

// Recall is like Handler.Recall, but also accepts a short key.
func (l *AMQPLocation) Recall(location, key string) error {
	return l.Handler.Recall(location, l.fullKey(location, key))
}

// KeysOf returns the message IDs in the keys of the items, separated by spaces.
func KeysOf(items []adaptertest.Item) string {
	keys := make([]string, len(items))
	for i, item := range items {
		keys[i] = strings.TrimPrefix(WithoutDigest(item.Key), "id:")
	}
	return strings.Join(keys, " ")
}
