package files

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/checkpoint"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxFacts limits the checkpoint to 128 KiB. Further files wait again after a failover.
	maxFacts = 1 << 14
	// factTimeout limits how long the ledger can delay a listing.
	factTimeout = 2 * time.Second
)

// fact is the hash of an observation about one version of a file.
type fact [8]byte

func newFact(observed, path string, l listed) fact {
	sum := sha256.Sum256([]byte(observed + "|" + versionText(path, l.size, l.modified) + l.tag))
	return fact(sum[:])
}

// stableFact is the observation that a file stayed unchanged for the given time.
func (s *source) stableFact(l listed, wait time.Duration) fact {
	return newFact(fmt.Sprint("stable for ", wait), s.join(l.name), l)
}

// usedFact is the observation that a done file had its data files.
func (s *source) usedFact(done listed) fact { return newFact("used", s.join(done.name), done) }

// factStore passes a location's observations to its next owner, through the checkpoint. Timestamps
// cannot replace them: a server's clock may be wrong, and writers preserve old times. Losing a fact
// costs a second wait or leaves a done file behind, so errors do not fail a listing. Only listings
// use the store, and they do not overlap.
type factStore struct {
	env     sdk.Env
	enabled bool
	// saved has the facts in the ledger. It is nil until they are loaded.
	saved map[fact]bool
	// since has the time at which each file of the previous listing first appeared, by its stableFact.
	since map[fact]time.Time
}

// load reads the previous owner's facts, once.
func (f *factStore) load(ctx context.Context) {
	if !f.enabled || f.saved != nil {
		return
	}
	f.saved = map[fact]bool{}
	ctx, cancel := context.WithTimeout(ctx, factTimeout)
	defer cancel()
	data, err := f.env.LoadCheckpoint(ctx)
	if err != nil {
		f.env.Log.Debug("cannot load the list of complete files", "error", err)
	}
	data = bytes.TrimPrefix(data, []byte(checkpoint.CachePrefix))
	for ; len(data) >= len(fact{}); data = data[len(fact{}):] {
		f.saved[fact(data)] = true
	}
}

// save replaces the saved facts if there is a new one, or if none is left.
func (f *factStore) save(ctx context.Context, facts []fact) {
	facts = facts[:min(len(facts), maxFacts)]
	added := slices.ContainsFunc(facts, func(x fact) bool { return !f.saved[x] })
	emptied := len(facts) == 0 && len(f.saved) > 0
	if !added && !emptied {
		return
	}
	data := []byte(checkpoint.CachePrefix)
	f.saved = make(map[fact]bool, len(facts))
	for _, x := range facts {
		data = append(data, x[:]...)
		f.saved[x] = true
	}
	ctx, cancel := context.WithTimeout(ctx, factTimeout)
	defer cancel()
	if err := f.env.SaveCheckpoint(ctx, data); err != nil {
		f.env.Log.Debug("cannot save the list of complete files", "error", err)
	}
}

// syncFacts ends the wait of the items that are known to be stable, and saves the facts of a listing
// before any of its files is picked up. started is when the listing began.
func (s *source) syncFacts(ctx context.Context, items []sdk.Item, started time.Time) {
	if !s.facts.enabled {
		return
	}
	facts := s.usedDoneFiles(items)
	since := map[fact]time.Time{}
	now := time.Now()
	for i, item := range items {
		l := item.Handle.(listed)
		if !item.WaitsAlone || item.Pending || l.modified.IsZero() {
			continue
		}
		stable := s.stableFact(l, item.StableFor)
		first, seen := s.facts.since[stable]
		inherited := s.facts.since == nil && s.facts.saved[stable]
		if !seen && !inherited {
			first = now
		}
		since[stable] = first
		if started.Sub(first) >= item.StableFor {
			items[i].StableFor = 0
			facts = append(facts, stable)
		}
	}
	s.facts.since = since
	s.facts.save(ctx, facts)
}

// usedDoneFiles returns the facts for the done files that a crash could leave behind. Those whose
// files are gone come first, and the others follow in the order of the items.
func (s *source) usedDoneFiles(items []sdk.Item) (facts []fact) {
	if !s.removesDoneLast() {
		return nil
	}
	var pending []fact
	hasFiles := map[*doneUse]bool{}
	for _, item := range items {
		if g := item.Handle.(listed).group; g != nil && !hasFiles[g.use] && g.use.isUsed() {
			hasFiles[g.use] = true
			pending = append(pending, s.usedFact(g.done))
		}
	}
	for _, use := range s.doneHistory.previous {
		if !hasFiles[use] && use.isUsed() {
			facts = append(facts, s.usedFact(use.done))
		}
	}
	return append(facts, pending...)
}
