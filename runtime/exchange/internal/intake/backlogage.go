package intake

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/btree"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Waiting records when an entry started waiting at its source.
type Waiting struct {
	// Key is the item's key or, for an entry that the adapter excludes, "not listed: " followed
	// by its name.
	Key   string
	Since time.Time
}

const (
	// maxWaiting is the maximum number of entries per location that are passed to the next
	// owner. The oldest are passed, because they show how far behind the location is.
	maxWaiting = 20
	// unlisted is the key prefix for entries that the adapter excludes from its listings.
	unlisted = "not listed: "
	// unlistedFor is how long such an entry may be missing from the adapter's reports, for
	// example after an adapter restart, before its waiting time is reset.
	unlistedFor = 10 * time.Minute
)

// unlistedEntry records when an entry was first excluded, and when the adapter last reported it.
type unlistedEntry struct{ since, reportedAt time.Time }

func newBacklog(waiting []Waiting, now func() time.Time) *backlog {
	l := &backlog{
		now: now, items: map[string]*backlogItem{}, groups: map[reasons.Reason]*btree.BTreeG[*backlogItem]{},
		earlier: map[string]time.Time{}, unlisted: map[string]unlistedEntry{},
	}
	l.unmatched.arrived = map[string]time.Time{}
	for _, w := range waiting {
		if name, ok := strings.CutPrefix(w.Key, unlisted); ok {
			l.unlisted[name] = unlistedEntry{since: w.Since, reportedAt: l.now()}
		} else if name, ok := strings.CutPrefix(w.Key, unmatchedKey); ok {
			l.unmatched.arrived[name] = w.Since
		} else if hashes, ok := strings.CutPrefix(w.Key, baselineKey); ok {
			l.unmatched.baseline = inheritBaseline(hashes, w.Since)
		} else if w.Key == atBroker {
			l.broker.inherited = w.Since
		} else {
			l.earlier[w.Key] = w.Since
		}
	}
	return l
}

// report records which entries the adapter excludes. A group's waiting time starts when its
// first entry was seen, even by an earlier process.
func (l *backlog) report(groups []*adapterpb.LeftOut_Group) {
	now := l.now()
	for _, g := range groups {
		g.Code = reasons.OfWait(g.GetCode(), "", g.GetReason()).Code
		if len(g.GetNames()) == 0 {
			continue
		}
		name := g.GetNames()[0]
		since := time.UnixMilli(g.GetSinceMs())
		if was, ok := l.unlisted[name]; ok && was.since.Before(since) {
			since = was.since
			g.SinceMs = since.UnixMilli()
		}
		l.unlisted[name] = unlistedEntry{since: since, reportedAt: now}
	}
	maps.DeleteFunc(l.unlisted, func(_ string, e unlistedEntry) bool { return now.Sub(e.reportedAt) > unlistedFor })
	l.reported = groups
	l.noteStaleDone()
}

// Oldest returns up to maxWaiting entries that have been waiting since before the given time,
// oldest first, followed by the baseline of unmatched entries.
func (l *backlog) Oldest(before time.Time) (all []Waiting) {
	add := func(key string, since time.Time) bool {
		if since.Before(before) {
			all = append(all, Waiting{key, since})
		}
		return since.Before(before)
	}
	all = l.unmatched.waiting() // however new they are, or the next owner would take them for old ones
	if since := l.broker.since(); !since.IsZero() {
		add(atBroker, since)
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
		group.Ascend(func(i *backlogItem) bool {
			count++
			return add(i.key, i.since) && count < maxWaiting
		})
	}
	slices.SortFunc(all, func(a, b Waiting) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Key, b.Key)) })
	return append(all[:min(len(all), maxWaiting)], l.unmatched.baseline.waiting()...)
}
