package registry

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// The limits of one step's cache. The bytes are those of the schemas' text.
	maxCached      = 1000
	maxCachedBytes = 8 * maxSchemaBytes
	// maxLookups limits the concurrent lookups of one step, because damaged records can all name different IDs.
	maxLookups = 8
	// lookupTimeout limits the requests for a schema and all its references.
	lookupTimeout = time.Minute
	// A failure is shared for failureLifetime, so that waiting messages do not flood a registry that is in trouble.
	failureLifetime = time.Second
	latestLifetime  = time.Minute
)

// cache is the source for a registry. Concurrent messages share a lookup. It runs in a goroutine of its
// own, so that it survives the message that began it, as when a shared call ends after half a second.
type cache struct {
	client *client
	files  map[string][]byte

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	slots   chan struct{}

	mu      sync.Mutex
	lookups *simplelru.LRU[cacheKey, *lookup]
	bytes   int
}

// cacheKey has either an ID, or a subject and its version.
type cacheKey struct {
	id      int32
	subject string
	version version
}

type lookup struct {
	// done is closed when schema and err are set.
	done   chan struct{}
	schema *schema
	err    error

	// These fields belong to cache.mu. expires is zero for a result that cannot change.
	expires time.Time
	bytes   int
}

func newCache(client *client, files map[string][]byte) *cache {
	c := &cache{client: client, files: files, slots: make(chan struct{}, maxLookups)}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.lookups, _ = simplelru.NewLRU(maxCached, func(_ cacheKey, l *lookup) { c.bytes -= l.bytes }) // the size is valid
	return c
}

func (c *cache) close() {
	c.mu.Lock()
	c.cancel()
	c.mu.Unlock()
	c.running.Wait()
	c.client.http.CloseIdleConnections()
}

func (c *cache) byID(ctx context.Context, id int32) (*schema, error) {
	return c.get(ctx, cacheKey{id: id})
}

func (c *cache) bySubject(ctx context.Context, subject string, v version) (*schema, error) {
	return c.get(ctx, cacheKey{subject: subject, version: v})
}

func (c *cache) get(ctx context.Context, key cacheKey) (*schema, error) {
	l := c.join(key)
	select {
	case <-l.done:
		return l.schema, l.err
	case <-ctx.Done():
		return nil, c.client.unavailable(errors.New("no answer within the step's timeout"))
	case <-c.ctx.Done():
		return nil, sdk.Busy(errors.New("the step has been closed"))
	}
}

// join returns the current lookup for a key, and starts one if there is none.
func (c *cache) join(key cacheKey) *lookup {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l, ok := c.lookups.Get(key); ok && (l.expires.IsZero() || time.Now().Before(l.expires)) {
		return l
	}
	l := &lookup{done: make(chan struct{})}
	if c.ctx.Err() != nil {
		return l
	}
	c.lookups.Remove(key)
	c.lookups.Add(key, l)
	c.running.Go(func() {
		l.schema, l.err = c.fetch(key)
		c.finish(key, l)
	})
	return l
}

func (c *cache) finish(key cacheKey, l *lookup) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer close(l.done)
	switch current, _ := c.lookups.Peek(key); {
	case l.err != nil:
		l.expires = time.Now().Add(failureLifetime)
	case key.version == latest:
		l.expires = time.Now().Add(latestLifetime)
	case current == l && key.subject == "":
		l.bytes = l.schema.size
		c.bytes += l.bytes
	}
	for c.bytes > maxCachedBytes {
		c.lookups.RemoveOldest()
	}
}

func (c *cache) fetch(key cacheKey) (s *schema, err error) {
	ctx, cancel := context.WithTimeout(c.ctx, lookupTimeout)
	defer cancel()
	if key.subject != "" {
		id, err := c.client.idOf(ctx, key.subject, key.version)
		if err != nil {
			return nil, err
		}
		return c.byID(ctx, id)
	}
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return nil, c.client.unavailable(fmt.Errorf("no answer within %v", lookupTimeout))
	}
	d, err := c.client.definition(ctx, key.id)
	if err != nil {
		return nil, err
	}
	if s, err = d.compile(ctx, key.id, c.files); err != nil && ctx.Err() != nil {
		return nil, c.client.unavailable(err)
	}
	return s, err
}
