package exchange

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestIdenticalResetAfterACrashIsDeliveredOrReported(t *testing.T) {
	absorbed := 0
	for cutAt := range 15 {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t, "row")
			w.cutAt = cutAt
			s := w.rowOwner()
			s.poll(time.Second, 1)
			if s.close(); w.left() != 0 {
				return
			}
			w.cutAt = 0
			w.put("row", "content of row")
			s = w.rowOwner()
			defer s.close()
			s.poll(time.Second, 3)
			copies, notices := len(w.arrivals("a")), w.events("delivery-inferred")
			if absorbed += 2 - copies; copies+notices != 2 {
				t.Errorf("crash at step %d: got %d copies and %d notices, want 2 in all", cutAt, copies, notices)
			}
		})
	}
	if absorbed == 0 {
		t.Error("no crash has hidden the settlement")
	}
}

func TestAmbiguousSettlementIsReported(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t, "row")
		s := w.rowOwner()
		defer s.close()
		s.ambiguous = true
		s.poll(time.Second, 2)
		if w.wantRows("row", "row"); w.events("delivery-inferred") != 1 {
			t.Errorf("got %d notices, want 1", w.events("delivery-inferred"))
		}
	})
}

func TestOnlyAnAmbiguousRepeatIsReported(t *testing.T) {
	for _, stored := range []bool{false, true} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			if stored {
				w.servers = newQueueServers(w)
			}
			for i, c := range []struct {
				ambiguous bool
				notices   int
			}{{true, 0}, {false, 0}, {true, 1}} {
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				answer := s.requestWith("a", &adapterpb.Request{Fingerprint: 1, RememberMs: rememberFor.Milliseconds(), Ambiguous: c.ambiguous})
				s.end()
				e.Close()
				if got := w.events("delivery-inferred"); got != c.notices || answer.GetVerdict() != accepted {
					t.Errorf("stored %t, request %d: got %v and %d notices, want %d", stored, i, answer, got, c.notices)
				}
			}
			w.want("after the repeats", "out", "a")
		})
	}
}
