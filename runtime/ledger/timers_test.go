package ledger

import (
	"testing"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestUnsentResolutionIsDroppedAfterADay(t *testing.T) {
	const key = "port/erp"
	start := time.Now()
	update := func(after time.Duration, a *pb.Attend) *pb.Command {
		return &pb.Command{AtMs: start.Add(after).UnixMilli(), Kind: &pb.Command_Attend{Attend: a}}
	}
	for after, want := range map[time.Duration]bool{23 * time.Hour: true, 25 * time.Hour: false} {
		m := NewMachine()
		play(t, m,
			update(0, &pb.Attend{Begin: []*pb.Concern{{Key: key}}}),
			update(0, &pb.Attend{Telling: &pb.Telling{Way: "mail", Node: "a", Begun: []string{key}, Done: true}}),
			update(0, &pb.Attend{End: []string{key}}),
			update(after, &pb.Attend{Begin: []*pb.Concern{{Key: "port/bank"}}}),
		)
		if got := m.State().GetConcerns()[key] != nil; got != want {
			t.Errorf("after %v: kept = %v, want %v", after, got, want)
		}
	}
}

func TestUnreachableNonvoterIsRemovedAfterLongSilence(t *testing.T) {
	silent := func(int) []Peer { return peersOf("abc") }
	r, servers, now := watched(t)
	r.cfg.Voters.Forgotten = time.Hour // simulating the default of 72 hours takes seconds
	if c := r.simulateContact(now, servers, 59*time.Minute, "bc", silent); len(c) > 0 {
		t.Errorf("too soon: %+v", c[0])
	}
	c := r.simulateContact(now, servers, 2*time.Minute, "bc", silent)
	if len(c) == 0 || c[0].kind != remove || c[0].server.Node != "d" {
		t.Errorf("after an hour: got %+v, want the removal of d", c)
	}
}
