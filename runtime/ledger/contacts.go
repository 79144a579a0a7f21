package ledger

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// contacts wraps raft's transport to track followers' responses, because raft does not expose
// their replication progress. Every heartbeat response includes the index of the last entry in
// the follower's log.
type contacts struct {
	raft.Transport
	raft.WithPreVote
	gap time.Duration
	now func() time.Time

	mu   sync.Mutex
	seen map[raft.ServerID]contact
}

// contact summarizes a follower's responses.
type contact struct {
	last  uint64    // index of the last entry in the follower's log
	at    time.Time // time of the last response
	since time.Time // start of the current uninterrupted period of contact
}

var (
	_ raft.Transport   = (*contacts)(nil)
	_ raft.WithPreVote = (*contacts)(nil)
	_ raft.WithClose   = (*contacts)(nil)
)

// contactGap returns how long a follower may be silent before it is considered unreachable. Raft
// sends several heartbeats per Timing.Heartbeat.
func contactGap(t Timing) time.Duration { return max(4*t.Heartbeat, time.Second) }

func newContacts(t raft.Transport, votes raft.WithPreVote, gap time.Duration) *contacts {
	return &contacts{Transport: t, WithPreVote: votes, gap: gap, now: time.Now, seen: map[raft.ServerID]contact{}}
}

// AppendEntries implements raft.Transport.
func (c *contacts) AppendEntries(id raft.ServerID, at raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	err := c.Transport.AppendEntries(id, at, args, resp)
	if err == nil && resp.Success {
		c.record(id, resp.LastLog)
	}
	return err
}

func (c *contacts) record(id raft.ServerID, last uint64) {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	was, ok := c.seen[id]
	since := was.since
	if !ok || now.Sub(was.at) > c.gap {
		since = now
	}
	c.seen[id] = contact{last: last, at: now, since: since}
}

// known returns the follower's last contact; ok is false if the follower is unreachable.
func (c *contacts) known(id raft.ServerID) (f contact, ok bool) {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	f, ok = c.seen[id]
	return f, ok && now.Sub(f.at) <= c.gap
}

// steady returns how long the follower has been continuously reachable, and the index of the
// last entry in its log. Both are 0 if the follower is unreachable.
func (c *contacts) steady(id raft.ServerID) (steady time.Duration, last uint64) {
	f, ok := c.known(id)
	if !ok {
		return 0, 0
	}
	return c.now().Sub(f.since), f.last
}

// answers reports whether the follower is reachable.
func (c *contacts) answers(id raft.ServerID) bool {
	_, ok := c.known(id)
	return ok
}

// within reports whether the follower has responded within the last d.
func (c *contacts) within(id raft.ServerID, d time.Duration) bool {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	f, ok := c.seen[id]
	return ok && now.Sub(f.at) <= d
}

// Heard reports whether the node has responded to this leader within the given duration. It is
// always true for the leader itself.
func (l *Ledger) Heard(node string, within time.Duration) bool {
	if node == l.cfg.Node {
		return true
	}
	servers, err := l.Servers()
	if err != nil {
		return false
	}
	for _, s := range servers {
		if s.Node == node && l.contacts.within(s.id(), within) {
			return true
		}
	}
	return false
}

// Close implements raft.WithClose.
func (c *contacts) Close() error {
	if t, ok := c.Transport.(raft.WithClose); ok {
		return t.Close()
	}
	return nil
}
