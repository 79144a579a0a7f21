package ledger

import (
	"testing"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestOutageIsNotedOnlyAfterEveryLeaseHasExpired(t *testing.T) {
	granted := func(ms int64) *pb.Session { return &pb.Session{GrantedAtMs: ms, LeaseMs: 1500} }
	for name, c := range map[string]struct {
		sessions map[string]*pb.Session
		want     int64
	}{
		"new cluster":    {map[string]*pb.Session{"a": {}}, 0},
		"quick election": {map[string]*pb.Session{"a": granted(1000), "b": granted(99_000)}, 0},
		"clean shutdown": {map[string]*pb.Session{"a": {GrantedAtMs: 1000, LeaseMs: 1500, Expired: true, Left: true}}, 0},
		"lost quorum":    {map[string]*pb.Session{"a": granted(1000), "b": granted(30_000), "restarted": {}}, 70_000},
	} {
		note := OutageNote(&pb.State{Sessions: c.sessions}, time.UnixMilli(100_000))
		if got := note.GetSubject().GetOutageMs(); got != c.want || (note == nil) != (c.want == 0) {
			t.Errorf("%s: got %v, want an outage of %d ms", name, note, c.want)
		}
	}
}
