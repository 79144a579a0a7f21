// Package idlestores reads content from the queue servers for a rehearsal, in which no running location
// has opened its store. Opening a store fences its previous owner, so no other node may use this package.
package idlestores

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/kept"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	loadTimeout = 8 * time.Second
	loadPoll    = 50 * time.Millisecond
)

// Stores opens each record's store on first use. Safe for concurrent use.
type Stores struct {
	Servers *kept.Servers
	Disk    *kept.Store
	// HasServer reports whether the node has a queue server.
	HasServer func() bool
	Log       *slog.Logger

	mu   sync.Mutex
	open map[string]*kept.Shared
}

// Find returns an item's message ID and content, or nil if the item is not stored.
func (s *Stores) Find(ctx context.Context, record, key string) (string, *adapterpb.Content, error) {
	if !s.HasServer() {
		return "", nil, nil
	}
	store := s.storeOf(record)
	loading, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	for store.Ready(record) != "" {
		if !pause.For(loading, loadPoll) {
			return "", nil, errors.New("the queue server has not loaded the stored items yet; check `fairlead status`, and try again")
		}
	}
	return store.Find(ctx, record, key)
}

func (s *Stores) storeOf(record string) *kept.Shared {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		s.open = map[string]*kept.Shared{}
	}
	if s.open[record] == nil {
		s.open[record] = kept.OpenShared(kept.SharedConfig{
			Servers: s.Servers, Disk: s.Disk, Records: []string{record}, OnlyResponses: true, Owns: func() bool { return true }, Log: s.Log,
		})
	}
	return s.open[record]
}

// Close closes the stores.
func (s *Stores) Close(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, store := range s.open {
		store.Close()
	}
	return nil
}
