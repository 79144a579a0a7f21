package ledger

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"unique"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// indexEntry is an Item as the indexes have it, in less memory.
type indexEntry struct {
	record unique.Handle[string]
	key    string
	fate   *pb.Fate
}

func (i indexEntry) item() Item { return ItemOf(i.record.Value(), i.key, i.fate) }

func byAge(a, b indexEntry) int {
	return cmp.Or(cmp.Compare(sinceMs(a.fate), sinceMs(b.fate)), cmp.Compare(a.record.Value(), b.record.Value()), cmp.Compare(a.key, b.key))
}

// ageIndex has items in order of age, in chunks. Nearly all items are added as the newest, which
// leaves full chunks behind, where a balanced tree would leave half of each node empty. Copies
// share the chunks until one of them changes a chunk. Not safe for concurrent use, but copies
// are independent.
type ageIndex struct {
	chunks []*chunk // none is empty
	// self marks the chunks that no copy shares.
	self *cowToken
}

type chunk struct {
	owner *cowToken
	items []indexEntry
}

// cowToken has a size, because Go may give values without size the same address.
type cowToken struct{ _ byte }

const chunkItems = 128

func newAgeIndex() *ageIndex { return &ageIndex{self: &cowToken{}} }

// clone returns a copy. It takes a few microseconds for a million items.
func (x *ageIndex) clone() *ageIndex {
	x.self = &cowToken{} // all chunks are shared now
	return &ageIndex{chunks: slices.Clone(x.chunks), self: &cowToken{}}
}

// find returns the place of an item: its chunk, and the position there.
func (x *ageIndex) find(i indexEntry) (c, at int, found bool) {
	c = sort.Search(len(x.chunks), func(n int) bool { return byAge(x.chunks[n].items[0], i) > 0 })
	c = max(c-1, 0)
	at, found = slices.BinarySearchFunc(x.chunks[c].items, i, byAge)
	return c, at, found
}

func (x *ageIndex) newChunk(items ...indexEntry) *chunk {
	return &chunk{owner: x.self, items: append(make([]indexEntry, 0, chunkItems), items...)}
}

// own returns a chunk that may be changed.
func (x *ageIndex) own(c int) *chunk {
	if x.chunks[c].owner != x.self {
		x.chunks[c] = x.newChunk(x.chunks[c].items...)
	}
	return x.chunks[c]
}

func (x *ageIndex) add(i indexEntry) {
	if len(x.chunks) == 0 {
		x.chunks = []*chunk{x.newChunk(i)}
		return
	}
	c, at, found := x.find(i)
	if !found && at == chunkItems && c == len(x.chunks)-1 {
		x.chunks = append(x.chunks, x.newChunk(i))
		return
	}
	k := x.own(c)
	if found {
		k.items[at] = i
		return
	}
	if len(k.items) == chunkItems {
		const half = chunkItems / 2
		next := x.newChunk(k.items[half:]...)
		clear(k.items[half:])
		k.items = k.items[:half]
		x.chunks = slices.Insert(x.chunks, c+1, next)
		if at > half {
			k, at = next, at-half
		}
	}
	k.items = slices.Insert(k.items, at, i)
}

func (x *ageIndex) remove(i indexEntry) {
	if len(x.chunks) == 0 {
		return
	}
	c, at, found := x.find(i)
	if !found {
		return
	}
	k := x.own(c)
	k.items = slices.Delete(k.items, at, at+1)
	if len(k.items) == 0 {
		x.chunks = slices.Delete(x.chunks, c, c+1)
		return
	}
	for _, c := range []int{c, c - 1} { // so that no row of nearly empty chunks remains
		if c >= 0 && c+1 < len(x.chunks) && len(x.chunks[c].items)+len(x.chunks[c+1].items) <= chunkItems/2 {
			k := x.own(c)
			k.items = append(k.items, x.chunks[c+1].items...)
			x.chunks = slices.Delete(x.chunks, c+1, c+2)
		}
	}
}

// oldestFirst iterates over the items; the index must not change meanwhile.
func (x *ageIndex) oldestFirst() iter.Seq[Item] {
	return func(yield func(Item) bool) {
		for _, c := range x.chunks {
			for _, i := range c.items {
				if !yield(i.item()) {
					return
				}
			}
		}
	}
}

// newestFirst is oldestFirst the other way round.
func (x *ageIndex) newestFirst() iter.Seq[Item] {
	return func(yield func(Item) bool) {
		for _, c := range slices.Backward(x.chunks) {
			for _, i := range slices.Backward(c.items) {
				if !yield(i.item()) {
					return
				}
			}
		}
	}
}
