package raftfix

import (
	"sync"

	"github.com/hashicorp/raft"
)

// Followers learn about a commit from the leader's next request. When there are no new entries,
// raft sends an empty request only every one to two CommitTimeout intervals, which would delay a
// takeover by a follower. The leader therefore announces the commits that followers may be
// waiting for.

// committedEntry identifies a committed entry by its index and the term in which it was appended.
type committedEntry struct{ index, term uint64 }

// pipelines are a leader's open pipelines.
type pipelines struct {
	mu   sync.Mutex
	open map[*pipeline]bool
}

func (ps *pipelines) add(p *pipeline) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.open == nil {
		ps.open = map[*pipeline]bool{}
	}
	ps.open[p] = true
}

func (ps *pipelines) remove(p *pipeline) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	delete(ps.open, p)
}

// announce notifies all followers of a committed entry. It does not block.
func (ps *pipelines) announce(c committedEntry) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for p := range ps.open {
		select {
		case p.committed <- c:
		default: // an announcement is already queued; raft will report this commit shortly
		}
	}
}

// sentRequest describes what a pipeline has sent to a follower, as of its latest request.
type sentRequest struct {
	raft.AppendEntriesRequest // without entries; PrevLogEntry is the last entry that was sent
}

func sentBy(r *raft.AppendEntriesRequest) *sentRequest {
	sent := &sentRequest{*r}
	if n := len(r.Entries); n > 0 {
		sent.PrevLogEntry = r.Entries[n-1].Index
		sent.PrevLogTerm = r.Entries[n-1].Term
	}
	sent.Entries = nil
	return sent
}

// announcement returns the request that announces c. It returns nil if the follower already
// knows about the commit, lacks the entry, or may have another leader's entry at the same index.
func (s *sentRequest) announcement(c committedEntry) *raft.AppendEntriesRequest {
	if s == nil || s.Term != c.term {
		return nil
	}
	entrySent := c.index <= s.PrevLogEntry
	commitSent := c.index <= s.LeaderCommitIndex
	if !entrySent || commitSent {
		return nil
	}
	r := s.AppendEntriesRequest
	r.LeaderCommitIndex = c.index
	return &r
}
