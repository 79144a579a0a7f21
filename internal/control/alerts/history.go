package alerts

import (
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// ShortHistory describes a node's message history whose size limit cuts its period short.
type ShortHistory struct {
	Node     string
	Since    time.Time
	Reach    time.Duration // from Since until now
	MaxAge   time.Duration
	MaxBytes int64
}

// StoredCopies describes the originals or the outputs in a node's history.
type StoredCopies struct {
	// Oldest is zero without copies.
	Oldest time.Time `json:",omitzero"`
	// MaxAge is their retention period.
	MaxAge time.Duration `json:",omitempty"`
	// Short is set if the size limit cuts their period short.
	Short *ShortHistory `json:",omitempty"`
}

// largestHistory is the maximum of history.max_bytes and journal.max_bytes.
const largestHistory = 64 << 30

// shortHistory adds one note of each kind for the cluster, because the settings are usually the same on every node.
func (l *list) shortHistory() {
	if len(l.facts.ShortHistories) > 0 {
		h := shortest(l.facts.ShortHistories)
		l.addShort(h, "history.max_age", "history.max_bytes", alert{
			typ: typeHistoryShort, id: "history",
			title:  "the message history reaches back only to " + dateTime(&h.Since, l.zone),
			cause:  fmt.Sprintf("node %s has reached history.max_bytes, which is %s", h.Node, binarySize(h.MaxBytes)),
			action: "lower history.max_age, or set track: none on busy locations",
		})
	}
	short := l.facts.ShortOriginals
	title := "stored content reaches back only to %s, so older messages cannot be resent and new outputs may not be stored"
	if len(short) == 0 {
		short = l.facts.ShortOutputs
		title = "stored outputs are incomplete up to %s, because originals take priority"
	}
	if len(short) > 0 {
		h := shortest(short)
		l.addShort(h, "history.content_max_age", "history.max_bytes", alert{
			typ: typeHistoryShort, id: "history-content",
			title:  fmt.Sprintf(title, dateTime(&h.Since, l.zone)),
			cause:  fmt.Sprintf("the copies on node %s have filled their half of history.max_bytes, which is %s", h.Node, binarySize(h.MaxBytes)),
			action: "raise history.max_bytes, lower history.content_max_age, or store the content of fewer locations",
		})
	}
}

func shortest(all []ShortHistory) ShortHistory {
	return slices.MaxFunc(all, func(a, b ShortHistory) int { return a.Since.Compare(b.Since) })
}

// addShort adds a note, with the limit that would hold the whole period if there is one.
func (l *list) addShort(h ShortHistory, ageKey, sizeKey string, a alert) {
	// The margin allows for busier days.
	needed := 1.25 * float64(h.MaxBytes) * h.MaxAge.Seconds() / max(h.Reach, time.Second).Seconds()
	for size := int64(1 << 20); size <= largestHistory; size *= 2 {
		if float64(size) >= needed {
			a.action = "lower " + ageKey + ", or raise the limit to keep " + period(h.MaxAge) + " at the current rate"
			a.command = "fairlead cluster set " + sizeKey + "=" + binarySize(size)
			break
		}
	}
	l.add(l.clusterSubject(), a)
}

func binarySize(bytes int64) string {
	if bytes%(1<<30) == 0 {
		return fmt.Sprintf("%dGiB", bytes>>30)
	}
	return fmt.Sprintf("%dMiB", bytes>>20)
}

func period(d time.Duration) string {
	if hours := int(d.Hours()); hours%24 != 0 {
		return humanize.Plural(hours, "hour")
	}
	return humanize.Plural(int(d.Hours())/24, "day")
}
