package raftfix

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// candidacy wraps raft's pre-votes, which every candidate needs first. While the candidacy
// is paused, no pre-votes are requested, so this node cannot be elected.
type candidacy struct {
	raft.WithPreVote
	mu          sync.Mutex
	pausedUntil time.Time
}

var errCandidacyPaused = errors.New("this node has temporarily withdrawn from elections")

func (a *candidacy) pause(d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pausedUntil = time.Now().Add(d)
}

// RequestPreVote implements raft.WithPreVote.
func (a *candidacy) RequestPreVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	a.mu.Lock()
	mayRun := time.Now().After(a.pausedUntil)
	a.mu.Unlock()
	if !mayRun {
		return errCandidacyPaused
	}
	return a.WithPreVote.RequestPreVote(id, at, args, resp)
}
