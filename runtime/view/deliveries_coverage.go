package view

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// catchUpTimeout is long enough for an election.
	catchUpTimeout = 5 * time.Second
	catchUpRetry   = 100 * time.Millisecond
)

var _ api.DeliveryCoverageReporter = (*View)(nil)

// DeliveryCoverage implements api.DeliveryCoverageReporter. The history decides about the journal's gaps,
// except those that it cannot fill.
func (v *View) DeliveryCoverage(ctx context.Context, f apitypes.DeliveryFilter) (*apitypes.Coverage, error) {
	filter := f.Messages()
	if v.cfg.Journal == nil {
		return v.Coverage(ctx, filter)
	}
	c := &apitypes.Coverage{}
	reader, lag := v.currentJournal(ctx, f.Until)
	if lag != "" {
		c.Gaps = append(c.Gaps, lag)
	}
	c.Gaps = append(c.Gaps, v.clockGaps(ctx, reader, period{f.Since, f.Until})...)
	facts := v.historyFacts(&filter)
	if len(facts.unknown) > 0 && v.hasDeliveries(ctx, f) { // the journal outlasts the ledger's memory of names
		facts.unknown = nil
		c.Notes = append(c.Notes, "the cluster has forgotten this name, so rows under earlier or later names are not included")
	}
	gaps := gapsFor(reader.Gaps(f.Since, f.Until), facts)
	var page clusterPage
	if len(gaps) > 0 {
		var err error
		if page, err = v.histories(ctx, &peerpb.HistoryRequest{Message: "none"}); err != nil {
			return nil, err
		}
	}
	for _, g := range gaps {
		addGap(c, g, coverageIn(within(g, period{f.Since, f.Until}), &page, facts))
	}
	c.Gaps = withoutRepeats(append(c.Gaps, facts.unknownNames()...))
	c.Notes = withoutRepeats(c.Notes)
	c.MissingNodes = withoutRepeats(c.MissingNodes)
	c.Complete = len(c.Gaps) == 0
	return c, nil
}

func (v *View) hasDeliveries(ctx context.Context, f apitypes.DeliveryFilter) bool {
	err := v.ExportDeliveries(ctx, f, func(*apitypes.Delivery) error { return errExportStopped })
	return errors.Is(err, errExportStopped)
}

// currentJournal returns a reader that has every entry that was committed before a time, or before now if
// that is zero. If the cluster cannot confirm that, lag says how far the reader reaches.
func (v *View) currentJournal(ctx context.Context, until time.Time) (r *journal.Reader, lag string) {
	r = v.cfg.Journal.Reader()
	certain := certainUntil(r)
	if !until.IsZero() && until.Before(certain) {
		return r, ""
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	for v.cfg.CatchUp(ctx) != nil {
		if !pause.For(ctx, catchUpRetry) {
			return r, fmt.Sprintf("node %s cannot reach a quorum, so its journal is certain only until %s", v.cfg.Node, formatTime(certain))
		}
	}
	return v.cfg.Journal.Reader(), ""
}

// gapsFor returns the gaps that concern a filter.
func gapsFor(gaps []journal.Gap, facts historyFacts) []journal.Gap {
	return slices.DeleteFunc(gaps, func(g journal.Gap) bool {
		// The members of a batch come from other locations.
		mayHaveMembers := strings.HasSuffix(g.Location, batchconfig.LocationSuffix) && facts.inApplications(g.Location)
		return g.Location != "" && !facts.selects(g.Location) && !mayHaveMembers
	})
}

// addGap reports a gap in the journal. history is the history's coverage of the same period.
func addGap(c *apitypes.Coverage, g journal.Gap, history *apitypes.Coverage) {
	text := describeGap(g)
	beforeHistory := history.Since != nil && !history.Since.Before(g.To)
	if g.Cause == journal.BeforeStart {
		if c.Since = history.Since; beforeHistory {
			c.Since = new(g.To.UTC())
		}
	}
	switch {
	case g.Cause == journal.Untracked, g.Cause == journal.Break:
		c.Gaps = append(c.Gaps, text)
	case history.Complete:
		c.Notes = append(c.Notes, text+"; those deliveries are from the history")
	case g.Cause == journal.BeforeStart && beforeHistory:
		c.Gaps = append(c.Gaps, text+", so earlier messages are missing")
	default:
		c.Notes = append(c.Notes, text+"; those deliveries are from the history")
		c.Gaps = append(c.Gaps, history.Gaps...)
		c.MissingNodes = append(c.MissingNodes, history.MissingNodes...)
	}
}

func describeGap(g journal.Gap) string {
	between := fmt.Sprintf("between %s and %s", formatTime(g.From), formatTime(g.To))
	switch g.Cause {
	case journal.BeforeStart:
		if g.To.IsZero() {
			return "the journal is still empty"
		}
		return "the journal begins at " + formatTime(g.To)
	case journal.Break:
		return "the cluster was restored or recovered, and knows nothing of the time " + between
	case journal.EarlierRelease:
		return "a node ran a release without a journal " + between
	case journal.AtLeastOnce:
		return "location " + g.Location + " delivered at least once, which the journal does not record"
	case journal.Untracked:
		return "location " + g.Location + " delivered messages with track: none, and kept no record of them"
	}
	return "no running node has supplied the journal " + between
}

func isExemption(g journal.Gap) bool {
	return g.Cause == journal.AtLeastOnce || g.Cause == journal.EarlierRelease
}

// within returns the part of a period that the history must answer because of a gap.
func within(g journal.Gap, asked period) period {
	if isExemption(g) { // it is noted after its first delivery
		g.From = g.From.Add(-journal.Slack)
	}
	if g.From.After(asked.From) {
		asked.From = g.From
	}
	if asked.To.IsZero() || !g.To.IsZero() && g.To.Before(asked.To) {
		asked.To = g.To
	}
	return asked
}

// historyPeriods returns the parts of a period that the history must answer, latest first. None overlap.
func historyPeriods(gaps []journal.Gap, asked period) (periods []period) {
	var all []period
	for _, g := range gaps {
		if isExemption(g) { // the history dates a row without a receipt when its message is settled
			g.To = g.To.Add(journal.Slack)
		}
		if g.Cause != journal.Untracked {
			all = append(all, within(g, asked))
		}
	}
	slices.SortFunc(all, func(a, b period) int { return a.From.Compare(b.From) })
	for _, p := range all {
		switch last := len(periods) - 1; {
		case last < 0, !periods[last].To.IsZero() && p.From.After(periods[last].To):
			periods = append(periods, p)
		case p.To.IsZero(), !periods[last].To.IsZero() && p.To.After(periods[last].To):
			periods[last].To = p.To
		}
	}
	slices.Reverse(periods)
	return periods
}

func withoutRepeats(texts []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(texts, func(text string) bool {
		repeated := seen[text]
		seen[text] = true
		return repeated
	})
}
