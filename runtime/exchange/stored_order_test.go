package exchange

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// Until its first request, a new owner cannot tell a listener from a source that will be listed again.
func TestInheritedRequestsContinueInOrderAfterAStop(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w, ports, want := newWorld(t), map[string]PortPolicy{"lab": {}}, []string{"a1", "a2", "a3", "a4"}
		w.servers = newQueueServers(w)
		w.failPorts(map[string]error{"lab": Unreachable("down")})
		e, s := w.owner(ports)
		for _, key := range want[:3] {
			wantVerdict(t, key, s.call(key), accepted)
		}
		e.Close()
		e, s = w.owner(ports)
		defer e.Close()
		time.Sleep(11 * time.Second)
		for _, stopped := range []bool{true, false} {
			e.SetStopped("in", stopped)
			waitIdle()
		}
		s.call("a4")
		w.failPorts(nil)
		time.Sleep(time.Minute)
		if got := w.contents("lab"); !slices.Equal(got, want) {
			t.Errorf("the lab got %v, want %v", got, want)
		}
	})
}

func TestRequestKeepsItsPlaceWhenItsSenderTimesOut(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := labWorld(t, nil)
		w.location = func(l *Location) { l.ReplyFrom, l.Ordered = "lab", true }
		w.failPorts(map[string]error{"lab": errRefusedByLab, "archive": Unreachable("down")})
		e, s := w.owner(map[string]PortPolicy{"lab": {}, "archive": {}})
		defer e.Close()
		wantVerdict(t, "first", s.call("first"), rejected)
		time.Sleep(25 * time.Second)
		s.call("second")
		time.Sleep(10 * time.Second)
		w.failPorts(nil)
		time.Sleep(time.Minute)
		if got, want := w.contents("archive"), []string{"first", "second"}; !slices.Equal(got, want) {
			t.Errorf("the archive got %v, want %v", got, want)
		}
	})
}
