package mail

import (
	"sync"
	"time"
)

const (
	// cacheEntryMemory is the size up to which a split email is kept in memory instead of a file.
	cacheEntryMemory = 256 << 10
	// cacheMax limits the cache's memory, in bytes. An email in a file counts as cacheEntryMemory.
	cacheMax = 16 << 20
	// partCost estimates the memory for one parsed part.
	partCost = 400
	// cacheIdle is how long an entry must be unused before hasRoom considers it evictable.
	cacheIdle = 2 * time.Second
)

// mailCache holds recently read emails, so that an email is not downloaded again for each of its
// parts.
type mailCache struct {
	mu    sync.Mutex
	byKey map[string]*cacheEntry
	size  int64
}

type cacheEntry struct {
	*bufferedMail
	used time.Time
}

func (t *cacheEntry) cost() int64 {
	index := int64(len(t.parsed.items)+len(t.parsed.dropped)) * partCost
	if t.file.Size()+t.scratch.Size() > 0 {
		return cacheEntryMemory + index
	}
	return t.size + 1<<10 + index
}

func newMailCache() *mailCache { return &mailCache{byKey: map[string]*cacheEntry{}} }

// get returns a cached email, which the caller must close, or nil.
func (t *mailCache) get(key string) *bufferedMail {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := t.byKey[key]
	if k == nil || !k.hold() {
		return nil
	}
	k.used = time.Now()
	return k.bufferedMail
}

// put caches an email, evicting others if necessary. The caller must still close it.
func (t *mailCache) put(key string, text *bufferedMail) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropLocked(key)
	if !text.hold() {
		return
	}
	k := &cacheEntry{text, time.Now()}
	t.byKey[key] = k
	t.size += k.cost()
	for t.size > cacheMax && len(t.byKey) > 1 {
		t.dropLocked(t.oldestLocked(key))
	}
}

// hasRoom reports whether another email can be cached without evicting one that is in use.
func (t *mailCache) hasRoom() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.size < cacheMax {
		return true
	}
	oldest := t.byKey[t.oldestLocked("")]
	return oldest == nil || time.Since(oldest.used) > cacheIdle
}

func (t *mailCache) oldestLocked(but string) (oldest string) {
	for key, k := range t.byKey {
		if key != but && (t.byKey[oldest] == nil || k.used.Before(t.byKey[oldest].used)) {
			oldest = key
		}
	}
	return oldest
}

func (t *mailCache) drop(key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropLocked(key)
}

func (t *mailCache) dropLocked(key string) {
	if k := t.byKey[key]; k != nil {
		t.size -= k.cost()
		delete(t.byKey, key)
		_ = k.Close() // only a copy
	}
}

func (t *mailCache) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for key := range t.byKey {
		t.dropLocked(key)
	}
}
