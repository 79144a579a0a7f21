package intake

import (
	"cmp"
	"time"
)

const (
	// MaxReadFailures is the number of failed reads after which an item is suspended, so that one
	// malformed item cannot block a location.
	MaxReadFailures = 5
	// ReadPatience is how long the reads of a listed item must have failed as well, however often it is polled.
	ReadPatience = 5 * time.Minute
	// An item raises an alert once alertReadFailures reads in a row have failed, over at least alertReadsAfter.
	alertReadFailures = 3
	alertReadsAfter   = 10 * time.Second
	// maxCountedReads limits the number of items whose failures are tracked.
	maxCountedReads = 10_000
)

// readFailures counts failed reads by key.
type readFailures map[string]failedReads

type failedReads struct {
	count int
	since time.Time
}

func (r failedReads) add(now time.Time) failedReads {
	return failedReads{r.count + 1, cmp.Or(r.since, now)}
}

// isUnreadable reports whether an item's failed reads call for an alert.
func (i *backlogItem) isUnreadable() bool {
	return i.reads.count >= alertReadFailures && i.failed.Sub(i.reads.since) >= alertReadsAfter
}

func (r readFailures) has(key string) bool {
	_, ok := r[key]
	return ok
}

// ReadFailed counts a failed read, and reports whether to give up on the item.
func (m *Machine) ReadFailed(key string) (failures int, giveUp bool) {
	if len(m.reads) >= maxCountedReads {
		clear(m.reads)
	}
	r := m.reads[key].add(m.cfg.Now())
	m.reads[key] = r
	// A broker counts every failure against its delivery limit.
	return r.count, r.count >= MaxReadFailures && (m.Source.pushed || m.cfg.Now().Sub(r.since) >= ReadPatience)
}
