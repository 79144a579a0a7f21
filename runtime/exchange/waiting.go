package exchange

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/btree"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Waiting says since when an entry has been waiting at its source.
type Waiting struct {
	// Key is the item's key, or "not listed: " and the name of an entry that the adapter leaves out.
	Key   string
	Since time.Time
}

const (
	// maxWaiting bounds the entries of a location that the next owner receives. They are the oldest,
	// because these show how late the location is.
	maxWaiting = 20
	// unlisted is the prefix in the keys of entries that the adapter leaves out of its listings.
	unlisted = "not listed: "
	// unlistedFor is how long such an entry may be missing from the adapter's reports, for example
	// after the adapter's start, without losing its time.
	unlistedFor = 10 * time.Minute
)

// unlistedEntry says since when an entry has been left out, and when the adapter last reported it.
type unlistedEntry struct{ since, told time.Time }

func newLeftovers(waiting []Waiting) leftovers {
	l := leftovers{
		items: map[string]*leftover{}, groups: map[string]*btree.BTreeG[*leftover]{},
		earlier: map[string]time.Time{}, unlisted: map[string]unlistedEntry{},
	}
	for _, w := range waiting {
		if name, ok := strings.CutPrefix(w.Key, unlisted); ok {
			l.unlisted[name] = unlistedEntry{since: w.Since, told: time.Now()}
		} else {
			l.earlier[w.Key] = w.Since
		}
	}
	return l
}

// report notes which entries the adapter leaves out. The time of a group begins when its first entry
// was seen, even if an earlier process saw it.
func (l *leftovers) report(groups []*adapterpb.LeftOut_Group) {
	now := time.Now()
	for _, g := range groups {
		if len(g.GetNames()) == 0 {
			continue
		}
		name, since := g.GetNames()[0], time.UnixMilli(g.GetSinceMs())
		if was, ok := l.unlisted[name]; ok && was.since.Before(since) {
			since = was.since
			g.SinceMs = since.UnixMilli()
		}
		l.unlisted[name] = unlistedEntry{since: since, told: now}
	}
	maps.DeleteFunc(l.unlisted, func(_ string, e unlistedEntry) bool { return now.Sub(e.told) > unlistedFor })
	l.reported = groups
}

// forgetEarlier is called after a complete listing: entries that only an earlier owner has seen are
// gone.
func (l *leftovers) forgetEarlier() { clear(l.earlier) }

// oldest returns the entries that have waited since before the given time, the oldest first, up to
// maxWaiting.
func (l *leftovers) oldest(before time.Time) (all []Waiting) {
	add := func(key string, since time.Time) bool {
		if since.Before(before) {
			all = append(all, Waiting{key, since})
		}
		return since.Before(before)
	}
	for _, g := range l.reported {
		if len(g.GetNames()) > 0 {
			add(unlisted+g.GetNames()[0], time.UnixMilli(g.GetSinceMs()))
		}
	}
	for key, since := range l.earlier {
		add(key, since)
	}
	for _, group := range l.groups {
		count := 0
		group.Ascend(func(i *leftover) bool {
			count++
			return add(i.key, i.since) && count < maxWaiting
		})
	}
	slices.SortFunc(all, func(a, b Waiting) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Key, b.Key)) })
	return all[:min(len(all), maxWaiting)]
}

// Waiting returns the oldest entries that have waited at a location's source since before the given
// time.
func (e *Exchange) Waiting(location string, before time.Time) []Waiting {
	r := e.receivers.get(location)
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.status.left.oldest(before)
}
