package main

import (
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// amqpLocation lets tests refer to an item by its key without the digest, such as "id:17".
type amqpLocation struct {
	*adaptertest.Handler
	t    testing.TB
	keys sync.Map // full keys by short key
}

func startAMQPLocation(t testing.TB, e adaptertest.Endpoint) *amqpLocation {
	t.Helper()
	return &amqpLocation{Handler: adaptertest.Start(t, adapter(), e), t: t}
}

func withoutDigest(key string) string {
	key, _, _ = strings.Cut(key, "#")
	return key
}

// find returns an item that is being offered.
func (l *amqpLocation) find(location, key string) (item adaptertest.Item, ok bool) {
	for _, item := range l.Items(location) {
		if item.Key == key || withoutDigest(item.Key) == key {
			l.keys.Store(key, item.Key)
			return item, true
		}
	}
	return item, false
}

// fullKey also knows the items that are no longer offered.
func (l *amqpLocation) fullKey(location, key string) string {
	l.find(location, key)
	if full, ok := l.keys.Load(key); ok {
		return full.(string)
	}
	return key
}

func (l *amqpLocation) WaitItem(location, key string) (item adaptertest.Item) {
	l.t.Helper()
	waitFor(l.t, "item "+key+" is offered", func() (ok bool) {
		item, ok = l.find(location, key)
		return ok
	})
	return item
}

func (l *amqpLocation) Take(location, key string) (*adaptertest.Content, error) {
	return l.Handler.Take(location, l.fullKey(location, key))
}

func (l *amqpLocation) Settle(location, key string, v sdk.Verdict) error {
	return l.Handler.Settle(location, l.fullKey(location, key), v)
}

func (l *amqpLocation) Suspend(location, key, reason string) error {
	return l.Handler.Suspend(location, l.fullKey(location, key), reason)
}

func (l *amqpLocation) Recall(location, key string) error {
	return l.Handler.Recall(location, l.fullKey(location, key))
}
