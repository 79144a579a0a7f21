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

// pending returns the destination's notices, sorted by key.
func (d destination) pending(known map[string]*pb.Concern) (all []notice) {
	for _, c := range known {
		if n, ok := d.noticeOf(c); ok {
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b notice) int { return cmp.Compare(a.key, b.key) })
	return all
}

// batch returns the notices for one notification. If they do not all fit, updates come last.
func (d destination) batch(notices []notice) []notice {
	if d.method != byWebhook || len(notices) <= maxWebhookNotices {
		return notices
	}
	slices.SortStableFunc(notices, func(a, b notice) int { return a.notBefore.Compare(b.notBefore) })
	return notices[:maxWebhookNotices]
}

func (d destination) noticeOf(c *pb.Concern) (n notice, pending bool) {
	told := c.GetTold()[d.way()]
	n = notice{key: c.GetKey(), released: told.GetReleased(), line: notify.Line{
		Kind: c.GetKind(), Name: c.GetName(), Text: c.GetText(),
		Since: time.UnixMilli(c.GetSinceMs()).UTC(), Revision: c.GetRevision(),
	}}
	audience := apitypes.Audience(c.GetApplications())
	switch {
	case d.application != "" && !audience.Has(d.application):
		// The alert's text may now describe other applications.
		n.line.Text = "an earlier alert about " + c.GetKind() + " " + c.GetName() + " no longer concerns this application"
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
	return n, c.GetRevision() > told.GetRevision()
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

func linesOf(notices []notice) (begun, over []notify.Line) {
	for _, n := range notices {
		if n.resolved {
			over = append(over, n.line)
		} else {
			begun = append(begun, n.line)
		}
	}
	return begun, over
}
