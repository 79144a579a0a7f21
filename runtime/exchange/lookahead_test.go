package exchange

import (
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func oneLane(l *Location) { l.Ordered, l.Hold, l.MaxInFlight = true, true, 1 }

func TestOrderedFlowStagesAheadUnlessReadingRemovesItems(t *testing.T) {
	for _, once := range []bool{false, true} {
		race.Synctest(t, func(t *testing.T) {
			f, keys := newBatchWorld(t, 20)
			f.location, f.once = oneLane, once
			f.term(0, map[string]PortPolicy{"out": {}})
			if got := f.contents("out"); !slices.Equal(got, keys) || (f.most == 1) != once {
				t.Errorf("read once %v: arrived %v, with up to %d staged", once, got, f.most)
			}
		})
	}
}

func TestOrderHoldsWithRandomDelaysAndFailures(t *testing.T) {
	for seed := range uint64(60) {
		race.Synctest(t, func(t *testing.T) {
			f, keys := newBatchWorld(t, 30)
			var mu sync.Mutex
			random := rand.New(rand.NewPCG(seed, 0))
			intN := func(n int) int { mu.Lock(); defer mu.Unlock(); return random.IntN(n) }
			f.location, f.delay = oneLane, func(Request) time.Duration { return time.Duration(intN(100)) * time.Millisecond }
			f.folder.fail = func(r Request) error {
				if r.Op != OpUnmark && intN(40) == 0 {
					return []error{errBusy, Unreachable("down")}[intN(2)]
				}
				return nil
			}
			f.readFail = func(string) *adapterpb.Error {
				if intN(30) == 0 {
					return &adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED}
				}
				return nil
			}
			e, s := f.owner(map[string]PortPolicy{"a": retrying(10), "b": retrying(10)})
			for i := 0; i < 2000 && f.left() > 0; i++ {
				s.list()
				time.Sleep(700 * time.Millisecond)
			}
			e.Close()
			for _, port := range []string{"a", "b"} {
				if got := f.contents(port); !slices.Equal(got, keys) || !slices.IsSorted(f.arrivals(port)) || f.leftovers() > 0 {
					t.Errorf("seed %d: %s has %v, IDs in order %v, %d temporary files left", seed, port, got, slices.IsSorted(f.arrivals(port)), f.leftovers())
				}
			}
			for _, event := range f.happened {
				if !slices.Contains(f.arrivals("a"), event.Message) {
					t.Fatalf("seed %d: the history has a message that was never sent: %+v", seed, event)
				}
			}
		})
	}
}

func TestHeldLaneKeepsNothingStaged(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 10)
		f.location = oneLane
		f.refusePublishing("out", keys[3])
		e, s := f.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		time.Sleep(time.Minute)
		if got := f.contents("out"); !slices.Equal(got, keys[:3]) || f.most < 3 || f.leftovers() > 0 {
			t.Fatalf("arrived %v, with up to %d staged and %d temporary files left", got, f.most, f.leftovers())
		}
		f.mu.Lock()
		f.folder.fail = nil
		delete(f.items, keys[5]) // the partner withdraws a file that had been staged
		f.mu.Unlock()
		f.command(e, pb.OrderItems_RESUME, "", keys[3])
		for range 30 {
			s.list()
			time.Sleep(time.Minute)
		}
		withdrawn := f.fate(keys[5])
		if got := f.contents("out"); withdrawn == pb.Fate_SUSPENDED || !slices.Equal(got, slices.Delete(keys, 5, 6)) {
			t.Errorf("after the resume, arrived %v; the withdrawn file is %v", got, withdrawn)
		}
	})
}

func TestFollowersGetTheRoutesOfTheirTurn(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 10)
		f.location = oneLane
		f.refusePublishing("old", keys[3])
		f.term(0, map[string]PortPolicy{"old": {}})
		f.location = func(l *Location) { l.Ordered, l.MaxInFlight = true, 1 }
		f.term(0, map[string]PortPolicy{"new": {}})
		if got := f.contents("new"); !slices.Equal(got, keys[4:]) || f.events("possible-duplicate") > 0 {
			t.Errorf("the new port got %v, with %d possible duplicates", got, f.events("possible-duplicate"))
		}
	})
}

// A new ID would orphan the files that the followers could not remove.
func TestFollowersKeepTheirIDsWhenTheSourceHandlerDies(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 20)
		f.location = oneLane
		f.folder.fail = func(r Request) error {
			if r.Op == OpAbort {
				return errBusy
			}
			return nil
		}
		e, s := f.owner(map[string]PortPolicy{"out": {}})
		s.list()
		time.Sleep(125 * time.Millisecond)
		s.end()
		time.Sleep(time.Second)
		s = &source{w: f.world, e: e, done: make(chan struct{})}
		e.Attach(s, []string{"in"})
		s.list()
		time.Sleep(time.Minute)
		e.Close()
		if got := f.contents("out"); !slices.Equal(got, keys) || f.leftovers() > 0 {
			t.Errorf("arrived %v, %d temporary files left", got, f.leftovers())
		}
	})
}
