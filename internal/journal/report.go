package journal

import (
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

const day = 24 * time.Hour

// Report describes one node's journal to the others, as JSON.
type Report struct {
	Retention
	Spans Spans
	// ReceiptsSince is the result of [ReceiptsSince].
	ReceiptsSince time.Time
	// Bytes and Limit are as in [Stats].
	Bytes, Limit int64
	// BytesPerDay is the recent growth. It is 0 during the first day.
	BytesPerDay int64
	// Holes are the missing periods between the spans, except those in which a release without a journal ran.
	Holes []Gap
	// Peers has what each other node had when this process last asked it, also if it has stopped since.
	Peers map[string]Spans
	// Idle is how long the node has copied nothing, while its peers and its number of spans stayed the same.
	Idle       time.Duration
	WriteError string
	DamagedAt  time.Time
}

// Report returns the current state.
func (s *Store) Report() *Report {
	stats := s.Stats()
	s.mu.Lock()
	segments, changedAt, peers := s.segments, s.changedAt, maps.Clone(s.peers)
	s.mu.Unlock()
	r := &Report{
		Retention: stats.Retention, Spans: stats.Spans, Bytes: stats.Bytes, Limit: stats.Limit, Peers: peers,
		BytesPerDay: bytesPerDay(segments, time.Now()), Idle: time.Since(changedAt), DamagedAt: stats.DamagedAt,
	}
	reader := s.Reader()
	r.ReceiptsSince = ReceiptsSince(reader.summary)
	r.Holes = holes(reader.Gaps(time.Time{}, time.Time{}))
	if stats.WriteError != nil {
		r.WriteError = stats.WriteError.Error()
	}
	return r
}

func holes(gaps []Gap) (unexplained []Gap) {
	for _, hole := range gaps {
		explains := func(g Gap) bool { return g.Cause == EarlierRelease && g.Overlaps(hole.From, hole.To.Add(Slack)) }
		if hole.Cause == Missing && !slices.ContainsFunc(gaps, explains) {
			unexplained = append(unexplained, hole)
		}
	}
	return unexplained
}

// bytesPerDay averages the last week. It leaves out the two busiest hours, which may be a load test.
func bytesPerDay(segments []*segment, now time.Time) int64 {
	var total float64
	since := now
	byHour := map[time.Time]float64{}
	for _, g := range segments {
		startMs, endMs := timesOf(g.summary.GetSpans())
		start, end := time.UnixMilli(startMs), time.UnixMilli(endMs)
		if now.Sub(end) > 7*day {
			continue
		}
		if start.Before(since) {
			since = start
		}
		size := float64(g.summary.GetSize())
		total += size
		byHour[start.Truncate(time.Hour)] += size / max(1, end.Sub(start).Hours())
	}
	if now.Sub(since) < day {
		return 0
	}
	hours := slices.Sorted(maps.Values(byHour))
	for _, busy := range hours[max(0, len(hours)-2):] {
		total -= busy
	}
	return int64(total * day.Hours() / now.Sub(since).Hours())
}

// Since returns the time of the oldest entry, or zero.
func (ss Spans) Since() time.Time {
	if start, _ := timesOf(ss); start != 0 {
		return time.UnixMilli(start).UTC()
	}
	return time.Time{}
}

// Reach returns how far back the size limit lets the journal reach, or 0 if that is at least MaxAge or unknown.
func (r *Report) Reach(now time.Time) time.Duration {
	days := r.MaxAge.Hours() / 24
	limit := max(r.Limit, min(r.Bytes, r.MaxBytes)) // a full disk does not shrink the journal
	switch {
	case r.Bytes > fullAt(limit) && r.Bytes > maxSegmentBytes && !r.hasPeriod(now):
		return max(now.Sub(r.Spans.Since()), time.Second)
	case float64(r.BytesPerDay)*days > float64(limit):
		return max(time.Duration(float64(day)*float64(limit)/float64(r.BytesPerDay)), time.Second)
	}
	return 0
}

// Excess estimates how much other limits would delete, and up to which time. It assumes even traffic.
func (r *Report) Excess(limits Retention, now time.Time) (bytes int64, through time.Time) {
	if r.Bytes == 0 {
		return 0, time.Time{}
	}
	age := now.Sub(r.Spans.Since())
	kept := min(1, float64(limits.MaxBytes)/float64(r.Bytes), limits.MaxAge.Seconds()/age.Seconds())
	return int64((1 - kept) * float64(r.Bytes)), now.Add(-time.Duration(kept * float64(age)))
}

// hasPeriod reports whether the journal reaches back MaxAge. It has a margin, because nodes expire different segments.
func (r *Report) hasPeriod(now time.Time) bool {
	return len(r.Spans) > 0 && now.Sub(r.Spans.Since()) > r.MaxAge-r.MaxAge/100
}

// Sources returns the nodes with entries that r should have, but lacks. A nil report has none.
func (r *Report) Sources(others map[string]*Report, now time.Time) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(others)), func(node string) bool {
		return others[node] == nil || len(Lacking(others[node].Spans, now, r)) == 0
	})
}

// Lacking returns the entries of another journal that none of the holders has. It leaves out the newest,
// which a holder's ledger is about to add, and the oldest if a holder's retention excludes them.
func Lacking(other Spans, now time.Time, holders ...*Report) (missing Spans) {
	var held Spans
	for _, r := range holders {
		if len(r.Spans) == 0 {
			continue
		}
		first, last := r.Spans[0], r.Spans[len(r.Spans)-1]
		keepsNoMore := r.hasPeriod(now) || r.Bytes > fullAt(r.MaxBytes)
		var excused Spans
		for _, span := range other {
			switch order := ledger.CompareClusters(span.Cluster, first.Cluster); {
			case keepsNoMore && order < 0:
				excused = append(excused, span)
			case keepsNoMore && order == 0:
				excused = append(excused, &journalpb.Span{Cluster: first.Cluster, Through: first.After})
			}
		}
		held = Join(held, r.Spans, excused, entriesAfter(Position{last.Cluster, last.Through}))
	}
	for _, span := range other {
		missing = append(missing, held.Lacks(span)...)
	}
	return missing
}
