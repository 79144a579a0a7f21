package view

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

func TestInferredDeliveryAlertsUntilAcknowledged(t *testing.T) {
	now := time.Now()
	for _, acknowledged := range []bool{false, true} {
		notice := &pb.RecordedNotice{AtMs: now.UnixMilli(), Acknowledged: acknowledged}
		s := &pb.State{Notices: map[string]*pb.Notices{"erp/delivery-inferred": {Recorded: []*pb.RecordedNotice{notice}}}}
		st := api.PortStatus{Name: "erp"}
		new(View).addRecentNotices(&st, s, config.SendPort{}, now)
		if alerted := st.InferredDeliveries != nil; alerted == acknowledged {
			t.Errorf("alert is %v for a notice with acknowledged=%v", alerted, acknowledged)
		}
	}
}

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
		new(View).addRecentNotices(&st, s, config.SendPort{Endpoint: c.endpoint}, at.Add(c.age))
		if got := st.ReplacedFiles != nil; got != c.want {
			t.Errorf("%s: alert is %v, want %v", c.name, got, c.want)
		}
	}
}

func TestReplacedFileAlertFollowsTheAdapter(t *testing.T) {
	now := time.Now()
	s := &pb.State{Notices: map[string]*pb.Notices{
		"erp/file-replaced": {Recorded: []*pb.RecordedNotice{{AtMs: now.UnixMilli()}}},
	}}
	installed := adapters.Of(
		handler.Binary{Name: "declaring", Send: &handler.Side{Schema: []byte(`{"properties": {"mode": {"x-fairlead-replaces": "replace"}}}`)}},
		handler.Binary{Name: "released", Send: &handler.Side{Schema: []byte(`{}`)}},
	)
	v := &View{cfg: Config{Replaces: installed.Replaces}}
	for _, c := range []struct {
		adapter, property string
		want              bool
	}{
		{"declaring", "mode", false},
		{"declaring", "if_exists", true},
		{"released", "mode", true},
		{"released", "if_exists", false},
		{"missing", "if_exists", false},
	} {
		st := api.PortStatus{Name: "erp"}
		v.addRecentNotices(&st, s, config.SendPort{Adapter: c.adapter, Endpoint: map[string]any{c.property: "replace"}}, now)
		if got := st.ReplacedFiles != nil; got != c.want {
			t.Errorf("%s adapter with %s: alert is %v, want %v", c.adapter, c.property, got, c.want)
		}
	}
}
