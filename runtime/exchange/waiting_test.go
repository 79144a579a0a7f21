package exchange

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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
			if young := e.Waiting("in", time.Now().Add(-2*time.Hour)); len(young) != 0 {
				t.Errorf("waiting for two hours: %v", young)
			}
			told := e.Waiting("in", time.Now().Add(-10*time.Minute))
			if len(told) != 2 {
				t.Errorf("owner %d: waiting are %v, want both", owner, told)
			}
			w.location = func(l *Location) { l.Waiting = told }
			s.end()
			e.Close()
		}
	})
}

// The summary is requested every few seconds, so its cost must not grow with the backlog.
func TestBacklogSummaryCostIsConstant(t *testing.T) {
	cost := func(items int) float64 {
		l := newBacklog(nil)
		for i := range items {
			item := l.add(fmt.Sprint(i), &adapterpb.Item{})
			if i%3 == 0 {
				l.setReason(item, "port out did not take it")
			}
		}
		if sum := l.summary(); len(sum) != 2 || sum[0].Count+sum[1].Count != items {
			t.Errorf("left are %v, want %d items in two groups", sum, items)
		}
		return testing.AllocsPerRun(10, func() { l.summary(); l.oldest(time.Now()) })
	}
	if few, many := cost(100), cost(100_000); many > 2*few {
		t.Errorf("%v allocations for 100,000 items, %v for 100", many, few)
	}
}

func TestExcessReasonsShareOneGroup(t *testing.T) {
	l := newBacklog(nil)
	for i := range 1000 {
		l.setReason(l.add(fmt.Sprint(i), &adapterpb.Item{}), fmt.Sprint("error ", i))
	}
	sum := l.summary()
	count := 0
	for _, g := range sum {
		count += g.Count
	}
	if len(sum) > maxLeftReasons+1 || count != 1000 {
		t.Errorf("%d groups with %d items", len(sum), count)
	}
	for i := range 1000 {
		l.remove(fmt.Sprint(i))
	}
	if sum := l.summary(); len(sum) != 0 {
		t.Errorf("left are %v, want nothing", sum)
	}
}
