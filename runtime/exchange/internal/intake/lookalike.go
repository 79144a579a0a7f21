package intake

import (
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A source that keeps its items can change all their keys at once, for example when a mailbox is
// restored or files are touched or copied back. The items would then match no fate and would all
// be resent. So when most known items vanish and a similar number with the same names and sizes
// appear, each new item's content is compared with that of the vanished items before it is sent.

// minReplaced is the number of items that must vanish at once to trigger the comparison.
// Replacing individual files is routine.
const minReplaced = 3

// findReplaced checks after a complete listing whether similar items have replaced most of
// the known items, and remembers the vanished items by metadata hash.
func (s *listing) findReplaced() {
	gone := map[uint64][]string{}
	all := 0
	missing := 0
	for key, k := range s.fates.byKey {
		if k.metadataHash == 0 || k.fate.GetState() != pb.Fate_DELIVERED {
			continue
		}
		all++
		if !s.hasKey(key) && !s.unstable[key] {
			missing++
			gone[k.metadataHash] = append(gone[k.metadataHash], key)
		}
	}
	if missing < minReplaced || 2*missing < all {
		return
	}
	left := map[uint64]int{}
	appeared := 0
	undecided := false
	for like, keys := range gone {
		left[like] = len(keys)
	}
	for key, like := range s.keys {
		if left[like] > 0 {
			left[like]--
			appeared++
			undecided = undecided || s.fates.byKey[key] == nil
		}
	}
	if 2*appeared >= missing && undecided {
		s.replaced = gone
	}
}

// AwaitsContent reports whether an item's content must be compared before the item is sent.
func (s *listing) AwaitsContent(item *adapterpb.Item) bool {
	return item.GetKept() && len(s.replaced[items.MetadataHash(item)]) > 0
}

// DeliveredAs returns the key under which the same item was delivered before, if any. Fates
// from versions that did not store a content hash are compared by metadata alone.
func (s *listing) DeliveredAs(item *adapterpb.Item, content uint64) (key string, ok bool) {
	if !item.GetKept() {
		return "", false
	}
	for _, key := range s.replaced[items.MetadataHash(item)] {
		f := s.fates.Of(key)
		bothHashed := f.GetContent() != 0 && content != 0
		differs := bothHashed && f.GetContent() != content
		if f != nil && !differs {
			return key, true
		}
	}
	return "", false
}
