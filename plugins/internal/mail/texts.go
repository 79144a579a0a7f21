package mail

import (
	"sync"
	"time"
)

const (
	// cacheEntryMemory is the size up to which a split email is kept in memory instead of a file.
	textMemory = 256 << 10
	// cacheMax limits the cache's memory, in bytes. An email in a file counts as cacheEntryMemory.
	textsMax = 16 << 20
	// cacheIdle is how long an entry must be unused before hasRoom considers it evictable.
	textUnused = 2 * time.Second
)

// mailCache holds recently read emails, so that an email is not downloaded again for each of its
// parts.
type texts struct {
	mu    sync.Mutex
	byKey map[string]*keptText
	size  int64
}

type keptText struct {
	*stored
	used time.Time
}

func (t *keptText) cost() int64 {
	if t.file != nil {
		return textMemory
	}
	return t.size + 1<<10
}

func newTexts() *texts { return &texts{byKey: map[string]*keptText{}} }

// get returns a cached email, which the caller must close, or nil.
func (t *texts) get(key string) *stored {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := t.byKey[key]
	if k == nil || !k.hold() {
		return nil
	}
	k.used = time.Now()
	return k.stored
}

// put caches an email, evicting others if necessary. The caller must still close it.
func (t *texts) put(key string, text *stored) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropLocked(key)
	if !text.hold() {
		return
	}
	k := &keptText{text, time.Now()}
	t.byKey[key] = k
	t.size += k.cost()
	for t.size > textsMax && len(t.byKey) > 1 {
		t.dropLocked(t.oldestLocked(key))
	}
}

// hasRoom reports whether another email can be cached without evicting one that is in use.
func (t *texts) hasRoom() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.size < textsMax {
		return true
	}
	oldest := t.byKey[t.oldestLocked("")]
	return oldest == nil || time.Since(oldest.used) > textUnused
}

func (t *texts) oldestLocked(but string) (oldest string) {
	for key, k := range t.byKey {
		if key != but && (t.byKey[oldest] == nil || k.used.Before(t.byKey[oldest].used)) {
			oldest = key
		}
	}
	return oldest
}

func (t *texts) drop(key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropLocked(key)
}

func (t *texts) dropLocked(key string) {
	if k := t.byKey[key]; k != nil {
		t.size -= k.cost()
		delete(t.byKey, key)
		_ = k.Close() // only a copy
	}
}

func (t *texts) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for key := range t.byKey {
		t.dropLocked(key)
	}
}
