package exchange

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// backlogText describes the location's backlog: count, age and reason.
func backlogText(e *Exchange) string {
	locations, _ := e.States()
	var out []string
	for _, g := range locations[0].Left {
		out = append(out, fmt.Sprintf("%d for %v: %s", g.Count, time.Since(g.Since).Round(time.Minute), g.Reason))
	}
	return strings.Join(out, "; ")
}

func TestBacklogCountsUndeliveredItems(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "held", "good", "two", "three")
		mended := false
		w.readFail = func(key string) *adapterpb.Error {
			if key == "held" && !mended {
				return &adapterpb.Error{Kind: adapterpb.Error_BUSY, Text: "another program has it open"}
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		for range 120 {
			s.list()
			time.Sleep(time.Minute)
		}
		if got := backlogText(e); !strings.HasPrefix(got, "1 for 2h0m0s: ") || !strings.Contains(got, "another program has it open") {
			t.Errorf("left is %q", got)
		}
		mended = true
		s.list()
		waitIdle()
		if got := backlogText(e); got != "" || w.left() != 0 {
			t.Errorf("left is %q with %d items at the source, want nothing", got, w.left())
		}
	})
}

func TestBacklogCountsExcludedEntriesUntilHandlerExits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		tell := func(groups ...*adapterpb.LeftOut_Group) {
			e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_LeftOut{LeftOut: &adapterpb.LeftOut{Location: "in", Groups: groups}}})
		}
		since := time.Now().Add(-time.Hour).UnixMilli()
		tell(&adapterpb.LeftOut_Group{Reason: "cannot be read", Count: 3, SinceMs: since})
		if got := backlogText(e); got != "3 for 1h0m0s: cannot be read" {
			t.Errorf("left is %q", got)
		}
		e.SetStopped("in", true)
		if got := backlogText(e); got != "" {
			t.Errorf("left is %q of a location that is stopped", got)
		}
		e.SetStopped("in", false)
		tell()
		if got := backlogText(e); got != "" {
			t.Errorf("left is %q, want nothing", got)
		}
	})
}

func TestArrivalIsReportedOnceDespiteRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.fail = func(string, *Message) error { return errBroken }
		var came []string
		start := func() (*Exchange, *source) {
			w.configure = func(cfg *Config) {
				cfg.Arrived = func(location, name string, _ map[string]string) { came = append(came, location+" "+name) }
			}
			e, s := w.owner(map[string]PortPolicy{"out": retrying(1000)})
			return e, s
		}
		e, s := start()
		s.list()
		waitIdle()
		s.end()
		e.Close()
		e, s = start()
		defer e.Close()
		s.list()
		waitIdle()
		if len(came) != 1 || came[0] != "in one" {
			t.Errorf("reported %q, want one arrival", came)
		}
	})
}

func TestBacklogCountsBrokerMessagesThatWaitForAPort(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w, policies := nightWorld(t, func(*Location) {})
		w.location = nil // every message goes to both ports
		keys := w.putMany("n", 3)
		e, s := w.owner(policies)
		defer e.Close()
		for _, key := range keys {
			e.Handle(s, offerOf(key, int64(len(key))))
		}
		time.Sleep(time.Minute)
		if got, want := backlogText(e), "3 for 1m0s: waiting for send port night"; got != want {
			t.Errorf("the backlog is %q, want %q", got, want)
		}
		time.Sleep(time.Hour)
		if got := backlogText(e); got != "" {
			t.Errorf("the backlog is %q after the port has opened", got)
		}
	})
}
