package raftfix

import (
	"testing"

	"github.com/hashicorp/raft"
)

// The follower may have a different entry at the index of an earlier leader's entry.
func TestAnnouncesOnlyEntriesTheFollowerHas(t *testing.T) {
	sent := sentBy(&raft.AppendEntriesRequest{Term: 3, PrevLogEntry: 7, PrevLogTerm: 2, LeaderCommitIndex: 6, Entries: []*raft.Log{{Index: 8, Term: 3}, {Index: 9, Term: 3}}})
	if r := sent.announcement(committedEntry{9, 3}); r == nil || r.LeaderCommitIndex != 9 || r.PrevLogEntry != 9 || r.PrevLogTerm != 3 || len(r.Entries) != 0 {
		t.Errorf("announced with %+v", r)
	}
	for what, c := range map[string]committedEntry{"an earlier leader's": {7, 2}, "a later leader's": {9, 4}, "not sent yet": {10, 3}, "known": {6, 3}} {
		if r := sent.announcement(c); r != nil {
			t.Errorf("%s: announced with %+v", what, r)
		}
	}
	if r := (*sentRequest)(nil).announcement(committedEntry{1, 1}); r != nil {
		t.Errorf("announced before anything was sent: %+v", r)
	}
}
