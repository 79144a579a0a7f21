package alerts

import (
	"fmt"
	"slices"
	"time"
)

// ShortHistory describes a node's message history whose size limit cuts its period short.
type ShortHistory struct {
	Node     string
	Since    time.Time
	Reach    time.Duration // from Since until now
	MaxAge   time.Duration
	MaxBytes int64
}

// largestHistory is the maximum of history.max_bytes.
const largestHistory = 64 << 30

// shortHistory adds one note for the cluster, because the settings are usually the same on every node.
func (l *list) shortHistory() {
	if len(l.facts.ShortHistories) == 0 {
		return
	}
	h := slices.MaxFunc(l.facts.ShortHistories, func(a, b ShortHistory) int { return a.Since.Compare(b.Since) })
	a := alert{
		typ: typeHistoryShort, id: "history",
		title:  "the message history reaches back only to " + dateTime(&h.Since, l.zone),
		cause:  fmt.Sprintf("node %s has reached history.max_bytes, which is %s", h.Node, binarySize(h.MaxBytes)),
		action: "lower history.max_age, or set track: none on busy locations",
	}
	// The margin allows for busier days.
	needed := 1.25 * float64(h.MaxBytes) * h.MaxAge.Seconds() / max(h.Reach, time.Second).Seconds()
	for size := int64(1 << 20); size <= largestHistory; size *= 2 {
		if float64(size) >= needed {
			a.action = "lower history.max_age, or raise the limit to keep " + period(h.MaxAge) + " at the current rate"
			a.command = "fairlead cluster set history.max_bytes=" + binarySize(size)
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
		return Count(hours, "hour")
	}
	return Count(int(d.Hours())/24, "day")
}
