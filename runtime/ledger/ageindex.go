package ledger

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"strings"
	"unique"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// indexEntry is the compact form of an Item that the indexes store.
type indexEntry struct {
	record unique.Handle[string]
	key    string
	fate   *pb.Fate
}

func (i indexEntry) item() Item { return ItemOf(i.record.Value(), i.key, i.fate) }

func byAge(a, b indexEntry) int {
	if order := cmp.Compare(sinceMs(a.fate), sinceMs(b.fate)); order != 0 {
		return order
	}
	if a.record != b.record {
		return strings.Compare(a.record.Value(), b.record.Value())
	}
	return strings.Compare(a.key, b.key)
}

// ageIndex stores items in chunks, sorted by age. Nearly every new item is the newest, so chunks
// end up full, whereas a balanced tree would leave each node half empty. Clones share chunks
// copy-on-write. An ageIndex is not safe for concurrent use, but its clones are independent.
type ageIndex struct {
	chunks []*chunk // never contains an empty chunk
	// self marks the chunks that are not shared with a clone.
	self *cowToken
}

type chunk struct {
	owner *cowToken
	items []indexEntry
}

// cowToken identifies the index that owns a chunk. It has a nonzero size because Go may give
// zero-size values the same address.
type cowToken struct{ _ byte }

const chunkItems = 128

func newAgeIndex() *ageIndex { return &ageIndex{self: &cowToken{}} }

// clone returns a copy. It takes a few microseconds for a million items.
func (x *ageIndex) clone() *ageIndex {
	x.self = &cowToken{} // all chunks are shared now
	return &ageIndex{chunks: slices.Clone(x.chunks), self: &cowToken{}}
}

// find returns an item's chunk and its position in that chunk.
func (x *ageIndex) find(i indexEntry) (c, at int, found bool) {
	c = sort.Search(len(x.chunks), func(n int) bool { return byAge(x.chunks[n].items[0], i) > 0 })
	c = max(c-1, 0)
	at, found = slices.BinarySearchFunc(x.chunks[c].items, i, byAge)
	return c, at, found
}

func (x *ageIndex) newChunk(items ...indexEntry) *chunk {
	return &chunk{owner: x.self, items: append(make([]indexEntry, 0, chunkItems), items...)}
}

// own returns chunk c for writing, copying it first if it is shared.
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
	pastFullEnd := at == chunkItems && c == len(x.chunks)-1
	if !found && pastFullEnd { // a split would leave the last chunk half empty forever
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
			k = next
			at -= half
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
	for _, c := range []int{c, c - 1} { // merge neighbors, so that nearly empty chunks do not accumulate
		if c < 0 || c+1 >= len(x.chunks) {
			continue
		}
		if len(x.chunks[c].items)+len(x.chunks[c+1].items) <= chunkItems/2 {
			k := x.own(c)
			k.items = append(k.items, x.chunks[c+1].items...)
			x.chunks = slices.Delete(x.chunks, c+1, c+2)
		}
	}
}

// oldestFirst iterates over the items. The index must not change during the iteration.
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

// newestFirst is oldestFirst in reverse order.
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
