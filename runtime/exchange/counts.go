package exchange

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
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
		if k.inDoubt && (k.fate.GetRecall() || !k.unsent) {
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
	undelivered := k.fate.GetState() == pb.Fate_SUSPENDED || k.fate.GetState() == pb.Fate_INTENDED
	if undelivered && k.fate.GetKeptOn() != "" {
		if c.kept == nil {
			c.kept = map[string]bool{}
		}
		c.kept[key] = true
	} else {
		delete(c.kept, key)
	}
}

// addCountsLocked adds the counts to a location's status.
func (t *fateTable) addCountsLocked(s *apitypes.LocationStatus, now time.Time) {
	s.Suspended, s.InDoubt = t.counts.of[countedSuspended], t.counts.of[countedInDoubt]
	for key := range t.counts.kept {
		s.KeptOn = CountKept(s.KeptOn, t.byKey[key].fate, now)
	}
	if t.listing.removes || t.handler.pushed {
		s.Settling = t.counts.of[countedDone]
		return
	}
	for key := range t.deliveries.inFlight { // the source keeps all other delivered items
		if k := t.byKey[key]; k != nil && k.counted == countedDone {
			s.Settling++
		}
	}
}
