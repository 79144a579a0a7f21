package ledger

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func sameUndecided(t interface{ Fatalf(string, ...any) }, got, want Undecided) {
	if g, w := slices.Collect(got.OldestFirst()), slices.Collect(want.OldestFirst()); !slices.Equal(g, w) {
		t.Fatalf("undecided items are %v, but recomputing gives %v", g, w)
	}
	if g, w := got.NewestSuspended(3), want.NewestSuspended(3); !slices.Equal(g, w) {
		t.Fatalf("the newest suspended items are %v, but recomputing gives %v", g, w)
	}
	if !maps.Equal(got.tallies, want.tallies) {
		t.Fatalf("tallies are %v, but recomputing gives %v", got.tallies, want.tallies)
	}
}

// replicaWith returns a replica with suspended items, and a function that applies a command.
func replicaWith(t *testing.T, suspendedItems int) (f *fsm, apply func(*pb.Command)) {
	t.Helper()
	f = newFSM(nil)
	f.machine = running(t)
	do(t, f.machine, fates("g", "a1", 1, forgotten("k")))
	for i := range suspendedItems {
		do(t, f.machine, fates("g", "a1", 1, intended(fmt.Sprint(i), fmt.Sprint("m", i), "p"), suspended(fmt.Sprint(i), "refused")))
	}
	index := f.machine.State().GetIndex()
	return f, func(c *pb.Command) {
		t.Helper()
		index++
		if err, _ := f.Apply(entry(t, index, c)).(error); err != nil {
			t.Fatal(err)
		}
	}
}

// If a reader held the ledger's lock while examining an item, this test would deadlock.
func TestItemIterationDoesNotBlockLedger(t *testing.T) {
	const items = 3*fatesPerBatch + 1
	f, apply := replicaWith(t, items)
	seen := map[string]bool{}
	for key := range f.fates("in") {
		if len(seen) == 0 {
			apply(fates("g", "a1", 1, intended("late", "late", "p")))
		}
		seen[key] = true
	}
	if delete(seen, "late"); len(seen) != items {
		t.Errorf("seen are %d of %d items", len(seen), items)
	}
	read := 0
	for i := range f.undecided().OldestFirst() {
		if read++; read == 1 {
			apply(orderOf(pb.OrderItems_DISCARD, "7", "m7", ""))
		}
		if i.Key == "7" && i.Fate.GetState() != pb.Fate_SUSPENDED {
			t.Errorf("an item that was suspended when the reading began is %v", i.Fate.GetState())
		}
	}
	if read != items+1 {
		t.Errorf("read are %d of %d undecided items", read, items+1)
	}
	if got, want := f.undecided().Of("in"), (Tally{Intended: 1, Suspended: items - 1}); got != want {
		t.Errorf("counted are %+v, want %+v", got, want)
	}
}

func TestItemIterationCanStopEarly(t *testing.T) {
	f, apply := replicaWith(t, fatesPerBatch+5)
	for range f.fates("in") {
		break
	}
	for range f.undecided().NewestFirst() {
		break
	}
	apply(fates("g", "a1", 1, intended("late", "late", "p"))) // waits for the lock
}
