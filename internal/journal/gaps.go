package journal

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// Cause says why the journal may lack records.
type Cause int

const (
	// BeforeStart is the time before the oldest entry that the node has.
	BeforeStart Cause = iota + 1
	// Missing entries were damaged or never stored here, and no other node has supplied them.
	Missing
	// Break is the time between the last known entry of a cluster and its restore or recovery.
	Break
	// EarlierRelease is a time in which a member wrote no records. Like the next two, it concerns only
	// deliveries, not the ledger's events.
	EarlierRelease
	// AtLeastOnce is a time in which a location delivered without commits.
	AtLeastOnce
	// Untracked is a time in which a location delivered with track: none.
	Untracked
)

var causeOf = map[journalpb.Exemption_Reason]Cause{
	journalpb.Exemption_EARLIER_RELEASE: EarlierRelease,
	journalpb.Exemption_AT_LEAST_ONCE:   AtLeastOnce,
	journalpb.Exemption_UNTRACKED:       Untracked,
}

// Gap is a period of which the journal may lack records.
type Gap struct {
	Cause Cause
	// From is included, and To is excluded. Zero means no bound.
	From, To time.Time
	// Location is the only location that the gap concerns, or "".
	Location string
}

// Overlaps reports whether the gap has a moment of a period. Zero times mean no bound.
func (g Gap) Overlaps(since, until time.Time) bool {
	return (g.To.IsZero() || since.Before(g.To)) && (until.IsZero() || g.From.Before(until))
}

// Contains reports whether a time is strictly between the two bounds.
func (g Gap) Contains(t time.Time) bool { return t.After(g.From) && t.Before(g.To) }

// Gaps returns the gaps that overlap a period, earliest first. It cannot know what follows [Reader.Through].
func (r *Reader) Gaps(since, until time.Time) []Gap {
	spans := r.Spans()
	if len(spans) == 0 {
		return []Gap{{Cause: BeforeStart}}
	}
	var gaps []Gap
	if first := spans[0]; first.After > 0 || ledger.WasRecovered(first.Cluster) {
		gaps = append(gaps, Gap{Cause: BeforeStart, To: time.UnixMilli(first.StartMs)})
	}
	for i, next := range spans[1:] {
		previous := spans[i]
		g := Gap{Cause: Break, From: time.UnixMilli(previous.EndMs), To: time.UnixMilli(next.StartMs)}
		if previous.Cluster == next.Cluster || previous.Through < next.After {
			g.Cause = Missing
			g.From = g.From.Add(-Slack)
		}
		if g.To.Before(g.From) { // the former cluster has outlived its successor's start
			g.From, g.To = g.To, g.From
		}
		gaps = append(gaps, g)
	}
	for _, e := range r.summary.Exemptions {
		if e.Reason != journalpb.Exemption_CLOCK_SKEW {
			gaps = append(gaps, gapOf(e))
		}
	}
	slices.SortStableFunc(gaps, func(a, b Gap) int { return a.From.Compare(b.From) })
	return slices.DeleteFunc(gaps, func(g Gap) bool { return !g.Overlaps(since, until) })
}

func gapOf(e *journalpb.Exemption) Gap {
	return Gap{Cause: causeOf[e.Reason], Location: e.Location, From: time.UnixMilli(e.FromMs), To: time.UnixMilli(e.ToMs)}
}

// Skews returns the periods in which the nodes' clocks differed, earliest first. They lack no records,
// but a record from such a period may have any of its times.
func (r *Reader) Skews() (periods []Gap) {
	for _, e := range r.summary.Exemptions {
		if e.Reason == journalpb.Exemption_CLOCK_SKEW {
			periods = append(periods, gapOf(e))
		}
	}
	return periods
}

// ReceiptsSince returns how far back a journal has receipts, or zero if it is empty. After an upgrade,
// its oldest entries are from a release that wrote none.
func ReceiptsSince(summary *journalpb.Summary) time.Time {
	since := Spans(summary.GetSpans()).Since()
	for _, e := range summary.GetExemptions() {
		if e.GetReason() == journalpb.Exemption_EARLIER_RELEASE && e.GetFromMs() <= since.Add(Slack).UnixMilli() {
			since = time.UnixMilli(e.GetToMs()).UTC()
		}
	}
	return since
}

// Through returns the time of the latest entry, or zero. The cluster may have committed later ones.
func (r *Reader) Through() time.Time {
	if _, end := timesOf(r.Spans()); end != 0 {
		return time.UnixMilli(end)
	}
	return time.Time{}
}
