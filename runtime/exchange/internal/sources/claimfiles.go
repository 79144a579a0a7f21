package sources

import (
	"context"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// ListWait is the timeout for listing the location that holds the files.
const ListWait = time.Minute

// ClaimFiles tracks the files at a location that holds claim content. Safe for concurrent use.
type ClaimFiles struct {
	handler *Handler

	mu sync.Mutex
	// byName is the last complete listing; next is the listing in progress.
	byName, next map[string]*adapterpb.Item
	// listedCh is closed and replaced at each complete listing.
	listedCh chan struct{}
	// used has a channel for each key that is being read or removed, which is closed afterward.
	used map[string]chan struct{}
}

// NewClaimFiles returns the files of a location that has not been listed yet.
func NewClaimFiles(h *Handler) *ClaimFiles {
	return &ClaimFiles{handler: h, listedCh: make(chan struct{}), used: map[string]chan struct{}{}}
}

// Listed records one chunk of a listing.
func (c *ClaimFiles) Listed(l *adapterpb.Listing) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.next == nil {
		c.next = map[string]*adapterpb.Item{}
	}
	for _, item := range l.GetItems() {
		c.next[items.Name(item)] = item
	}
	switch {
	case !l.GetFinal():
	case l.GetTruncated():
		c.next = nil // it cannot prove that a claim's file is missing
	default:
		c.byName = c.next
		c.next = nil
		close(c.listedCh)
		c.listedCh = make(chan struct{})
	}
}

// Find returns the named file, or nil if the location does not have it.
func (c *ClaimFiles) Find(ctx context.Context, name string) (*adapterpb.Item, error) {
	ctx, cancel := context.WithTimeout(ctx, ListWait)
	defer cancel()
	// A listing in progress may have started before the file existed, so wait for two.
	for listings := 0; ; listings++ {
		c.mu.Lock()
		item := c.byName[name]
		listedCh := c.listedCh
		c.mu.Unlock()
		if item != nil || listings == 2 {
			return item, nil
		}
		c.handler.Poll(ctx)
		select {
		case <-listedCh:
		case <-ctx.Done():
			return nil, ports.Unreachable("timed out listing location %s, which holds the claim content", c.handler.location)
		}
	}
}

// Use calls f with a session about a file. Calls for the same file are serialized.
func (c *ClaimFiles) Use(ctx context.Context, key string, f func(*Session) error) error {
	if c.handler.Link() == nil {
		return ports.Unreachable("location %s, which holds the claim content, has no running handler", c.handler.location)
	}
	c.mu.Lock()
	for other := c.used[key]; other != nil; other = c.used[key] {
		c.mu.Unlock()
		select {
		case <-other: // bounded by AnswerTimeout
		case <-ctx.Done():
			return ctx.Err()
		}
		c.mu.Lock()
	}
	c.used[key] = make(chan struct{})
	c.mu.Unlock()
	s := c.handler.Open(key)
	defer func() {
		c.handler.Close(s)
		c.mu.Lock()
		defer c.mu.Unlock()
		close(c.used[key])
		delete(c.used, key)
	}()
	return f(s)
}

// Forget drops a cached file, so that the next Find lists the location again.
func (c *ClaimFiles) Forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byName, name)
}
