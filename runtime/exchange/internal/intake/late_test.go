package intake

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestStuckItemsAreLateWithinAMinute(t *testing.T) {
	for _, c := range []struct {
		reason       string
		listed, late bool
	}{
		{reason: reasons.BehindStray, listed: true, late: true},
		{reason: reasons.BehindUnready, listed: true},
		{reason: reasons.StaleDone, listed: true, late: true},
		{reason: reasons.StaleDone, late: true},
		{reason: reasons.NoDoneFile},
	} {
		now := time.Now()
		l := newBacklog(nil, func() time.Time { return now })
		if c.listed {
			l.setReason(l.add("a", &adapterpb.Item{}), reasons.Reason{Code: c.reason, Text: reasons.StaleDoneText})
		} else {
			uploadStarted := now.Add(-10 * time.Minute)
			l.report([]*adapterpb.LeftOut_Group{{Code: c.reason, Reason: reasons.StaleDoneText, Count: 1, SinceMs: uploadStarted.UnixMilli()}})
		}
		for minutes, want := range []bool{false, c.late} {
			if got := l.summary()[0].Late; got != want {
				t.Errorf("%q after %d minutes: late is %t, want %t", c.reason, minutes, got, want)
			}
			now = now.Add(time.Minute)
		}
	}
}
