package exchange

import (
	"hash/fnv"
	"strconv"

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

// likeness is a hash of the properties that survive a change of key: the item's size, and its
// name unless the name is the key. It is 0 for an item that is never compared.
func likeness(item *adapterpb.Item) uint64 {
	if item.GetRecurring() {
		return 0
	}
	name := nameOf(item)
	if name == item.GetKey() {
		name = "" // the name would change with the key
	}
	if name == "" && item.GetSize() < 0 {
		return 0
	}
	h := fnv.New64a()
	h.Write([]byte(name + "\x00" + strconv.FormatInt(item.GetSize(), 10)))
	return h.Sum64()
}

// contentHash is a hash of all parts of a message, or 0 if a part is not complete yet.
func contentHash(m *Message) uint64 { return hashOfParts(m.GetParts()) }

func hashOfParts(parts []*adapterpb.Part) uint64 {
	if len(parts) == 0 {
		return 0
	}
	h := fnv.New64a()
	for _, p := range parts {
		if len(p.GetSha256()) == 0 {
			return 0
		}
		h.Write(p.GetSha256())
	}
	return h.Sum64()
}

// findReplacedLocked checks after a complete listing whether similar items have replaced most of
// the known items, and remembers the vanished items by likeness.
func (s *listingState) findReplacedLocked() {
	gone, all := map[uint64][]string{}, 0
	missing := 0
	for key, k := range s.fates.byKey {
		if k.likeness == 0 || k.fate.GetState() != pb.Fate_DELIVERED {
			continue
		}
		all++
		if _, listed := s.keys[key]; !listed {
			missing++
			gone[k.likeness] = append(gone[k.likeness], key)
		}
	}
	if missing < minReplaced || 2*missing < all {
		return
	}
	left, appeared, undecided := map[uint64]int{}, 0, false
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

// awaitsContent reports whether an item's content must be compared before the item is sent.
func (s *listingState) awaitsContent(item *adapterpb.Item) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return item.GetKept() && len(s.replaced[likeness(item)]) > 0
}

// deliveredAs returns the key under which the same item was delivered before, if any. Fates
// from versions that did not store a content hash are compared by likeness alone.
func (s *listingState) deliveredAs(item *adapterpb.Item, content uint64) (key string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !item.GetKept() {
		return "", false
	}
	for _, key := range s.replaced[likeness(item)] {
		k := s.fates.byKey[key]
		if was := k.contentHash(); k != nil && (was == 0 || content == 0 || was == content) {
			return key, true
		}
	}
	return "", false
}
