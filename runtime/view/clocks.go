package view

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// clockOffset has the limits of how far a node's clock is ahead of this node's. A slow reply moves
// them apart, and so never looks like a wrong clock.
type clockOffset struct{ least, most time.Duration }

// clocks has the offsets by node.
type clocks map[string]clockOffset

func (v *View) clocksIn(reports map[string]Report) clocks {
	all := clocks{v.cfg.Node: {}}
	for name := range reports {
		if r := reports[name]; name != v.cfg.Node && !r.Clock.IsZero() {
			at := r.Clock.Round(0) // compare wall clocks
			all[name] = clockOffset{least: at.Sub(r.received), most: at.Sub(r.requested)}
		}
	}
	return all
}

// extremes returns offsets that the slowest and the fastest clock certainly reach.
func (c clocks) extremes() (slowest, fastest time.Duration) {
	for _, o := range c {
		slowest = min(slowest, o.most)
		fastest = max(fastest, o.least)
	}
	return slowest, fastest
}

func (c clocks) skew() time.Duration {
	slowest, fastest := c.extremes()
	return fastest - slowest
}

// outliers returns the nodes that disagree with the most others, sorted. Of two nodes, it returns both.
func (c clocks) outliers() (nodes []string) {
	highest := 1
	for _, name := range slices.Sorted(maps.Keys(c)) {
		disagreeing := 0
		for _, other := range c {
			if max(c[name].least-other.most, other.least-c[name].most) > journal.Slack {
				disagreeing++
			}
		}
		if disagreeing > highest {
			highest, nodes = disagreeing, nil
		}
		if disagreeing == highest {
			nodes = append(nodes, name)
		}
	}
	return nodes
}

// currentSkew returns the period from the slowest clock's time to the fastest's, if they disagree.
// It ignores witnesses, which deliver nothing.
func (v *View) currentSkew(c clocks) (_ journal.Gap, found bool) {
	c = maps.Clone(c)
	for _, m := range v.cfg.Members() {
		if m.Role == "witness" && m.Name != v.cfg.Node {
			delete(c, m.Name)
		}
	}
	slowest, fastest := c.extremes()
	now := time.Now()
	return journal.Gap{From: now.Add(slowest), To: now.Add(fastest)}, fastest-slowest > journal.Slack
}

// withSlack widens a skew to cover the time until the clocks are compared again.
func withSlack(g journal.Gap) journal.Gap {
	return journal.Gap{From: g.From.Add(-journal.Slack), To: g.To.Add(journal.Slack)}
}

// recordSkew notes a skew in the journal, so that exports know of it after the clock is fixed.
func (v *View) recordSkew(ctx context.Context, c clocks) {
	skew, found := v.currentSkew(c)
	if !found || v.cfg.Journal == nil {
		return
	}
	var basic bool
	v.cfg.Ledger.View(func(s *pb.State) { basic = ledger.HasBasicJournal(s) })
	covers := func(g journal.Gap) bool { return g.Contains(skew.From) && g.Contains(skew.To.Add(journal.Slack/2)) }
	if basic || slices.ContainsFunc(v.cfg.Journal.Reader().Skews(), covers) {
		return
	}
	skew = withSlack(skew)
	e := &journalpb.Exemption{Reason: journalpb.Exemption_CLOCK_SKEW, FromMs: skew.From.UnixMilli(), ToMs: skew.To.UnixMilli()}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	record := &journalpb.Record{AtNs: time.Now().UnixNano(), Kind: &journalpb.Record_Exemption{Exemption: e}}
	if err := v.cfg.CommitRecords(ctx, record); err != nil { // the next status tries again
		v.cfg.Log.Debug("cannot record the clock skew in the journal", "error", err)
	}
}

// clockGaps is skewsAtBounds for the recorded skews and the current one.
func (v *View) clockGaps(ctx context.Context, r *journal.Reader, asked period) []string {
	if gaps := skewsAtBounds(r.Skews(), asked); len(gaps) > 0 || asked == (period{}) {
		return gaps
	}
	reports, _ := v.peerReports(ctx)
	if skew, found := v.currentSkew(v.clocksIn(reports)); found {
		return skewsAtBounds([]journal.Gap{withSlack(skew)}, asked)
	}
	return nil
}

// skewsAtBounds describes the skews that may have moved records into or out of a period. A period
// that includes a whole skew has all of its records.
func skewsAtBounds(skews []journal.Gap, asked period) (gaps []string) {
	for _, g := range skews {
		if g.Contains(asked.From) || g.Contains(asked.To) {
			gaps = append(gaps, fmt.Sprintf("the nodes' clocks differed, so the times between %s and %s may be wrong; select a period that includes all of them",
				formatTime(g.From), formatTime(g.To.Add(time.Second)))) // rounded up
		}
	}
	return gaps
}

// certainUntil returns the time before which a reader has every record. A fast clock may have dated its latest entry.
func certainUntil(r *journal.Reader) time.Time {
	through := r.Through()
	if now := time.Now(); now.Before(through) {
		through = now
	}
	for _, g := range r.Skews() {
		if g.Contains(through) {
			through = g.From
		}
	}
	return through.Add(-journal.Slack)
}
