package ledger

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// soleVoter makes the leader the only voter.
func (m *memory) soleVoter() string {
	m.t.Helper()
	leader := m.leader()
	for _, other := range m.rest(leader) {
		if err := m.nodes[leader].demote(m.t.Context(), Server{Node: other, Address: other}); err != nil {
			m.t.Fatal(err)
		}
	}
	return leader
}

// The only voter transfers its vote and is cut off before any other node knows of the
// transfer.
func TestClusterSurvivesInterruptedVoteTransfer(t *testing.T) {
	gives := func(who string) func(any) bool {
		return func(request any) bool {
			a, ok := request.(*raft.AppendEntriesRequest)
			if !ok {
				return false
			}
			for _, e := range a.Entries {
				if e.Type != raft.LogConfiguration {
					continue
				}
				for _, s := range raft.DecodeConfiguration(e.Data).Servers {
					if s.ID == raft.ServerID(who) && s.Suffrage != raft.Voter {
						return true
					}
				}
			}
			return false
		}
	}
	for name, lost := range map[string]func(request any, who string) bool{
		"the last step": func(request any, who string) bool { return gives(who)(request) },
		"both steps": func(request any, _ string) bool {
			a, ok := request.(*raft.AppendEntriesRequest)
			return ok && len(a.Entries) > 0
		},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				m := newMemory(t, 1, "a", "b", "c")
				old := m.soleVoter()
				m.drop(func(request any) bool { return lost(request, old) })
				ctx, cancel := context.WithTimeout(t.Context(), 2*brisk.Election)
				defer cancel()
				if err := m.nodes[old].TransferLeadership(ctx); err == nil {
					t.Fatal("the transfer succeeded although no other node received it")
				}
				m.isolate(old, 2)
				waitFor(t, "the end of its leadership", func() bool { return !m.nodes[old].Leading() })
				time.Sleep(time.Second)
				m.drop(nil)
				m.heal()
				began := time.Now()
				m.leader()
				if took := time.Since(began); took > (leaderlessChecks+10)*brisk.Heartbeat {
					t.Errorf("nothing was committed for %v", took)
				}
			})
		})
	}
}
