package tracking

import (
	"slices"
	"time"
)

// Page is the result of a query, from one store or from several.
type Page struct {
	Records []Record
	// Horizon is zero if the page has all matching records. Otherwise, the page has all records
	// whose [Query.Position] is after Horizon, and may lack any of the others.
	Horizon time.Time
}

// Position returns the time by which the query orders a record.
func (q *Query) Position(r *Record) time.Time {
	switch {
	case !q.byArrival():
		return r.Last
	case r.Arrived.IsZero():
		return r.First
	}
	return r.Arrived
}

func (q *Query) byArrival() bool {
	hasText := q.Text != "" || q.Search != "" || q.IDPrefix != "" || q.WithoutChecksum
	return q.Message == "" && (q.ByArrival || hasText)
}

// Page returns one store's or node's result as a page.
func (q *Query) Page(records []Record, truncated bool) Page {
	p := Page{Records: records}
	for i := range records {
		if at := q.Position(&records[i]); truncated && (i == 0 || at.Before(p.Horizon)) {
			p.Horizon = at
		}
	}
	return p
}

// MergePages combines the pages of several stores or nodes; see [Merge].
func MergePages(pages ...Page) (merged Page) {
	lists := make([][]Record, len(pages))
	for i, p := range pages {
		if lists[i] = p.Records; p.Horizon.After(merged.Horizon) {
			merged.Horizon = p.Horizon
		}
	}
	merged.Records = Merge(lists...)
	return merged
}

// Trim is the inverse of [Query.Page]. It drops the records beyond the horizon and the limit.
func (q *Query) Trim(p Page) (records []Record, truncated bool) {
	records = slices.DeleteFunc(p.Records, func(r Record) bool { return q.Position(&r).Before(p.Horizon) })
	if len(records) <= q.limit() {
		return records, !p.Horizon.IsZero()
	}
	slices.SortStableFunc(records, func(a, b Record) int { return q.Position(&b).Compare(q.Position(&a)) })
	return records[:q.limit()], true
}

func (q *Query) limit() int {
	if q.Limit <= 0 {
		return DefaultLimit
	}
	return min(q.Limit, MaxLimit)
}
