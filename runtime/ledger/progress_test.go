package ledger

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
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
		if took := time.Since(began); took > (stalledChecks+5)*brisk.Heartbeat {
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
				return m.nodes[leader].contacts.answers(raft.ServerID(others[0]))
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
			if took := time.Since(began); took > (stalledChecks+10)*brisk.Heartbeat {
				t.Errorf("nothing was committed for %v", took)
			}
		})
	}
}

func TestLeaderResignsWithoutProgress(t *testing.T) {
	const idle, open, refused, done, follows = "idle", "open", "refused", "done", "follows"
	look := func(p *progress, what string) (bool, int) {
		switch what {
		case refused:
			p.record(raft.ErrLeadershipTransferInProgress)
		case done:
			p.record(nil)
		}
		return p.check(what != follows, what == open)
	}
	for _, c := range []struct {
		name    string
		between []string // occasional events
		want    int      // number of checks until the leader gives up, 0 for never
	}{
		{"a proposal hangs", []string{open}, stalledChecks},
		{"proposals are refused", []string{refused}, stalledChecks},
		{"few are, and nothing is committed between them", []string{idle, refused}, 2 * stalledChecks},
		{"nobody asks", []string{idle}, 0},
		{"it is slow", []string{open, open, open, done}, 0},
		{"it loses the leadership", []string{open, open, follows}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, got := &progress{}, 0
			for i := range 10 * stalledChecks {
				if giveUp, _ := look(p, c.between[i%len(c.between)]); giveUp {
					got = i + 1
					break
				}
			}
			if got != c.want {
				t.Errorf("resigned at check %d, want %d", got, c.want)
			}
		})
	}
	t.Run("ever more seldom", func(t *testing.T) {
		p, last := &progress{}, 0
		for i, attempt := 1, 0; attempt < 4; i++ {
			giveUp, before := look(p, open)
			if !giveUp {
				continue
			}
			if want := stalledChecks << attempt; i-last != want || before != attempt {
				t.Errorf("attempt %d after %d checks, want %d after %d", before, i-last, attempt, want)
			}
			last = i
			attempt++
		}
	})
}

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
