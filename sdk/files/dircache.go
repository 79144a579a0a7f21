package files

import (
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// dirCacheMax limits the size of a DirCache. Evicted directories are checked again.
const dirCacheMax = 1000

// DirCache caches directories known to exist, so that they are not checked for every message.
// The zero value is ready to use and safe for concurrent use.
//
// Deprecated: For Fairlead's own use.
type DirCache struct {
	mu    sync.Mutex
	known *simplelru.LRU[string, struct{}]
}

// Ensure calls ensure unless dir is cached, and caches dir on success.
func (k *DirCache) Ensure(dir string, ensure func() error) error {
	k.mu.Lock()
	_, known := lazyLRU(&k.known, dirCacheMax).Get(dir)
	k.mu.Unlock()
	if known {
		return nil
	}
	if err := ensure(); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.known.Add(dir, struct{}{})
	return nil
}

// Forget evicts directories, typically after an error, so that they are checked again.
func (k *DirCache) Forget(dirs ...string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, dir := range dirs {
		lazyLRU(&k.known, dirCacheMax).Remove(dir)
	}
}
