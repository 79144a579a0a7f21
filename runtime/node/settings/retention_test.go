package settings

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestUnsetLimitsFallBackToEachNodeFile(t *testing.T) {
	small := config.Node{
		History: config.HistorySection{MaxBytes: 64 << 20, ContentMaxAge: sdk.Duration(36 * time.Hour)},
		Journal: config.JournalSection{MaxBytes: 32 << 30, MaxAge: sdk.Duration(48 * time.Hour)},
	}
	before := storedSettings{
		values: config.ClusterValues{"history.max_bytes": "1073741824"},
		files: map[string]map[string]string{
			"default": nil, "same": {"history.max_bytes": "1073741824"}, "small": small.FileValues().Display(),
		},
	}
	got := retentionChanges(before, nil)
	if len(got) != 2 || got["default"].After != (Retention{}) || got["small"].After != (Retention{small.History, small.Journal}) {
		t.Errorf("got %+v", got)
	}
}
