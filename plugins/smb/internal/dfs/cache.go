package dfs

import (
	"slices"
	"sync"
	"time"
)

// minTTL keeps a server that sends no TTL, or is down, from being asked on every operation.
const minTTL = 10 * time.Second

// Cache holds referrals and the active target of each. It has one entry for each root or link that
// was used. The zero value is empty, and it is safe for concurrent use.
type Cache struct {
	mu      sync.Mutex
	entries map[string]*cached // by the key of the prefix
}

type cached struct {
	Referral
	expires time.Time
	active  Path // the last target that worked, or nil
	// failingBack means that the next attempt starts with the preferred target.
	failingBack bool
}

// Lookup returns the referral with the longest prefix of p, with its active target first. If
// refresh is set, the caller should request the referral again. Other callers keep using the old
// one meanwhile, and also if that request fails.
func (c *Cache) Lookup(p Path) (r Referral, refresh, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := len(p); n >= rootLength && len(c.entries) > 0; n-- {
		e, ok := c.entries[p[:n].Key()]
		if !ok {
			continue
		}
		if refresh = !time.Now().Before(e.expires); refresh {
			e.expires = time.Now().Add(minTTL)
		}
		r = e.Referral
		if at := indexOf(r.Targets, e.active); at > 0 && !e.failingBack {
			r.Targets = slices.Concat(r.Targets[at:at+1], r.Targets[:at], r.Targets[at+1:])
		}
		return r, refresh, true
	}
	return Referral{}, false, false
}

func indexOf(targets []Path, target Path) int {
	return slices.IndexFunc(targets, func(t Path) bool { return t.Key() == target.Key() })
}

// Store adds or replaces a referral. Its active target stays first, unless the referral asks for
// failback.
func (c *Cache) Store(r Referral) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := &cached{Referral: r, expires: time.Now().Add(max(r.TTL, minTTL)), failingBack: r.Failback}
	if old, ok := c.entries[r.Prefix.Key()]; ok {
		e.active = old.active
	}
	if c.entries == nil {
		c.entries = map[string]*cached{}
	}
	c.entries[r.Prefix.Key()] = e
}

// Activate records that a target works. If it replaces another one, Activate returns that.
func (c *Cache) Activate(prefix, target Path) (previous Path) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.entries[prefix.Key()]
	if !ok {
		return nil
	}
	if e.active.Key() != target.Key() {
		previous = e.active
	}
	e.active, e.failingBack = target, false
	return previous
}

// Expire makes the next Lookup ask for a refresh.
func (c *Cache) Expire(prefix Path) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.entries[prefix.Key()]; ok {
		e.expires = time.Time{}
	}
}

// Remove drops the referral of a link that no longer exists.
func (c *Cache) Remove(prefix Path) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.entries, prefix.Key())
}
