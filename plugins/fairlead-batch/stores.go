package main

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// stores lets the sink and the source of a store share one writer.
type stores struct {
	mu   sync.Mutex
	open map[string]*sharedStore
}

type sharedStore struct {
	store  *batchstore.Store
	source atomic.Pointer[sdk.Env] // notified when a batch closes

	all   *stores
	name  string
	users int // guarded by all.mu
}

func (all *stores) acquire(name string) *sharedStore {
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.open[name]
	if s == nil {
		s = &sharedStore{all: all, name: name}
		s.store = batchstore.New(name, protocol.ReadQueueAccess, s.notify)
		if all.open == nil {
			all.open = map[string]*sharedStore{}
		}
		all.open[name] = s
	}
	s.users++
	return s
}

func (s *sharedStore) notify() {
	if env := s.source.Load(); env != nil {
		env.Changed()
	}
}

// Examine does not open the store, because that would fence the owner's writer.
func (s *sharedStore) Examine(_ context.Context, x *sdk.Examination) error {
	x.Step("settings", "batches are stored on the cluster's queue servers as "+s.name)
	return nil
}

func (s *sharedStore) Close() error {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	if s.users--; s.users == 0 {
		delete(s.all.open, s.name)
		s.store.Close()
	}
	return nil
}
