package exchange

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestDiscardingAWithdrawnFileRemovesWhatWasStaged(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 7)
		f.location = oneLane
		ports, withdrawn := map[string]PortPolicy{"out": {}}, keys[0] // staged in its turn
		f.delay = func(r Request) time.Duration {
			if r.Op == OpPublish {
				return time.Second
			}
			return 0
		}
		e, s := f.owner(ports)
		s.list()
		time.Sleep(500 * time.Millisecond)
		e.Close()
		f.mu.Lock()
		delete(f.items, withdrawn)
		f.mu.Unlock()
		e, s = f.owner(ports)
		defer e.Close()
		poll := func() {
			for range 6 {
				s.list()
				time.Sleep(10 * time.Second)
			}
		}
		if poll(); f.fate(withdrawn) != pb.Fate_SUSPENDED {
			t.Fatalf("the withdrawn file is %s", f.fate(withdrawn))
		}
		f.command(e, pb.OrderItems_DISCARD, "", withdrawn)
		poll()
		if got := f.contents("out"); len(got) != len(keys)-1 || f.leftovers() > 0 {
			t.Errorf("arrived %v, %d temporary files left", got, f.leftovers())
		}
	})
}
