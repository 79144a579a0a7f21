package view

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestReplacedFileAlert(t *testing.T) {
	at := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	s := &pb.State{Notices: map[string]*pb.Notices{
		"erp/file-replaced": {Recorded: []*pb.RecordedNotice{{AtMs: at.UnixMilli(), Notice: &pb.Notice{MessageId: "1"}}}},
	}}
	for _, c := range []struct {
		name     string
		endpoint map[string]any
		age      time.Duration
		want     bool
	}{
		{"recent", nil, 23 * time.Hour, true},
		{"a day old", nil, 24 * time.Hour, false},
		{"requested by the deployment", map[string]any{"if_exists": "replace"}, 0, false},
	} {
		st := api.PortStatus{Name: "erp"}
		addRecentNotices(&st, s, config.SendPort{Endpoint: c.endpoint}, at.Add(c.age))
		if got := st.ReplacedFiles != nil; got != c.want {
			t.Errorf("%s: alert is %v, want %v", c.name, got, c.want)
		}
	}
}
