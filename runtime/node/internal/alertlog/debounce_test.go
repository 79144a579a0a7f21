package alertlog

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestOnlyLastingAlertsAreRecorded(t *testing.T) {
	start := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	trouble := []api.Attention{{Key: "port/erp", Text: "down"}}
	known := map[string]*pb.Concern{}
	seen := debouncer{lasts: 30 * time.Second}
	step := func(after time.Duration, now []api.Attention) string {
		change := seen.changes(now, known, start.Add(after))
		for _, c := range change.GetBegin() {
			known[c.Key] = c
			return "begin " + c.Key
		}
		for _, key := range change.GetEnd() {
			delete(known, key)
			return "end " + key
		}
		return ""
	}
	for _, s := range []struct {
		after time.Duration
		now   []api.Attention
		want  string
	}{
		{0, trouble, ""}, {20 * time.Second, nil, ""}, // a failover
		{30 * time.Second, trouble, ""}, {50 * time.Second, trouble, ""}, {60 * time.Second, trouble, "begin port/erp"},
		{70 * time.Second, trouble, ""}, {80 * time.Second, nil, ""}, {90 * time.Second, trouble, ""},
		{100 * time.Second, nil, ""}, {130 * time.Second, nil, "end port/erp"}, {140 * time.Second, nil, ""},
	} {
		if got := step(s.after, s.now); got != s.want {
			t.Errorf("after %v: %q, want %q", s.after, got, s.want)
		}
	}
}

func TestDeadNodeDoesNotResolveAsSuspect(t *testing.T) {
	start := time.Now()
	known := map[string]*pb.Concern{"node/a/dead": {Key: "node/a/dead", Type: "node-dead"}}
	starting := []api.Attention{{Key: "node/a/dead", Type: "node-suspect"}}
	seen := debouncer{lasts: 30 * time.Second}
	if change := seen.changes(starting, known, start); change != nil {
		t.Errorf("while the node starts: %v", change)
	}
	if change := seen.changes(starting, known, start.Add(time.Minute)); len(change.GetBegin()) != 1 {
		t.Errorf("if it stays suspect: %v", change)
	}
}
