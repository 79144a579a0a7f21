package view

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// journalPatience is how long a member may lack entries without copying any before that is an alert.
const journalPatience = 10 * time.Minute

// addJournals describes each node's journal, and returns the facts for its alerts.
func addJournals(nodes []api.NodeStatus, reports map[string]Report, now time.Time) map[string]alerts.JournalFacts {
	journals := map[string]*journal.Report{}
	for name := range reports {
		journals[name] = reports[name].Journal
	}
	facts := map[string]alerts.JournalFacts{}
	for i := range nodes {
		n, r := &nodes[i], journals[nodes[i].Name]
		if r == nil {
			continue
		}
		n.Journal = &apitypes.JournalStatus{Since: api.Time(r.ReceiptsSince), Bytes: r.Bytes, MaxBytes: r.MaxBytes, MaxAgeMS: r.MaxAge.Milliseconds()}
		if r.Limit < r.MaxBytes {
			n.Journal.DiskLimitBytes = max(r.Limit, r.Bytes, 1)
		}
		f := alerts.JournalFacts{WriteError: r.WriteError}
		if now.Sub(r.DamagedAt) < incidentAlertPeriod {
			f.DamagedAt = &r.DamagedAt
		}
		if n.Role != "witness" {
			n.Journal.ReachMS = r.Reach(now).Milliseconds()
			addJournalGaps(&f, r, journals, now)
		}
		facts[n.Name] = f
	}
	return facts
}

func addJournalGaps(f *alerts.JournalFacts, r *journal.Report, journals map[string]*journal.Report, now time.Time) {
	if r.Idle < journalPatience {
		return
	}
	if sources := r.Sources(journals, now); len(sources) > 0 {
		f.StalledFrom = sources[0]
	}
	for _, hole := range r.Holes {
		// A hole can be permanent, so its alert ends like that of any other incident.
		if f.DamagedAt != nil || now.Sub(hole.To) < incidentAlertPeriod {
			f.HoleFrom, f.HoleTo = &hole.From, &hole.To
		}
	}
}
