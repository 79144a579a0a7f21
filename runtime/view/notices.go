package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/propertyrole"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// incidentAlertPeriod is how long an alert about a past incident lasts unless an operator
// acknowledges it.
const incidentAlertPeriod = 24 * time.Hour

// addRecentNotices adds the notices that raise an alert to a port's status.
func (v *View) addRecentNotices(st *api.PortStatus, s *pb.State, p config.SendPort, now time.Time) {
	st.PossibleDuplicates = recentNotices(ledger.NoticesOf(s, st.Name, api.NoticePossibleDuplicate), now)
	st.LostResponses = recentNotices(ledger.NoticesOf(s, st.Name, api.NoticeResponseLost), now)
	st.InferredDeliveries = recentNotices(ledger.NoticesOf(s, st.Name, api.NoticeDeliveryInferred), now)
	// A port that is configured to replace files, such as a price list, would alert forever.
	if !v.replaces(p) {
		st.ReplacedFiles = recentNotices(ledger.NoticesOf(s, st.Name, api.NoticeFileReplaced), now)
	}
}

func (v *View) replaces(p config.SendPort) bool {
	if v.cfg.Replaces == nil {
		return propertyrole.Roles{}.Replaces(p.Endpoint)
	}
	return v.cfg.Replaces(p)
}

// recentNotices summarizes the unacknowledged notices within incidentAlertPeriod, or returns nil.
func recentNotices(all []*pb.RecordedNotice, now time.Time) (sum *api.RecentNotices) {
	messages := map[string]bool{}
	for i, r := range all {
		at := time.UnixMilli(r.GetAtMs()).UTC()
		if r.GetAcknowledged() || now.Sub(at) >= incidentAlertPeriod {
			continue
		}
		if sum == nil {
			// If the oldest notice of a full list counts, the dropped ones may have counted too.
			sum = &api.RecentNotices{First: at, Incomplete: i == 0 && len(all) >= ledger.MaxNotices}
		}
		messages[r.GetNotice().GetMessageId()] = true
		sum.Messages, sum.Last, sum.Example = len(messages), at, cmp.Or(r.GetNotice().GetName(), r.GetKey())
	}
	return sum
}

// noticesByMessage returns the ledger's notices by message ID.
func (v *View) noticesByMessage() map[string][]*pb.RecordedNotice {
	var all []*pb.RecordedNotice
	v.cfg.Ledger.View(func(s *pb.State) {
		for _, l := range s.GetNotices() {
			all = append(all, l.GetRecorded()...)
		}
	})
	slices.SortStableFunc(all, func(a, b *pb.RecordedNotice) int { return cmp.Compare(a.GetAtMs(), b.GetAtMs()) })
	byID := map[string][]*pb.RecordedNotice{}
	for _, r := range all {
		id := r.GetNotice().GetMessageId()
		byID[id] = append(byID[id], r)
	}
	return byID
}

// noticedOnly returns a record without steps for each message that has a notice in the ledger and
// is not among the records. A node's history can be lost, or unavailable while the node is down.
func (x *items) noticedOnly(records []tracking.Record) (missing []tracking.Record) {
	have := make(map[string]bool, len(records))
	for i := range records {
		have[records[i].Message] = true
	}
	renames := x.v.renames()
	for id, notices := range x.notices {
		if r := notices[len(notices)-1]; !have[id] {
			at := time.UnixMilli(r.GetAtMs())
			missing = append(missing, tracking.Record{
				Message: id, Location: renames.Follow(r.GetLocation(), at), Key: r.GetKey(), Name: r.GetNotice().GetName(), Last: at,
			})
		}
	}
	return missing
}

// noticesOf returns the ledger's notices about a message.
func (x *items) noticesOf(id string) (notices []api.Notice) {
	for _, r := range x.notices[id] {
		n := r.GetNotice()
		notices = append(notices, api.Notice{At: time.UnixMilli(r.GetAtMs()).UTC(), Kind: n.GetKind(), Port: n.GetPort(), Text: n.GetText()})
	}
	return notices
}

// addNoticeStep adds a notice from the history unless the ledger already reported it. The ledger
// keeps a limited number of notices.
func addNoticeStep(m *api.Message, st *tracking.Entry) {
	known := slices.ContainsFunc(m.Notices, func(n api.Notice) bool { return n.Kind == st.Kind && n.Port == st.Port })
	if !known && slices.Contains(api.NoticeKinds, st.Kind) {
		m.Notices = append(m.Notices, api.Notice{At: st.At.UTC(), Kind: st.Kind, Port: st.Port, Text: st.Text})
	}
}
