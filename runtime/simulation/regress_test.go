package simulation

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// This file has regression tests for bugs that random schedules have found.

// soleLog is the ledger of a single node that leads, whose first barrier fails.
type soleLog struct {
	mu       sync.Mutex
	machine  *ledger.Machine
	index    uint64
	barriers int
	leader   chan bool
}

func (l *soleLog) View(look func(*pb.State)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	look(l.machine.State())
}

func (l *soleLog) Changes() (<-chan struct{}, func()) { return make(chan struct{}), func() {} }
func (l *soleLog) LeaderCh() <-chan bool              { return l.leader }

func (l *soleLog) Apply(_ context.Context, c *pb.Command) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.index++
	return l.index, l.machine.Apply(l.index, c)
}

func (l *soleLog) Barrier(context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.barriers++; l.barriers == 1 {
		return errors.New("leadership transfer in progress")
	}
	return nil
}

// Seed 405: a leadership transfer started before the new leader had caught up, and failed. The
// node remained the leader but never coordinated again.
func TestCoordinatorRetriesFailedBarrier(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		l := &soleLog{machine: ledger.NewMachine(), leader: make(chan bool, 1)}
		register := &pb.Register{Session: &pb.Session{Incarnation: "a.1", Node: "a", Machine: ledger.MachineVersion}}
		if _, err := l.Apply(t.Context(), &pb.Command{Kind: &pb.Command_Register{Register: register}}); err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		began := time.Now()
		c := ownership.NewCoordinator(ownership.CoordinatorConfig{
			Log: l, TTL: ttl, Plan: func(*pb.State) placement.Cluster { return placement.Cluster{} },
			Now:    func() bootclock.Time { return bootclock.Time(time.Since(began)) },
			Logger: slog.New(slog.DiscardHandler),
		})
		var coordinator sync.WaitGroup
		coordinator.Go(func() { c.Run(ctx) })
		defer func() { stop(); coordinator.Wait() }()
		l.leader <- true
		synctest.Wait()
		attempt, cancel := context.WithTimeout(ctx, ttl)
		defer cancel()
		if _, err := c.Grant(attempt, ownership.LeaseRequest{Incarnation: "a.1"}); err != nil {
			t.Errorf("no lease from a leader whose first barrier failed: %v", err)
		}
	})
}

// Seed 1089205: a leader twice started a transfer to followers that lacked entries, and lost
// leadership in the meantime. After it was reelected, it rejected every command forever with
// "leadership transfer in progress" (hashicorp/raft#696).
func TestLeaderCommitsAfterFailedTransfer(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		// The node should lead until it is cut off.
		w := newWorld(plan{nodes: 3, voters: 3, groups: []string{"edi"}, idle: true, sabotage: clinging})
		defer w.finish(t)
		w.boot()
		m := &nemesis{w: w, rng: rand.New(rand.NewPCG(1089205, 1))}
		for range 10 { // raft's own transfer only hung sometimes
			p := w.leader()
			w.muffle()
			time.Sleep(3 * ttl) // the followers lack entries, and raft backs off
			var transfers sync.WaitGroup
			transfer := func() {
				ctx, cancel := context.WithTimeout(t.Context(), ttl)
				defer cancel()
				if err := p.ledger.TransferLeadership(ctx); err == nil && p.ledger.Leading() {
					w.fail("%s has handed over and leads", p.name)
				}
			}
			transfers.Go(transfer)
			time.Sleep(timing.Election + time.Millisecond)
			mend, _ := m.block("the leader is cut off", func(from, to int) bool { return from == p.n.id || to == p.n.id })
			time.Sleep(m.between(time.Millisecond, timing.LeaderLease))
			transfers.Go(transfer)
			w.until(ttl, "the end of the leadership of "+p.name, func() bool { return !p.ledger.Leading() })
			transfers.Wait()
			mend()
			w.unmuffle()
			w.until(5*ttl, p.name+" leads again, and commits", func() bool {
				if err := p.ledger.Elect(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(timing.Election / 2)
				ctx, cancel := context.WithTimeout(t.Context(), timing.Election)
				defer cancel()
				return p.ledger.Leading() && p.ledger.Barrier(ctx) == nil
			})
		}
	})
}
