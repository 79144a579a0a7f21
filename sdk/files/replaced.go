package files

import (
	"maps"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// minReplacements allows for an upload that starts again once.
	minReplacements = 2
	// replacedWaits is the number of waits after which an absent name is forgotten.
	replacedWaits = 3
	// minSizePercent is how a new version must compare with the smallest replaced one to count as complete.
	minSizePercent = 90
)

// replacedNames finds the names that are replaced too often for any version to pass the implicit wait.
// Only listings use it, and they do not overlap.
type replacedNames struct {
	names map[string]replacedName
	// exempt has the versions of the previous listing that got the short wait. They keep it, because
	// an item that is held back again would count as gone.
	exempt   map[string]bool
	listedAt time.Time
}

type replacedName struct {
	latest       listed
	since        time.Time     // when latest was first listed
	listedAt     time.Time     // when it was last listed
	wait         time.Duration // that of latest
	replacements int
	smallest     int64 // the size of the smallest version that was replaced
}

// observe records a listed file, and reports whether it is a new version that gets the short wait.
// previous is the time of the previous listing.
func (n *replacedName) observe(l listed, previous, now time.Time, wait time.Duration) bool {
	was := *n
	n.listedAt = now
	if l.sameVersion(was.latest) && !was.since.IsZero() {
		if now.Sub(was.since) >= wait { // the writer leaves enough time
			n.replacements = 0
		}
		return false
	}
	n.latest, n.since, n.wait = l, now, wait
	overwritten := was.listedAt.Equal(previous) && previous.Sub(was.since) < was.wait
	switch {
	case !overwritten:
	case l.size > was.latest.size: // the upload may be continuing
		return false
	case was.latest.size > 0:
		if n.replacements == 0 || was.latest.size < n.smallest {
			n.smallest = was.latest.size
		}
		n.replacements++
	}
	if n.replacements < minReplacements || l.size*100 < n.smallest*minSizePercent {
		return false
	}
	n.wait = shortWait
	return true
}

// shortenWaits gives such names the short wait, unless the deployment has chosen a wait.
func (s *source) shortenWaits(items []sdk.Item, now time.Time) {
	wait := s.Wait(s.env)
	if !s.Taking.StableForUnset || s.Taking.MaxWritePause > 0 || wait <= shortWait {
		return
	}
	r := &s.replaced
	maps.DeleteFunc(r.names, func(_ string, n replacedName) bool { return now.Sub(n.listedAt) > replacedWaits*wait })
	exempt := map[string]bool{}
	for i, item := range items {
		l := item.Handle.(listed)
		if !item.WaitsAlone || item.Pending || l.trailing || l.coarse {
			continue
		}
		version := item.Key + item.Version
		short := r.exempt[version]
		if !l.claimed() {
			name := r.names[l.name]
			short = name.observe(l, r.listedAt, now, wait) || short
			r.names[l.name] = name
		}
		if short {
			exempt[version] = true
			items[i].StableFor = min(item.StableFor, s.allowForTimestamps(l, shortWait))
			s.rewrites.waitShortened(l.name, now)
		}
	}
	r.exempt, r.listedAt = exempt, now
}
