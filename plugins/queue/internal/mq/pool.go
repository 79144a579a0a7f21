package mq

import (
	"slices"
	"sync"
	"time"
)

// Limits on the connections that stay open for further messages. A reply queue is often used only once.
const maxIdleReplies, maxIdleTopics = 8, 64

// pool holds the connections to the targets that messages choose.
type pool struct {
	broker  Broker
	timeout time.Duration

	mu   sync.Mutex
	open []*pooledPublisher // least recently used first
}

type pooledPublisher struct {
	*publisher
	users int
}

// acquire returns the publisher for a target. The caller must release it.
func (pl *pool) acquire(to Target) *pooledPublisher {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	var p *pooledPublisher
	if i := slices.IndexFunc(pl.open, func(other *pooledPublisher) bool { return other.to == to }); i >= 0 {
		p = pl.open[i]
		pl.open = slices.Delete(pl.open, i, i+1)
	} else {
		p = &pooledPublisher{publisher: newPublisher(pl.broker, to, pl.timeout)}
	}
	p.users++
	pl.open = append(pl.open, p)
	return p
}

func (pl *pool) release(p *pooledPublisher) {
	limit := maxIdleReplies
	if p.to.Templated || p.to.HasPartition {
		limit = maxIdleTopics
	}
	var surplus *pooledPublisher
	pl.mu.Lock()
	p.users--
	oldestIdle := slices.IndexFunc(pl.open, func(other *pooledPublisher) bool { return other.users == 0 })
	if len(pl.open) > limit && oldestIdle >= 0 {
		surplus = pl.open[oldestIdle]
		pl.open = slices.Delete(pl.open, oldestIdle, oldestIdle+1)
	}
	pl.mu.Unlock()
	if surplus != nil {
		surplus.close()
	}
}

// close is called after the last send.
func (pl *pool) close() {
	var wg sync.WaitGroup
	for _, p := range pl.open {
		wg.Go(p.close)
	}
	wg.Wait()
}
