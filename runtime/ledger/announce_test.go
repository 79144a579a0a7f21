package ledger

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A takeover after an owner's death waits for this.
func TestCommitsAreAnnouncedImmediately(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newSlowCluster(t)
		leader, others := c.leader()
		has := func(node string, version uint64) (has bool) {
			c.nodes[node].View(func(s *pb.State) { has = newestVersion(s) == version })
			return has
		}
		for version := uint64(1); version <= 20; version++ {
			time.Sleep(time.Second) // virtual time; lets raft's post-commit traffic finish
			if _, err := leader.Apply(within(t), deploy(version, "g")); err != nil {
				t.Fatal(err)
			}
			committed := time.Now()
			await.Until(t, "the followers have the deployment", func() bool { return has(others[0], version) && has(others[1], version) })
			if late := time.Since(committed); late >= site.Commit {
				t.Fatalf("the followers learn of deployment %d %v after its commit", version, late)
			}
		}
	})
}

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
