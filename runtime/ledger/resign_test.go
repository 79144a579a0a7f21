package ledger

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix"
)

func TestUnfitLeaderResigns(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		m := newMemory(t, 1, "a", "b", "c")
		odd := m.leader()
		m.nodes[odd].SetFit(false)
		began := time.Now()
		next := m.leader(m.rest(odd)...)
		if took := time.Since(began); took > 3*brisk.Heartbeat {
			t.Errorf("another node leads after %v", took)
		}
		for range 5 { // no voter asks the node to start an election, or the node declines
			if err := m.nodes[next].TransferLeadership(t.Context()); err != nil {
				t.Errorf("%s cannot hand over: %v", next, err)
			}
			next = m.leader(m.rest(odd)...)
		}
		if err := <-m.nodes[next].nominate(Server{Node: odd, Address: odd}); err == nil || !strings.Contains(err.Error(), raftfix.ErrUnfit.Error()) {
			t.Errorf("nominate = %v, want raftfix.ErrUnfit", err)
		}
		if err := m.nodes[odd].Elect(); err != nil {
			t.Error(err)
		}
		time.Sleep(5 * brisk.Election)
		if !m.nodes[next].Leading() {
			t.Errorf("%s leads no more", next)
		}
	})
}

func TestUnfitNodeLeadsAsLastResort(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		m := newMemory(t, 1, "a", "b", "c")
		odd := m.leader()
		others := m.rest(odd)
		m.isolate(others[0], 2)
		m.nodes[odd].SetFit(false)
		m.nodes[others[1]].SetFit(false)
		committed := 0
		for range 100 {
			time.Sleep(brisk.Heartbeat)
			for _, n := range []string{odd, others[1]} {
				ctx, cancel := context.WithTimeout(t.Context(), brisk.Heartbeat)
				if m.nodes[n].Barrier(ctx) == nil {
					committed++
				}
				cancel()
			}
		}
		if committed < 50 {
			t.Errorf("of 100 entries %d were committed", committed)
		}
	})
}

// The first successor declines while the leader commits nothing.
func TestResigningLeaderTriesEachSuccessor(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		m := newMemory(t, 1, "a", "b", "c")
		old := m.leader()
		unfit := m.nodes[old].successors()[0].Node
		m.nodes[unfit].SetFit(false)
		defer m.halt(old)()
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		go func() { _, _ = m.nodes[old].Apply(ctx, deploy(1, "g")) }()
		waitFor(t, "another leader", func() bool { return m.nodes[m.rest(old)[0]].Leading() || m.nodes[m.rest(old)[1]].Leading() })
		if took := time.Since(began); took > (raftfix.StalledChecks+5)*brisk.Heartbeat {
			t.Errorf("another node leads after %v", took)
		}
		if m.nodes[unfit].Leading() {
			t.Errorf("%s leads, which must not", unfit)
		}
	})
}

// Entries are committed but not applied.
func TestLeaderWithStalledReplicaIsReplaced(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		m := newMemory(t, 1, "a", "b", "c")
		old := m.leader()
		defer m.halt(old)()
		began := time.Now()
		var version uint64
		for m.nodes[old].Leading() && time.Since(began) < time.Minute {
			version++
			ctx, cancel := context.WithTimeout(t.Context(), brisk.Heartbeat)
			if _, err := m.nodes[old].Apply(ctx, deploy(version, "g")); err == nil || errors.Is(err, ErrStale) {
				t.Errorf("Apply = %v while the replica is stalled", err)
			}
			cancel()
		}
		if took := time.Since(began); took > (raftfix.StalledChecks+5)*brisk.Heartbeat {
			t.Errorf("it leads for %v", took)
		}
		m.leader(m.rest(old)...)
	})
}
