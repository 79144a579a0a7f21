package files

import (
	"context"
	"sync"
)

const (
	// maxUnreleased limits the number of markers that a port remembers. releasesPerCall limits
	// how many of them one Release removes in addition to its own.
	maxUnreleased   = 4096
	releasesPerCall = 64
)

// unreleased has the receipts whose markers could not be removed during an outage. The runtime
// repeats a Release only briefly, because a delivered message must not wait for its marker.
type unreleased struct {
	mu   sync.Mutex
	byID map[string]*staged
}

func (u *unreleased) add(s *staged) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.byID == nil {
		u.byID = map[string]*staged{}
	}
	if len(u.byID) < maxUnreleased {
		u.byID[s.id] = s
	}
}

func (u *unreleased) remove(id string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.byID, id)
}

// pop removes and returns any receipt, or nil.
func (u *unreleased) pop() *staged {
	u.mu.Lock()
	defer u.mu.Unlock()
	for id, s := range u.byID {
		delete(u.byID, id)
		return s
	}
	return nil
}

// releaseOverdue retries removing markers left by an outage, now that the server is responding
// again.
func (k *sink) releaseOverdue(ctx context.Context) {
	for range releasesPerCall {
		s := k.unreleased.pop()
		if s == nil || k.release(ctx, s) != nil {
			return
		}
	}
}

func (k *sink) release(ctx context.Context, s *staged) error {
	return k.withReceipt(ctx, s, func(k *sink) error { return k.removeMarkers(ctx, s) })
}
