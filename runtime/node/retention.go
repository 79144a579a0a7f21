package node

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/view"
	"github.com/fairlead-io/fairlead/sdk"
)

// retentionWarnings describes the stored data that new limits delete.
func (n *Node) retentionWarnings(ctx context.Context, changes map[string]settings.RetentionChange) []string {
	reports := n.backend.Reports(ctx)
	return append(journalWarnings(changes, reports), n.historyWarnings(changes, reports)...)
}

// journalWarnings describes the largest loss of any node, because all members have the same journal.
func journalWarnings(changes map[string]settings.RetentionChange, reports map[string]view.Report) (warnings []string) {
	var largest int64
	for node, change := range changes {
		old, limits, stored := journalLimits(change.Before.Journal), journalLimits(change.After.Journal), reports[node].Journal
		if raised := limits.MaxAge >= old.MaxAge && limits.MaxBytes >= old.MaxBytes; raised || stored == nil {
			continue
		}
		bytes, through := stored.Excess(limits, time.Now())
		if bytes <= largest {
			continue
		}
		largest = bytes
		warnings = []string{fmt.Sprintf("%.0f minutes after this change, the nodes delete the journal's receipts and events from %s to about %s (about %s of %s). To keep them, raise the limit again before then",
			journalGrace.Minutes(), stored.Spans.Since().Format(time.DateOnly), through.UTC().Format(time.DateOnly),
			humanize.Bytes(float64(bytes)), humanize.Bytes(float64(stored.Bytes)))}
	}
	return warnings
}

// historyWarnings names the nodes that have more history or content than their new limits allow.
func (n *Node) historyWarnings(changes map[string]settings.RetentionChange, reports map[string]view.Report) (warnings []string) {
	nodesByLoss := map[string][]string{}
	for _, node := range slices.Sorted(maps.Keys(changes)) {
		for _, loss := range historyLosses(n.historyLimits(changes[node].Before.History), n.historyLimits(changes[node].After.History), reports[node]) {
			nodesByLoss[loss] = append(nodesByLoss[loss], node)
		}
	}
	for _, loss := range slices.Sorted(maps.Keys(nodesByLoss)) {
		warnings = append(warnings, fmt.Sprintf("This change immediately deletes %s on %s. This cannot be undone", loss, strings.Join(nodesByLoss[loss], ", ")))
	}
	return warnings
}

// historyLimits fills in the defaults.
func (n *Node) historyLimits(h config.HistorySection) config.HistorySection {
	h.MaxBytes = cmp.Or(h.MaxBytes, tracking.DefaultMaxBytes)
	h.MaxAge = sdk.Duration(n.maxAge(h))
	h.ContentMaxAge = min(cmp.Or(h.ContentMaxAge, h.MaxAge), h.MaxAge)
	return h
}

// historyLosses describes what a node deletes for each limit that is lowered. A node that is down or runs
// release 0.8.0 does not report what it has, so it may lose something to any of them.
func historyLosses(old, limits config.HistorySection, r view.Report) (losses []string) {
	unknown := r.HistoryBytes == nil
	expires := func(age sdk.Duration, oldest ...time.Time) bool {
		return unknown || slices.ContainsFunc(oldest, func(t time.Time) bool { return !t.IsZero() && time.Since(t) > time.Duration(age) })
	}
	if limits.MaxBytes < old.MaxBytes && (unknown || *r.HistoryBytes > limits.MaxBytes) {
		losses = append(losses, "the oldest message history and stored content that do not fit in "+humanize.Bytes(float64(limits.MaxBytes)))
	}
	if limits.MaxAge < old.MaxAge && expires(limits.MaxAge, slices.Collect(maps.Values(r.HistorySince))...) {
		losses = append(losses, "any message history older than "+periodText(limits.MaxAge))
	}
	if limits.ContentMaxAge < old.ContentMaxAge && expires(limits.ContentMaxAge, r.Originals.Oldest, r.Outputs.Oldest) {
		losses = append(losses, "any stored content older than "+periodText(limits.ContentMaxAge))
	}
	return losses
}

func periodText(period sdk.Duration) string {
	const oneDay = sdk.Duration(24 * time.Hour)
	if period%oneDay == 0 {
		return humanize.Plural(int(period/oneDay), "day")
	}
	return period.String()
}
