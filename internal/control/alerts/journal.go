package alerts

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// JournalFacts describes the problems of one node's journal.
type JournalFacts struct {
	WriteError string
	// DamagedAt is set for a day after damage was found.
	DamagedAt *time.Time
	// StalledFrom names a running node from which this one fails to copy entries.
	StalledFrom string
	// HoleFrom and HoleTo are set for a day after a period was lost that no running node has.
	HoleFrom, HoleTo *time.Time
}

func (l *list) journal(n *api.NodeStatus) {
	of, j := subject{"node", n.Name}, l.facts.Journals[n.Name]
	diskAlert, _ := unwritable(n)
	if j.WriteError != "" && diskAlert == "" {
		l.add(of, alert{
			typ: typeJournalUnwritable, id: "journal write", title: "node " + n.Name + " cannot write its journal", cause: j.WriteError,
			action: "free up space or repair the file system; until then, new receipts are safe only on other nodes",
		})
	}
	if j.DamagedAt != nil {
		l.add(of, alert{
			typ: typeJournalDamaged, id: "journal damage", since: j.DamagedAt, eventAt: *j.DamagedAt, title: "the journal of node " + n.Name + " was damaged",
			cause:  "a file failed its check; the node copies the lost entries from any other node that has them",
			action: "check the node's disk; its log names the file",
		})
	}
	incomplete := alert{typ: typeJournalIncomplete, id: "journal gap", title: "the journal of node " + n.Name + " is incomplete"}
	switch {
	case j.StalledFrom != "":
		incomplete.cause = "it makes no progress copying entries from node " + j.StalledFrom
		incomplete.action = "check the disks and logs of both nodes, and do not replace " + j.StalledFrom + " until this alert ends"
	case j.HoleFrom != nil:
		incomplete.cause = "no running node has the entries from " + dateTime(j.HoleFrom, l.zone) + " to " + dateTime(j.HoleTo, l.zone)
		incomplete.action = "start any node that is down; otherwise, exports of that period stay incomplete"
		incomplete.eventAt = *j.HoleTo
	default:
		return
	}
	l.add(of, incomplete)
}

// shortJournal adds one note for the cluster, about the member that keeps the least.
func (l *list) shortJournal() {
	var node *api.NodeStatus
	for i, n := range l.s.Nodes {
		if n.Journal != nil && n.Journal.ReachMS > 0 && (node == nil || n.Journal.ReachMS < node.Journal.ReachMS) {
			node = &l.s.Nodes[i]
		}
	}
	if node == nil {
		return
	}
	j := node.Journal
	h := ShortHistory{Reach: time.Duration(j.ReachMS) * time.Millisecond, MaxAge: time.Duration(j.MaxAgeMS) * time.Millisecond, MaxBytes: j.MaxBytes}
	a := alert{
		typ: typeJournalShort, id: "journal",
		title:  fmt.Sprintf("at the current rate, the journal keeps receipts for about %s instead of %s", roughPeriod(h.Reach), period(h.MaxAge)),
		cause:  "journal.max_bytes is " + binarySize(j.MaxBytes),
		action: "lower journal.max_age, and archive older receipts with `fairlead message export`",
	}
	if j.DiskLimitBytes > 0 {
		a.cause = "the disk of node " + node.Name + " has room for only " + humanize.Bytes(float64(j.DiskLimitBytes)) + " of it"
		a.action = "free up space or enlarge the disk"
		l.add(l.clusterSubject(), a)
		return
	}
	l.addShort(h, "journal.max_age", "journal.max_bytes", a)
}

func roughPeriod(d time.Duration) string {
	const day = 24 * time.Hour
	if d > 2*day {
		return period(d.Truncate(day))
	}
	return period(max(d, time.Hour))
}
