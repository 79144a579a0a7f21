package files

import (
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// lruMax is the number of entries in a full lruMap.
const lruMax = 10_000

// lruMap is a map that evicts its least recently used entry. A missing entry reads as the zero value.
// An empty lruMap is ready to use and safe for concurrent use.
type lruMap[V any] struct {
	mu      sync.Mutex
	entries *simplelru.LRU[string, V]
}

// lock acquires mu and returns the entries.
func (c *lruMap[V]) lock() *simplelru.LRU[string, V] {
	c.mu.Lock()
	if c.entries == nil {
		c.entries, _ = simplelru.NewLRU[string, V](lruMax, nil) // fails only if the size is not positive
	}
	return c.entries
}

func (c *lruMap[V]) get(key string) V {
	defer c.mu.Unlock()
	v, _ := c.lock().Get(key)
	return v
}

// update changes an entry atomically, and reports whether that evicted another.
func (c *lruMap[V]) update(key string, change func(*V)) (evicted bool) {
	defer c.mu.Unlock()
	v, _ := c.lock().Peek(key)
	change(&v)
	return c.entries.Add(key, v)
}

func (c *lruMap[V]) remove(key string) {
	defer c.mu.Unlock()
	c.lock().Remove(key)
}
