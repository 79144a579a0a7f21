package planning

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// ago returns wall times before noon, in Unix milliseconds.
func ago(ds ...time.Duration) (ms []int64) {
	for _, d := range ds {
		ms = append(ms, noon.Add(-d).UnixMilli())
	}
	return ms
}

func TestFlappingNodeIsQuarantinedTemporarily(t *testing.T) {
	for _, c := range []struct {
		name string
		at   []int64
		want string
	}{
		{"never", nil, ""},
		{"twice", ago(2*time.Minute, time.Minute), ""},
		{"three times, slowly", ago(30*time.Minute, 20*time.Minute, time.Minute), ""},
		{"three times, quickly", ago(9*time.Minute, 5*time.Minute, time.Minute), "until 2026-11-23T12:09:00Z"},
		{"long ago", ago(40*time.Minute, 39*time.Minute, 11*time.Minute), ""},
		{"only the latest count", ago(50*time.Minute, 3*time.Minute, 2*time.Minute, time.Minute), "until 2026-11-23T12:09:00Z"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := Quarantined(&pb.Node{ExpiredAtMs: c.at}, noon)
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestGroupIsStoppedWhenAllHostsAre(t *testing.T) {
	g := config.Group{Name: "edi", Hosts: []string{"in", "out"}}
	s := &pb.State{Hosts: map[string]*pb.Host{"in": {Stopped: true}}}
	if why := stopped(g, s); why != "" {
		t.Errorf("stopped although out runs: %s", why)
	}
	s.Hosts["out"] = &pb.Host{Stopped: true}
	if why := stopped(g, s); why != "its 2 hosts are stopped by an operator" {
		t.Errorf("got %q", why)
	}
}

func TestGroupFactsAfterRecentFailure(t *testing.T) {
	s := &pb.State{Groups: map[string]*pb.Group{"edi": {
		Owner: "b", MovingTo: "c", Pinned: "b", FailedUntilMs: noon.UnixMilli(),
		Failures: []*pb.Failure{{AtMs: noon.Add(-time.Hour).UnixMilli(), Node: "old"}, {AtMs: noon.Add(-time.Minute).UnixMilli(), Node: "a", Reason: "disk full"}},
	}}}
	g := groupFacts(config.Group{Name: "edi", Hosts: []string{"in"}, Adapters: []string{"ftp"}, Pins: map[string][]string{"ftp": {"ab"}}}, s, nil, noon)
	if g.Owner != "b" || g.Moving != "c" || g.Pinned != "b" || !g.FailedUntil.Equal(noon) {
		t.Errorf("%+v", g)
	}
	if len(g.Avoid) != 1 || g.Avoid[0].Node != "a" || g.Avoid[0].Reason != "disk full" {
		t.Errorf("avoids %+v", g.Avoid)
	}
	if len(g.Adapters) != 1 || g.Adapters[0].Name != "ftp" || len(g.Adapters[0].SHA256) != 1 {
		t.Errorf("needs %+v", g.Adapters)
	}
}
