package alertlog

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/notify"
)

// updateDelays are the minimum intervals between the notifications of one open alert. The last one
// repeats.
var updateDelays = []time.Duration{0, time.Minute, 5 * time.Minute, 15 * time.Minute}

// remindAfter is how long an open alert goes without a notification before it is repeated.
const remindAfter = 24 * time.Hour

// maxWebhookNotices limits the size of a request. Chat services reject or truncate large ones.
const maxWebhookNotices = 20

// notice is a change to an alert that a destination has not received.
type notice struct {
	key      string
	line     notify.Line
	resolved bool
	// notBefore limits the rate of updates.
	notBefore time.Time
	// released means that a node has tried to send the notice, and failed.
	released bool
}

// pending returns the destination's notices, the most urgent first.
func (d destination) pending(known map[string]*pb.Concern, now time.Time) (all []notice) {
	for _, c := range known {
		if n, ok := d.noticeOf(c, now); ok {
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b notice) int {
		return cmp.Or(alerts.CompareTypes(a.line.Type, b.line.Type), cmp.Compare(a.key, b.key))
	})
	return all
}

// batches returns the notices for each notification of one round. If they do not all fit, updates come last.
func (d destination) batches(notices []notice) [][]notice {
	if d.method != byWebhook {
		return [][]notice{notices}
	}
	if len(notices) > maxWebhookNotices {
		slices.SortStableFunc(notices, func(a, b notice) int { return a.notBefore.Compare(b.notBefore) })
		notices = notices[:maxWebhookNotices]
	}
	if notify.PerAlert(d.section.Template) {
		return slices.Collect(slices.Chunk(notices, 1))
	}
	return [][]notice{notices}
}

func (d destination) noticeOf(c *pb.Concern, now time.Time) (n notice, pending bool) {
	told := c.GetTold()[d.way()]
	n = notice{key: c.GetKey(), released: told.GetReleased(), line: recordedLine(c)}
	audience := apitypes.Audience(c.GetApplications())
	switch {
	case d.application != "" && !audience.Has(d.application):
		// The alert's text may now describe other applications.
		n.line.Text = "an earlier alert about " + c.GetKind() + " " + c.GetName() + " no longer concerns this application"
		n.line.Title = n.line.Text
		n.resolved = true
		return n, told.GetBegun()
	case c.GetEndedMs() != 0: // even if it is muted, because a pager would keep its incident open
		n.resolved = true
		return n, told.GetBegun()
	case c.GetMuted(), c.GetType() == alerts.TypeSymptom:
		return n, false
	case !told.GetBegun() || told.GetRecipients() != d.recipients():
		return n, true
	}
	delay := updateDelays[min(int(told.GetUpdates()), len(updateDelays)-1)]
	n.notBefore = time.UnixMilli(told.GetSentMs()).Add(delay)
	n.line.Update = true
	if c.GetRevision() > told.GetRevision() {
		return n, true
	}
	if told.GetSentMs() == 0 || alerts.TypeOf(c.GetType()).Expires { // older ledgers do not record the time
		return n, false
	}
	n.line.Reminder = told.GetUpdates() + 1
	return n, now.Sub(time.UnixMilli(told.GetSentMs())) >= remindAfter
}

// telling returns a node's claim on the notices.
func (d destination) telling(node string, notices []notice) *pb.Telling {
	t := &pb.Telling{Way: d.way(), Node: node, Recipients: d.recipients(), Revisions: map[string]uint64{}}
	for _, n := range notices {
		if n.resolved {
			t.Over = append(t.Over, n.key)
			continue
		}
		t.Begun = append(t.Begun, n.key)
		t.Revisions[n.key] = n.line.Revision
	}
	return t
}
