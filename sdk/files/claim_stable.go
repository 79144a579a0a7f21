package files

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// siblingAges records since when the files that share a done file have been unchanged. The SDK
// applies stable_for only to the item that it opens, but claiming that item affects all of them.
// Only listings use it, and they do not overlap.
type siblingAges struct {
	// current is from the listing in progress, and previous from the one before. The keys are versions.
	current, previous map[string]time.Time
}

func (a *siblingAges) startListing() { a.previous, a.current = a.current, map[string]time.Time{} }

func (a *siblingAges) observe(version string, now time.Time) time.Duration {
	since, ok := a.previous[version]
	if !ok {
		since = now
	}
	a.current[version] = since
	return now.Sub(since)
}

// unstable returns the unclaimed files that have not passed stable_for and min_age yet.
func (s *source) unstable(sharing []listed, now time.Time) map[string]bool {
	if len(sharing) < 2 {
		return nil
	}
	names := map[string]bool{}
	minAge := s.Selection.MinAge.D()
	for _, l := range sharing {
		young := minAge > 0 && now.Sub(l.modified) < minAge
		if l.at == l.name && (s.siblings.observe(s.versioned(l), now) < s.stableFor(l) || young) {
			names[l.name] = true
		}
	}
	return names
}

// checkStable returns an error while a file that would be claimed with l may still be written.
func (g *doneGroup) checkStable(l listed) error {
	for _, member := range g.unclaimed {
		if name := member.name; name != l.name && g.unstable[name] {
			return sdk.Busy(fmt.Errorf("waiting for %q to stop changing, because it shares the done file %q", Text(name), Text(g.done.name)))
		}
	}
	return nil
}
