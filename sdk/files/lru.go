package files

import "github.com/hashicorp/golang-lru/v2/simplelru"

// lazyLRU returns *cache, creating it on first use so that its owner's zero value is usable. The
// caller holds the owner's lock.
func lazyLRU[V any](cache **simplelru.LRU[string, V], size int) *simplelru.LRU[string, V] {
	if *cache == nil {
		*cache, _ = simplelru.NewLRU[string, V](size, nil) // fails only if size is not positive
	}
	return *cache
}
