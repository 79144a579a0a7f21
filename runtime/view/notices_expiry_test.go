package view

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestNoticeAlertsForADay(t *testing.T) {
	now := time.Now()
	notices := []*pb.RecordedNotice{{AtMs: now.UnixMilli()}}
	for after, want := range map[time.Duration]bool{23 * time.Hour: true, 24 * time.Hour: false} {
		if got := recentNotices(notices, now.Add(after)) != nil; got != want {
			t.Errorf("after %v: alert = %v, want %v", after, got, want)
		}
	}
}

func TestCountIsIncompleteIfTheLedgerMayHaveDroppedNotices(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		count  int
		oldest *pb.RecordedNotice
		want   bool
	}{
		"below the limit":     {ledger.MaxNotices - 1, &pb.RecordedNotice{AtMs: now.UnixMilli()}, false},
		"at the limit":        {ledger.MaxNotices, &pb.RecordedNotice{AtMs: now.UnixMilli()}, true},
		"oldest acknowledged": {ledger.MaxNotices, &pb.RecordedNotice{AtMs: now.UnixMilli(), Acknowledged: true}, false},
		"oldest expired":      {ledger.MaxNotices, &pb.RecordedNotice{}, false},
	} {
		notices := []*pb.RecordedNotice{c.oldest}
		for len(notices) < c.count {
			notices = append(notices, &pb.RecordedNotice{AtMs: now.UnixMilli()})
		}
		if got := recentNotices(notices, now).Incomplete; got != c.want {
			t.Errorf("%s: incomplete = %v, want %v", name, got, c.want)
		}
	}
}
