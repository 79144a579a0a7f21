package journal

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// Spans is a set of ledger entries. Its spans are in the order of the clusters' succession and then
// of their indexes, and no two of them touch. They are never modified.
type Spans []*journalpb.Span

// Join returns the set of the entries that any of the spans has.
func Join(lists ...[]*journalpb.Span) (joined Spans) {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b *journalpb.Span) int {
		return cmp.Or(ledger.CompareClusters(a.GetCluster(), b.GetCluster()), cmp.Compare(a.GetAfter(), b.GetAfter()))
	})
	for _, s := range all {
		if len(joined) > 0 {
			if last := joined[len(joined)-1]; last.Cluster == s.GetCluster() && s.GetAfter() <= last.Through {
				extend(last, s)
				continue
			}
		}
		joined = append(joined, proto.CloneOf(s))
	}
	return joined
}

func extend(s, by *journalpb.Span) {
	s.Through = max(s.Through, by.GetThrough())
	s.StartMs = earlier(s.StartMs, by.GetStartMs())
	s.EndMs = max(s.EndMs, by.GetEndMs())
}

// earlier is min for times of which 0 means none.
func earlier(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// Lacks returns the parts of a span that are not in the set. They have the times of the whole.
func (ss Spans) Lacks(s *journalpb.Span) (missing []*journalpb.Span) {
	add := func(after, through uint64) {
		if after < through {
			missing = append(missing, &journalpb.Span{Cluster: s.GetCluster(), After: after, Through: through, StartMs: s.GetStartMs(), EndMs: s.GetEndMs()})
		}
	}
	after := s.GetAfter()
	for _, have := range ss {
		if have.Cluster == s.GetCluster() {
			add(after, min(have.After, s.GetThrough()))
			after = max(after, have.Through)
		}
	}
	add(after, s.GetThrough())
	return missing
}

// combine returns the summary of everything that the summaries describe.
func combine(summaries ...*journalpb.Summary) *journalpb.Summary {
	all := &journalpb.Summary{}
	for _, s := range summaries {
		all.Spans = append(all.Spans, s.GetSpans()...)
		all.Exemptions = append(all.Exemptions, s.GetExemptions()...)
		all.EarliestNs = earlier(all.EarliestNs, s.GetEarliestNs())
		all.LatestNs = max(all.LatestNs, s.GetLatestNs())
		all.Size += s.GetSize()
	}
	all.Spans = Join(all.Spans)
	all.Exemptions = joinExemptions(all.Exemptions)
	return all
}

// joinExemptions merges the periods that have the same reason and location, and are close to each other.
func joinExemptions(all []*journalpb.Exemption) (joined []*journalpb.Exemption) {
	bySubject := func(a, b *journalpb.Exemption) int {
		return cmp.Or(cmp.Compare(a.GetReason(), b.GetReason()), cmp.Compare(a.GetLocation(), b.GetLocation()))
	}
	slices.SortFunc(all, func(a, b *journalpb.Exemption) int {
		return cmp.Or(bySubject(a, b), cmp.Compare(a.GetFromMs(), b.GetFromMs()))
	})
	for _, e := range all {
		if len(joined) > 0 {
			if last := joined[len(joined)-1]; bySubject(last, e) == 0 && e.GetFromMs() <= last.ToMs+Slack.Milliseconds() {
				last.ToMs = max(last.ToMs, e.GetToMs())
				continue
			}
		}
		joined = append(joined, proto.CloneOf(e))
	}
	return joined
}

// timesOf returns the earliest and the latest time of the spans' entries, or zeros.
func timesOf(spans []*journalpb.Span) (startMs, endMs int64) {
	for _, s := range spans {
		startMs = earlier(startMs, s.GetStartMs())
		endMs = max(endMs, s.GetEndMs())
	}
	return startMs, endMs
}
