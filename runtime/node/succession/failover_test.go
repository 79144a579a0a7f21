package succession

import (
	"testing"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

func TestFailoversAreCountedWithinTheirWindow(t *testing.T) {
	p := failoverPolicy{max: 2, within: time.Hour, retryAfter: 5 * time.Minute}
	g := &pb.Group{}
	for i, c := range []struct {
		since time.Duration
		want  bool
	}{{2 * time.Hour, false}, {50 * time.Minute, false}, {time.Minute, true}} {
		g.Failures = append(g.Failures, &pb.Failure{AtMs: noon.Add(-c.since).UnixMilli()})
		if p.exhausted(g, noon) != c.want {
			t.Errorf("after failure %d: used up %v", i+1, !c.want)
		}
	}
	if p.exhausted(g, noon.Add(p.retryAfter)) {
		t.Error("no failover is allowed after retry_after")
	}
	if (failoverPolicy{max: 0, within: time.Hour}).exhausted(&pb.Group{}, noon) != true {
		t.Error("none allowed, yet not used up")
	}
}
