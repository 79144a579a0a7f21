package raftfix

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Contacts tracks the followers' responses, because raft does not expose their replication
// progress. Every heartbeat response includes the index of the last entry in the follower's log.
// Contacts is safe for concurrent use.
type Contacts struct {
	gap time.Duration
	now func() time.Time

	mu   sync.Mutex
	seen map[raft.ServerID]Contact
}

// Contact summarizes a follower's responses.
type Contact struct {
	LastIndex uint64    // index of the last entry in the follower's log
	At        time.Time // time of the last response
	since     time.Time // start of the current uninterrupted period of contact
}

// NewContacts returns an empty Contacts. A follower counts as unreachable once it has been silent
// for longer than gap, by the clock now.
func NewContacts(gap time.Duration, now func() time.Time) *Contacts {
	return &Contacts{gap: gap, now: now, seen: map[raft.ServerID]Contact{}}
}

// Record notes a successful response from a follower whose log ends at index last.
func (c *Contacts) Record(id raft.ServerID, last uint64) {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	was, ok := c.seen[id]
	since := was.since
	if !ok || now.Sub(was.At) > c.gap {
		since = now
	}
	c.seen[id] = Contact{LastIndex: last, At: now, since: since}
}

// Latest returns the follower's last contact; ok is false if the follower is unreachable.
func (c *Contacts) Latest(id raft.ServerID) (f Contact, ok bool) {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	f, ok = c.seen[id]
	return f, ok && now.Sub(f.At) <= c.gap
}

// Steady returns how long the follower has been continuously reachable, and the index of the
// last entry in its log. Both are 0 if the follower is unreachable.
func (c *Contacts) Steady(id raft.ServerID) (steady time.Duration, last uint64) {
	f, ok := c.Latest(id)
	if !ok {
		return 0, 0
	}
	return c.now().Sub(f.since), f.LastIndex
}

// Reachable reports whether the follower is reachable.
func (c *Contacts) Reachable(id raft.ServerID) bool {
	_, ok := c.Latest(id)
	return ok
}

// Within reports whether the follower has responded within the last d.
func (c *Contacts) Within(id raft.ServerID, d time.Duration) bool {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	f, ok := c.seen[id]
	return ok && now.Sub(f.At) <= d
}
