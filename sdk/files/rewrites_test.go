package files

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestFileThatKeepsBeingReplacedRaisesAnAlert(t *testing.T) {
	for name, c := range map[string]struct {
		sizes []int64
		lasts int // in polls of ten seconds
		alert bool
	}{
		"replaced":                  {[]int64{5, 5, 5}, 2, true},
		"replaced after its wait":   {[]int64{5, 5, 4, 4}, 4, false},
		"replaced once while idle":  {[]int64{5, 5}, 3, true},
		"upload that pauses":        {[]int64{1, 2}, 3, false},
		"slow upload":               {[]int64{1, 2, 3, 4}, 2, false},
		"time set at the end":       {[]int64{1, 2, 2}, 1, false},
		"replaced by a smaller one": {[]int64{5, 4}, 2, true},
	} {
		var alert string
		r := rewrites{warn: func(text string) { alert = text }}
		now := time.Now()
		for _, size := range c.sizes {
			item := sdk.Item{StableFor: longWait, Handle: listed{name: "rates.csv", size: size, modified: now}}
			for range c.lasts {
				r.observe([]sdk.Item{item}, now, neverOpen)
				now = now.Add(10 * time.Second)
			}
		}
		if (alert != "") != c.alert {
			t.Errorf("%s: got alert %q, want one: %t", name, alert, c.alert)
		}
		if r.observe(nil, now.Add(rewriteAlertFor), neverOpen); alert != "" {
			t.Errorf("%s: the alert has not ended", name)
		}
	}
}

func TestFileReplacedDuringARestartedWaitRaisesAnAlert(t *testing.T) {
	var alert string
	r := rewrites{warn: func(text string) { alert = text }}
	written := time.Now()
	replaced := written.Add(50 * time.Second)
	r.observe([]sdk.Item{{StableFor: longWait, Handle: listed{name: "a", size: 5, modified: written}}}, written.Add(25*time.Second), neverOpen)
	r.observe([]sdk.Item{{StableFor: longWait, Handle: listed{name: "a", size: 9, modified: replaced}}}, replaced, neverOpen)
	if alert == "" {
		t.Error("a version that had been complete for 50s was replaced without an alert")
	}
}

func neverOpen(listed) bool { return false }

func TestFileThatIsFilledAtItsFullSizeRaisesNoAlert(t *testing.T) {
	r := rewrites{warn: func(text string) { t.Errorf("got the alert %q", text) }}
	now := time.Now()
	for _, open := range []bool{true, true, true, false} {
		item := sdk.Item{StableFor: longWait, Handle: listed{name: "export.dat", size: 60000, modified: now}}
		for range idleListings + 1 {
			r.observe([]sdk.Item{item}, now, func(listed) bool { return open })
			now = now.Add(5 * time.Second)
		}
	}
}
