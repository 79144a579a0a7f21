package view

import (
	"testing"
	"time"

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
