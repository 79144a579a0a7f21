package exchange

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// An item's waiting time carries over to the next owner, even for entries that the adapter
// excludes.
func TestWaitTimeSurvivesFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "held")
		w.readFail = func(string) *adapterpb.Error { return &adapterpb.Error{Kind: adapterpb.Error_BUSY, Text: "open"} }
		growing := func(e *Exchange, s *source) {
			e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_LeftOut{LeftOut: &adapterpb.LeftOut{
				Location: "in", Groups: []*adapterpb.LeftOut_Group{{Reason: "growing", Count: 1, Names: []string{"a.part"}, SinceMs: time.Now().UnixMilli()}},
			}}})
		}
		for owner := range 3 {
			e, s := w.owner(map[string]PortPolicy{"out": {}})
			s.list()
			growing(e, s)
			waitIdle()
			if got := backlogText(e); strings.Count(got, fmt.Sprintf("1 for %v: ", time.Duration(owner)*20*time.Minute)) != 2 {
				t.Errorf("owner %d: left is %q", owner, got)
			}
			time.Sleep(20 * time.Minute)
			if young := e.Waiting("in", time.Now().Add(-2*time.Hour)); len(young) != 1 {
				t.Errorf("waiting for two hours: %v, want only the baseline", young)
			}
			told := e.Waiting("in", time.Now().Add(-10*time.Minute))
			if len(told) != 3 {
				t.Errorf("owner %d: waiting are %v, want both and the baseline", owner, told)
			}
			w.location = func(l *Location) { l.Waiting = told }
			s.end()
			e.Close()
		}
	})
}

func TestNewOwnerInheritsAnOutageWhileItsAlertIsOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		resolved := time.Now().Add(90 * time.Second)
		w.configure = func(cfg *Config) {
			cfg.HasOutageAlert = func(string) bool { return time.Now().Before(resolved) }
		}
		e, _ := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.InheritOutage("out")
		for _, want := range []bool{true, false} {
			time.Sleep(80 * time.Second)
			if _, states := e.States(); states[0].Untested != want {
				t.Errorf("untested is %t, want %t", states[0].Untested, want)
			}
		}
	})
}

func TestUnmatchedFilesThatArriveBetweenOwnersAreNew(t *testing.T) {
	unmatched := func(names ...string) *adapterpb.LeftOut_Group {
		return &adapterpb.LeftOut_Group{Code: reasons.Unmatched, Unwanted: true, Count: int64(len(names)), AllNames: names}
	}
	for name, c := range map[string]struct {
		before     *adapterpb.LeftOut_Group
		redeployed bool
		want       string
	}{
		"an empty folder":  {want: "README b.CSV"},
		"an old file":      {before: unmatched("README"), want: "b.CSV"},
		"another pattern":  {redeployed: true},
		"an older adapter": {before: &adapterpb.LeftOut_Group{Reason: "pattern", Unwanted: true, Count: 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			var found []string
			for _, group := range []*adapterpb.LeftOut_Group{c.before, unmatched("README", "b.CSV")} {
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				s.list()
				if group != nil {
					report := &adapterpb.LeftOut{Location: "in", First: true, Groups: []*adapterpb.LeftOut_Group{group}}
					e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_LeftOut{LeftOut: report}})
				}
				time.Sleep(time.Minute)
				locations, _ := e.States()
				for _, g := range locations[0].Left {
					if g.Code == reasons.NewUnmatched {
						found = append(found, g.Names...)
					}
				}
				waiting := e.Waiting("in", time.Now())
				w.location = func(l *Location) {
					l.Waiting = waiting
					if c.redeployed {
						l.LookingSince = time.Now()
					}
				}
				s.end()
				e.Close()
			}
			if got := strings.Join(found, " "); got != c.want {
				t.Errorf("%s: the new files are %q, want %q", name, got, c.want)
			}
		})
	}
}
