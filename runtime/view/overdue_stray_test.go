package view

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestItemsBehindAStrayFileAreOverdueEarly(t *testing.T) {
	now := time.Now()
	for waited, want := range map[time.Duration]bool{time.Second: false, time.Minute: true} {
		left := []apitypes.Left{{Reason: "held behind README" + apitypes.ReasonSuffixStray, Since: now.Add(-waited)}}
		markOverdueItems(&apitypes.LocationStatus{Left: left}, config.ReceiveLocation{Attention: sdk.Duration(time.Hour)}, true, now)
		if left[0].Late != want {
			t.Errorf("after %v, late is %v, want %v", waited, left[0].Late, want)
		}
	}
}
