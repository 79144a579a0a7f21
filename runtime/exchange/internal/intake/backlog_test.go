package intake

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// The summary is requested every few seconds, so its cost must not grow with the backlog.
func TestBacklogSummaryCostIsConstant(t *testing.T) {
	cost := func(items int) float64 {
		l := newBacklog(nil, time.Now)
		for i := range items {
			item := l.add(fmt.Sprint(i), &adapterpb.Item{})
			if i%3 == 0 {
				l.setReason(item, reasons.Reason{Text: "port out did not take it"})
			}
		}
		if sum := l.summary(); len(sum) != 2 || sum[0].Count+sum[1].Count != items {
			t.Errorf("left are %v, want %d items in two groups", sum, items)
		}
		return testing.AllocsPerRun(10, func() { l.summary(); l.Oldest(time.Now()) })
	}
	if few, many := cost(100), cost(100_000); many > 2*few {
		t.Errorf("%v allocations for 100,000 items, %v for 100", many, few)
	}
}

func TestExcessReasonsShareOneGroup(t *testing.T) {
	l := newBacklog(nil, time.Now)
	for i := range 1000 {
		l.setReason(l.add(fmt.Sprint(i), &adapterpb.Item{}), reasons.Reason{Text: fmt.Sprint("error ", i)})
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
