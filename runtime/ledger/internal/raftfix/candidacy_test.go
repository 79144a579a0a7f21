package raftfix

import (
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// granting is a transport that grants every pre-vote.
type granting struct{}

func (granting) RequestPreVote(_ raft.ServerID, _ raft.ServerAddress, _ *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	resp.Granted = true
	return nil
}

func TestResigningLeaderPausesCandidacy(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		a := &candidacy{WithPreVote: granting{}}
		ask := func() error { return a.RequestPreVote("b", "b", nil, &raft.RequestPreVoteResponse{}) }
		if err := ask(); err != nil {
			t.Errorf("before: %v", err)
		}
		a.pause(time.Second)
		if err := ask(); !errors.Is(err, errCandidacyPaused) {
			t.Errorf("immediately after the pause began: %v, want %v", err, errCandidacyPaused)
		}
		time.Sleep(time.Second + 1)
		if err := ask(); err != nil {
			t.Errorf("after the time: %v", err)
		}
	})
}
