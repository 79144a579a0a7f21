package intake

import (
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// countedAs is the category under which a known item is counted in the location's status.
type countedAs uint8

const (
	uncounted countedAs = iota
	countedSuspended
	countedInDoubt
	countedDone // delivered or discarded, and not settled yet
	countedKinds
)

// fateCounts counts a location's fates incrementally, so that reading the location's status
// takes constant time.
type fateCounts struct {
	of [countedKinds]int
	// kept has the keys of undelivered items whose content is on a node's disk.
	kept map[string]bool
}

func (k *knownItem) countsAs() countedAs {
	switch k.fate.GetState() {
	case pb.Fate_SUSPENDED:
		return countedSuspended
	case pb.Fate_INTENDED:
		maybeSent := k.fate.GetRecall() || !k.unsent
		if k.inDoubt && maybeSent {
			return countedInDoubt
		}
	case pb.Fate_DELIVERED, pb.Fate_DISCARDED:
		return countedDone
	}
	return uncounted
}

// update recounts an item after its fate has changed. A forgotten item has a nil fate.
func (c *fateCounts) update(key string, k *knownItem) {
	c.of[k.counted]--
	k.counted = k.countsAs()
	c.of[k.counted]++
	if isOnlyOnNode(k.fate) {
		if c.kept == nil {
			c.kept = map[string]bool{}
		}
		c.kept[key] = true
	} else {
		delete(c.kept, key)
	}
}

func isOnlyOnNode(f *pb.Fate) bool { return isUndelivered(f) && f.OnlyOn() != "" }

// isStoredOriginal reports whether a node has stored the item's own content, and no response or correction.
func isStoredOriginal(f *pb.Fate) bool {
	return f.GetKeptOn() != "" && f.GetResponseOn() == "" && f.GetCorrection() == nil
}

// keptOnGrace is how long an item may be in flight before the status reports that its only copy
// is on a node's disk.
const keptOnGrace = 10 * time.Second

// CountKept adds f to the per-node counts if it is an undelivered item whose only copy is on a
// node's disk.
func CountKept(nodes map[string]int, f *pb.Fate, now time.Time) map[string]int {
	if !isOnlyOnNode(f) || canAskAgain(f) || now.Sub(time.UnixMilli(f.GetIntendedAtMs())) < keptOnGrace {
		return nodes
	}
	if nodes == nil {
		nodes = map[string]int{}
	}
	nodes[f.OnlyOn()]++
	return nodes
}

// canAskAgain reports whether any node can continue an item, because only lookups' answers are stored.
// An answer that has changed suspends the item or its part.
func canAskAgain(item *pb.Fate) bool {
	for f := range item.Tree() {
		if f.GetState() == pb.Fate_SUSPENDED || f.GetKeptOn() != "" {
			return false
		}
		for _, r := range f.Results() {
			if r.GetKeptOn() != "" && r.GetLookupHash() == 0 {
				return false
			}
		}
	}
	return true
}
