package view

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestJournalAlertsStartAndEnd(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	whole := func() *journal.Report {
		return &journal.Report{
			Retention: journal.Retention{}.WithDefaults(), Limit: journal.DefaultMaxBytes, Idle: time.Hour,
			Spans: journal.Spans{{Cluster: "c", Through: 100, StartMs: now.Add(-30 * day).UnixMilli()}},
		}
	}
	hole := func(ago time.Duration) []journal.Gap {
		return []journal.Gap{{From: now.Add(-ago - time.Hour), To: now.Add(-ago)}}
	}
	for name, c := range map[string]struct {
		change func(*journal.Report)
		want   string
	}{
		"healthy":     {func(*journal.Report) {}, ""},
		"copying":     {func(r *journal.Report) { r.Spans[0].After, r.Idle = 50, time.Minute }, ""},
		"stalled":     {func(r *journal.Report) { r.Spans[0].After = 50 }, "no progress copying entries from node b"},
		"recent hole": {func(r *journal.Report) { r.Holes = hole(time.Hour) }, "no running node has the entries"},
		"old hole":    {func(r *journal.Report) { r.Holes = hole(2 * day) }, ""},
		"damaged":     {func(r *journal.Report) { r.DamagedAt = now }, "check the node's disk"},
		"old damage":  {func(r *journal.Report) { r.DamagedAt = now.Add(-2 * day) }, ""},
		"period fits": {func(r *journal.Report) { r.BytesPerDay = 5 << 20 }, ""},
		"too busy":    {func(r *journal.Report) { r.BytesPerDay = 10 << 20 }, "about 204 days instead of 400 days"},
		"size to set": {func(r *journal.Report) { r.BytesPerDay = 10 << 20 }, "fairlead cluster set journal.max_bytes=8GiB"},
		"full":        {func(r *journal.Report) { r.Bytes = r.MaxBytes }, "about 30 days"},
		"small disk":  {func(r *journal.Report) { r.BytesPerDay, r.Limit = 5<<20, 1<<30 }, "has room for only 1 GiB"},
	} {
		own := whole()
		c.change(own)
		for role, want := range map[string]string{"member": c.want, "witness": ""} {
			if role == "witness" && name == "damaged" {
				continue
			}
			s := &api.Status{Cluster: api.ClusterStatus{Quorum: true}, Nodes: []api.NodeStatus{{Name: "a", Role: role, State: "alive"}}}
			facts := addJournals(s.Nodes, map[string]Report{"a": {Journal: own}, "b": {Journal: whole()}, "older": {}}, now)
			var got string
			for _, a := range alerts.With(s, alerts.Facts{Journals: facts}) {
				if strings.HasPrefix(a.Type, "journal-") {
					got += a.Text
				}
			}
			if !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("%s, on a %s: got %q, want %q", name, role, got, want)
			}
		}
	}
}
