package exchange

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// longTerm runs one owner for three minutes of simulated time.
func (w *world) longTerm(ports map[string]PortPolicy) {
	w.cutAt = 0
	e, s := w.owner(ports)
	defer e.Close()
	defer s.end()
	for range 6 {
		s.list()
		time.Sleep(30 * time.Second)
		waitIdle()
	}
}

func TestOutageLeavesNoTemporaryFiles(t *testing.T) {
	ports := map[string]PortPolicy{"main": {Backup: "spare", BackupAfter: time.Second}, "spare": {}}
	for _, n := range []int{1, 3} {
		for from := 1; from <= 3*n+2; from++ {
			race.Synctest(t, func(t *testing.T) {
				f, keys := newBatchWorld(t, n)
				f.location = func(l *Location) { l.Ports = []string{"main"} }
				calls := 0
				back := time.Now().Add(time.Minute)
				f.folder.fail = func(r Request) error {
					if r.Port != "main" || time.Now().After(back) {
						return nil
					}
					calls++
					if calls < from {
						return nil
					}
					if calls == from && r.Op == OpStage {
						_, _ = f.withMarkers(r, "partial")
					}
					return Unreachable("the server is down")
				}
				f.longTerm(ports)
				got := slices.Sorted(slices.Values(append(f.contents("main"), f.contents("spare")...)))
				if !slices.Equal(got, keys) || f.leftovers() > 0 {
					t.Errorf("%d items, down from call %d: arrived %v, %d temporary files left", n, from, got, f.leftovers())
				}
			})
		}
	}
}

func TestFileStagedAheadAndRemovedDuringACrashNeedsNoOperator(t *testing.T) {
	ports := map[string]PortPolicy{"out": {}}
	withdrawn := 0
	for at, cut := 1, true; cut; at++ {
		race.Synctest(t, func(t *testing.T) {
			f, keys := newBatchWorld(t, 6)
			f.location = oneLane
			f.delay = func(r Request) time.Duration {
				if r.Op == OpPublish {
					return 100 * time.Millisecond
				}
				return time.Millisecond
			}
			cut = f.term(at, ports)
			gone := keys[4]
			if !slices.Contains(f.contents("out"), gone) {
				keys = slices.Delete(keys, 4, 5)
				if f.progress(gone, "out") == pb.Progress_STAGED {
					withdrawn++
				}
			}
			delete(f.items, gone)
			f.longTerm(ports)
			if state := f.fate(gone); state == pb.Fate_SUSPENDED || state == pb.Fate_INTENDED {
				t.Errorf("cut at %d: the removed item is %v", at, state)
			}
			if got := f.contents("out"); !slices.Equal(got, keys) || f.leftovers() > 0 {
				t.Errorf("cut at %d: arrived %v, %d temporary files left", at, got, f.leftovers())
			}
		})
	}
	if withdrawn == 0 {
		t.Error("no crash left the item staged")
	}
}

func TestFileRemovedDuringACrashIsSuspendedOnlyIfItHasNotArrived(t *testing.T) {
	ports := map[string]PortPolicy{"out": {}}
	unrecorded := 0
	for at, cut := 1, true; cut; at++ {
		race.Synctest(t, func(t *testing.T) {
			f, keys := newBatchWorld(t, 3)
			cut = f.term(at, ports)
			arrived := f.contents("out")
			var unpublished []string
			for _, key := range keys {
				switch {
				case f.fate(key) != pb.Fate_INTENDED:
				case slices.Contains(arrived, key):
					unrecorded++
				default:
					unpublished = append(unpublished, key)
				}
				delete(f.items, key)
			}
			f.cutAt = 0
			e, s := f.owner(ports)
			for range 24 { // a delivered item is forgotten, and its marker removed, after ten minutes
				s.list()
				time.Sleep(30 * time.Second)
			}
			s.end()
			e.Close()
			for _, key := range arrived {
				if state := f.fate(key); state == pb.Fate_SUSPENDED || state == pb.Fate_INTENDED {
					t.Errorf("cut at %d: %s has arrived, but is %v", at, key, state)
				}
			}
			for _, key := range unpublished {
				if state := f.fate(key); state != pb.Fate_SUSPENDED {
					t.Errorf("cut at %d: %s has not arrived, but is %v", at, key, state)
				}
			}
			if got := f.contents("out"); !slices.Equal(got, arrived) || len(got) == len(keys) && f.leftovers() > 0 {
				t.Errorf("cut at %d: arrived %v, want %v; %d temporary files left", at, got, arrived, f.leftovers())
			}
		})
	}
	if unrecorded == 0 {
		t.Error("no crash fell between an arrival and its commit")
	}
}
