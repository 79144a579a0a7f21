package ledger

import (
	"fmt"
	"slices"
	"testing"
	"unique"

	"pgregory.net/rapid"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestAgeIndexIsSortedAndClonesAreIndependent(t *testing.T) {
	type sameSet struct {
		index *ageIndex
		items map[string]indexEntry
	}
	check := func(t *rapid.T, s sameSet) {
		want := []indexEntry{}
		for _, i := range s.items {
			want = append(want, i)
		}
		slices.SortFunc(want, byAge)
		got := slices.Collect(s.index.oldestFirst())
		if !slices.EqualFunc(got, want, func(a Item, b indexEntry) bool { return a == b.item() }) {
			t.Fatalf("the index has %d items, want these %d", len(got), len(want))
		}
		slices.Reverse(got)
		if back := slices.Collect(s.index.newestFirst()); !slices.Equal(got, back) {
			t.Fatal("newestFirst is not the reverse of oldestFirst")
		}
		for _, c := range s.index.chunks {
			if len(c.items) == 0 || len(c.items) > chunkItems {
				t.Fatalf("a chunk of %d items", len(c.items))
			}
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		sets := []sameSet{{newAgeIndex(), map[string]indexEntry{}}}
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			s := sets[rapid.IntRange(0, len(sets)-1).Draw(t, "set")]
			from, many := rapid.IntRange(0, 500).Draw(t, "from"), rapid.IntRange(1, 3*chunkItems).Draw(t, "many")
			step := rapid.SampledFrom([]int{-1, 1, 7}).Draw(t, "step")
			add := rapid.Bool().Draw(t, "add")
			for n := range many {
				at := from + n*step
				i := indexEntry{record: unique.Make("in"), key: fmt.Sprint(at), fate: &pb.Fate{State: pb.Fate_INTENDED, IntendedAtMs: int64(at / 3)}}
				if add {
					s.index.add(i)
					s.items[i.key] = i
				} else {
					s.index.remove(i)
					delete(s.items, i.key)
				}
			}
			if rapid.Bool().Draw(t, "copy") {
				items := map[string]indexEntry{}
				for key, i := range s.items {
					items[key] = i
				}
				sets = append(sets, sameSet{s.index.clone(), items})
			}
			for _, s := range sets {
				check(t, s)
			}
		}
	})
}

func TestAgeIndexFillsOldChunks(t *testing.T) {
	const items = 10 * chunkItems
	x := newAgeIndex()
	for n := range items {
		x.add(indexEntry{record: unique.Make("in"), key: fmt.Sprint(n), fate: &pb.Fate{IntendedAtMs: int64(n)}})
	}
	if len(x.chunks) != items/chunkItems {
		t.Errorf("%d items are in %d chunks of %d", items, len(x.chunks), chunkItems)
	}
}
