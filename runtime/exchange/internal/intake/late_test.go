package intake

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/leftout"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestStuckItemsAreLateWithinAMinute(t *testing.T) {
	for _, c := range []struct {
		reason       string
		listed, late bool
	}{
		{reason: "held behind README" + reasonSuffixStray, listed: true, late: true},
		{reason: "held behind a.xml" + reasonSuffixNotReady, listed: true},
		{reason: "read: " + leftout.StaleDone, listed: true, late: true},
		{reason: leftout.StaleDone, late: true},
		{reason: "waiting for the done file"},
	} {
		now := time.Now()
		l := newBacklog(nil, func() time.Time { return now })
		if c.listed {
			l.setReason(l.add("a", &adapterpb.Item{}), c.reason)
		} else {
			uploadStarted := now.Add(-10 * time.Minute)
			l.report([]*adapterpb.LeftOut_Group{{Reason: c.reason, Count: 1, SinceMs: uploadStarted.UnixMilli()}})
		}
		for minutes, want := range []bool{false, c.late} {
			if got := l.summary()[0].Late; got != want {
				t.Errorf("%q after %d minutes: late is %t, want %t", c.reason, minutes, got, want)
			}
			now = now.Add(time.Minute)
		}
	}
}
