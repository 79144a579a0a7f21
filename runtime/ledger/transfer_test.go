package ledger

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestFailedTransferTimesOutAndLeaderResumes(t *testing.T) {
	for name, lost := range map[string]func(request any) bool{
		"no follower catches up": func(request any) bool {
			a, ok := request.(*raft.AppendEntriesRequest)
			return ok && len(a.Entries) > 0
		},
		"the TimeoutNow request is lost": func(request any) bool {
			_, ok := request.(*raft.TimeoutNowRequest)
			return ok
		},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				m := newMemory(t, 1, "a", "b", "c")
				leader := m.nodes[m.leader()]
				m.drop(lost)
				ctx, cancel := context.WithTimeout(t.Context(), brisk.Heartbeat)
				defer cancel()
				_, _ = leader.Apply(ctx, deploy(1, "g")) // the followers may lack this entry
				began := time.Now()
				err := leader.TransferLeadership(t.Context())
				if took := time.Since(began); err == nil || took > transferLimit(brisk) {
					t.Errorf("after %v: %v", took, err)
				}
				synctest.Wait()
				m.drop(nil)
				if err := leader.Barrier(within(t)); err != nil {
					t.Errorf("the leader did not resume: %v", err)
				}
			})
		})
	}
}

// A command that is proposed during a leadership transfer can safely be retried on another node.
func TestTransferLeavesNoProposalIndeterminate(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		m := newMemory(t, 1, "a", "b", "c")
		version := uint64(0)
		for range 10 {
			leader := m.nodes[m.leader()]
			refused := make(chan error, 1)
			go func() {
				for {
					version++
					if _, err := leader.Apply(t.Context(), deploy(version, "g")); err != nil {
						version--
						refused <- err
						return
					}
					time.Sleep(time.Millisecond) // simulated time must advance
				}
			}()
			time.Sleep(brisk.Heartbeat)
			if err := leader.TransferLeadership(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := <-refused; !errors.Is(err, ErrNotLeader) {
				t.Errorf("Apply = %v, want ErrNotLeader", err)
			}
		}
	})
}

func TestStaleTimeoutNowIsRejected(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		m := newMemory(t, 1, "a", "b", "c")
		leader := m.leader()
		others := m.rest(leader)
		waitFor(t, "all nodes to know the leader", func() bool {
			return m.nodes[others[0]].Leader() == leader && m.nodes[others[1]].Leader() == leader
		})
		if err := <-m.nodes[others[0]].nominate(Server{Node: others[1], Address: others[1]}); err == nil {
			t.Error("a node that does not lead had another one stand for election")
		}
		time.Sleep(10 * brisk.Election)
		if !m.nodes[leader].Leading() {
			t.Error("the leader was deposed")
		}
	})
}
