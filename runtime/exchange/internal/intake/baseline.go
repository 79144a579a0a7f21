package intake

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// baselineKey is the key prefix under which a baseline is passed to the next owner.
	baselineKey = "unmatched at first:"
	// maxBaseline limits the entries in a baseline, because the ledger stores it.
	maxBaseline = 500
)

// baseline holds the unmatched entries of a location's first listing. With it, a later owner recognizes
// the entries that arrived while no node was listing the source.
type baseline struct {
	at        time.Time // zero before the first listing
	hashes    []string
	inherited bool
	// incomplete means that the entries are too many, or that the adapter does not name them all.
	incomplete bool
}

func inheritBaseline(hashes string, at time.Time) baseline {
	return baseline{at: at, hashes: strings.Fields(hashes), inherited: true}
}

// discardBefore drops a baseline that was taken with earlier settings.
func (b *baseline) discardBefore(changed time.Time) {
	if b.at.Before(changed) {
		*b = baseline{}
	}
}

// listed starts the baseline. It stays empty if the adapter has nothing to report.
func (b *baseline) listed(now time.Time) { b.at = cmp.Or(b.at, now) }

// add takes a group from the first listing.
func (b *baseline) add(g *adapterpb.LeftOut_Group) {
	mayBeUnmatched := g.GetCode() == reasons.Unmatched || g.GetCode() == reasons.Other // older adapters send no code
	if b.inherited || !g.GetUnwanted() || !mayBeUnmatched {
		return
	}
	names := unmatchedNames(g)
	if len(names) == 0 || len(b.hashes)+len(names) > maxBaseline {
		b.incomplete = true
		return
	}
	for _, name := range names {
		b.hashes = append(b.hashes, hashName(name))
	}
}

// isNew reports whether an entry in this owner's first listing is known to have arrived after the baseline.
func (b *baseline) isNew(name string) bool {
	return b.inherited && !slices.Contains(b.hashes, hashName(name))
}

// waiting returns the baseline for the next owner, if there is one.
func (b *baseline) waiting() []Waiting {
	if b.at.IsZero() || b.incomplete {
		return nil
	}
	return []Waiting{{baselineKey + strings.Join(b.hashes, " "), b.at}}
}

func hashName(name string) string { return fmt.Sprintf("%x", crc32.ChecksumIEEE([]byte(name))) }
