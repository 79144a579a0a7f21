package ledger

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix"
)

// A leader whose disk hangs still sends heartbeats (hashicorp/raft#503).
func TestLeaderWithHungDiskIsReplaced(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		m := newMemory(t, 1, "a", "b", "c")
		old := m.leader()
		heal := m.disks[old].hang()
		defer heal()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := m.nodes[old].Apply(ctx, deploy(1, "g")); !errors.Is(err, ErrIndeterminate) {
			t.Fatalf("Apply = %v, want ErrIndeterminate", err)
		}
		began := time.Now()
		next := m.leader(m.rest(old)...)
		if took := time.Since(began); took > (raftfix.StalledChecks+5)*brisk.Heartbeat {
			t.Errorf("another node leads after %v", took)
		}
		time.Sleep(5 * time.Second) // the old leader still believes that it leads
		if !m.nodes[next].Leading() {
			t.Error("the old leader has deposed the new one")
		}
	})
}

// After a follower has been unreachable for a long time, raft backs off for up to 10 s before
// sending it entries, even though its heartbeats succeed.
func TestReturningFollowerRestoresQuorumQuickly(t *testing.T) {
	for phase := range 5 { // of raft's backoff
		race.Synctest(t, func(t *testing.T) {
			m := newMemory(t, 1, "a", "b", "c")
			leader := m.leader()
			others := m.rest(leader)
			m.isolate(others[0], 2)
			time.Sleep(time.Minute + time.Duration(phase)*2*time.Second)
			m.heal()
			waitFor(t, "its heartbeats", func() bool {
				return m.nodes[leader].contacts.Reachable(raft.ServerID(others[0]))
			})
			m.isolate(others[1], 2)
			began := time.Now()
			waitFor(t, "a commit", func() bool {
				for _, n := range []string{leader, others[0]} {
					ctx, cancel := context.WithTimeout(t.Context(), brisk.Heartbeat)
					err := m.nodes[n].Barrier(ctx)
					cancel()
					if err == nil {
						return true
					}
				}
				return false
			})
			if took := time.Since(began); took > (raftfix.StalledChecks+10)*brisk.Heartbeat {
				t.Errorf("nothing was committed for %v", took)
			}
		})
	}
}
